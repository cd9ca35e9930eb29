"""Debian machines with systemd, as containers on a lab host."""
