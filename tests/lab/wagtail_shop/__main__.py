"""Usage: python3 -m wagtail_shop URL. Reads the lines `save ID TITLE`, `delete ID` and `rebuild`, and answers `ok` or `failed` to each."""

import logging
import logging.handlers
import sys

import django
from django.conf import settings
from django.core.management import call_command

# The lab's images lack analysis-common.
ANALYSIS = {"analyzer": {name: {"filter": ["lowercase"]} for name in ("ngram_analyzer", "edgengram_analyzer")},
            "tokenizer": {name: {"type": "standard"} for name in ("ngram_tokenizer", "edgengram_tokenizer")},
            "filter": {name: {"type": "stop"} for name in ("ngram", "edgengram")}}


def main() -> None:
    backend = {"BACKEND": "wagtail.search.backends.opensearch3", "URLS": [sys.argv[1]],
               "INDEX_SETTINGS": {"settings": {"analysis": ANALYSIS}}}
    settings.configure(INSTALLED_APPS=["django.contrib.contenttypes", "wagtail.search", "wagtail_shop"],
                       DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
                       MIGRATION_MODULES={"contenttypes": None, "wagtailsearch": None},
                       DEFAULT_AUTO_FIELD="django.db.models.AutoField", WAGTAILSEARCH_BACKENDS={"default": backend})
    django.setup()
    call_command("migrate", run_syncdb=True, verbosity=0)
    products = django.apps.apps.get_model("wagtail_shop", "Product").objects
    # Wagtail only logs a failed write.
    errors = logging.handlers.BufferingHandler(sys.maxsize)
    errors.setLevel(logging.ERROR)
    logging.getLogger().addHandler(errors)
    for line in sys.stdin:
        errors.flush()
        match line.split():
            case ["save", key, title]:
                products.update_or_create(pk=key, defaults={"title": title})
            case ["delete", key]:
                products.get(pk=key).delete()
            case ["rebuild"]:
                call_command("update_index", verbosity=0)
            case _:
                sys.exit(f"unknown command: {line}")
        print("failed" if errors.buffer else "ok", flush=True)


main()
