import sys

from django.core.management.base import BaseCommand, CommandError
from django.db import DatabaseError, connection, migrations


class Command(BaseCommand):
    help = "Applies the SQL on standard input as a migration's RunSQL does."

    def handle(self, **options):
        try:
            with connection.schema_editor() as editor:
                migrations.RunSQL(sys.stdin.read()).database_forwards("billing", editor, None, None)
        except DatabaseError as error:
            raise CommandError(f"{error.__cause__.diag.sqlstate} {error}") from error
