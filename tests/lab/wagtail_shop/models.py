from django.db import models
from wagtail.search import index


class Product(index.Indexed, models.Model):
    title = models.CharField(max_length=40)

    search_fields = [index.SearchField("title")]
