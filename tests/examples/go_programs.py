"""Builds the programs of go_client/, and applications of the Go client's README."""

from pathlib import Path

from tests.harness.guarded_writers import CLIENTS, OFFLINE_GO, call, need

PROGRAMS = Path(__file__).resolve().parent / "go_client"
WITH_DOWNLOADS = {name: value for name, value in OFFLINE_GO.items() if name != "GOPROXY"}
APPLICATION = f"""module example.com/billing
go 1.27
require github.com/lib/pq v1.12.3
require github.com/robfig/cron/v3 v3.0.1
require tenure.dev/tenure v0.0.0
replace tenure.dev/tenure => {CLIENTS / "go"}
"""


def go(*words: str | Path, folder: Path, **environment: str) -> str:
    need("go", what="the client for go")
    return call("go", *words, folder=folder, environment=WITH_DOWNLOADS | environment, seconds=900)


def build(name: str, folder: Path) -> str:
    go("build", "-o", folder / name, f"./{name}", folder=PROGRAMS)
    return str(folder / name)


def write_application(folder: Path, files: dict[str, str]) -> Path:
    application = folder / "application"
    application.mkdir()
    for name, text in ({"go.mod": APPLICATION} | files).items():
        (application / name).write_text(text, encoding="utf-8")
    return application
