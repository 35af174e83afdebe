from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("billing", "0001_initial")]
    operations = [
        migrations.AlterField("Bill", "number", models.IntegerField()),  # only its owner may
        migrations.RunSQL("INSERT INTO billing_counter (last) VALUES (0)"),
    ]
