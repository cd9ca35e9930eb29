"""The Wagtail application of real_clients_test.py."""
