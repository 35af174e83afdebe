import sys

from django.core.management import call_command
from django.core.management.base import BaseCommand
from django.db import Error, connection


class Command(BaseCommand):
    help = "Runs each line of standard input, SQL or `manage.py ...`, and prints the outcome."

    def handle(self, **options):
        for line in sys.stdin:
            try:
                if line.startswith("manage.py "):
                    call_command(*line.split()[1:], verbosity=0)
                else:
                    with connection.cursor() as cursor:
                        cursor.execute(line)
                print("ok", flush=True)
            except Error as error:
                connection.close()  # as at the end of a request
                print("failed", repr(error), flush=True)
