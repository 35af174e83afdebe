#!/usr/bin/env python3
"""A Django project that knows nothing of Tenure. Its settings read the DB_* variables."""

import os

from django.conf import settings
from django.core.management import execute_from_command_line

DATABASE = {name: os.environ[f"DB_{name}"] for name in ("HOST", "PORT", "NAME", "USER", "PASSWORD")}
settings.configure(
    INSTALLED_APPS=["django.contrib.contenttypes", "invoices"],
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", **DATABASE}},
)
execute_from_command_line()
