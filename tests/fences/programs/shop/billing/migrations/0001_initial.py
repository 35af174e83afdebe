from django.db import migrations, models


class Migration(migrations.Migration):
    initial = True
    operations = [
        migrations.CreateModel(
            "Counter",
            [("id", models.BigAutoField(primary_key=True)), ("last", models.IntegerField())],
        ),
        migrations.CreateModel(
            "Bill",
            [
                ("id", models.BigAutoField(primary_key=True)),
                ("number", models.SmallIntegerField()),
                ("run", models.TextField()),
            ],
        ),
    ]
