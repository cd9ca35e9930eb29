"""The walk: third-party Compose projects, each started with stand-in images and upgraded with one command."""
