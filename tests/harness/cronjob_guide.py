"""The CronJob guide's manifest, as a reader merges it."""

from typing import Any

import yaml
from tests.harness.manual import blocks


def merged(base: Any, changes: Any) -> Any:
    if not (isinstance(base, dict) and isinstance(changes, dict)):
        return changes
    return base | {key: merged(base.get(key), value) for key, value in changes.items()}


def tuned_cronjob() -> list[Any]:
    """The first manifest of the CronJob guide, with the settings of "Tune the job"."""
    page = "docs/guides/cronjobs.md"
    ((_, _, manifest),) = blocks(page, "Annotate the CronJob")
    ((_, _, settings),) = blocks(page, "Tune the job")
    account, cronjob = yaml.safe_load_all(manifest)
    return [account, merged(cronjob, yaml.safe_load(settings))]
