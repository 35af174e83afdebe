"""clients/shedlock: the tests that ShedLock runs on its own providers."""

from pathlib import Path
from xml.etree import ElementTree

import pytest
from tests.harness.binaries import cache_root
from tests.harness.guarded_writers import CLIENTS, JAVAC, QUICK_START, call, need

pytestmark = pytest.mark.thorough

SUITE = Path(__file__).resolve().parent / "shedlock/suite"
FUZZ = "fuzzTestShouldPass"  # Its eight threads never pause, so it is a case of its own.
OTHERS = {
    "lockCanNotBeExtendedTwice",
    "lockCanNotBeUnlockedAfterExtending",
    "shouldBeAbleToExtendAtLeast",
    "shouldBeAbleToExtendLock",
    "shouldBeAbleToExtendMultipleTimes",
    "shouldBeAbleToLockRightAfterUnlock",
    "shouldCreateLock",
    "shouldCreateTwoIndependentLocks",
    "shouldLockAtLeastFor",
    "shouldLockTwiceInARow",
    "shouldNotBeAbleToExtendExpiredLock",
    "shouldNotBeAbleToExtendUnlockedLock",
    "shouldNotReturnSecondLock",
    "shouldTimeout",
}


@pytest.fixture(scope="session")
def suite_class_path(tmp_path_factory):
    need("javac", "mvn", what="ShedLock's provider suite")
    folder = tmp_path_factory.mktemp("suite")
    call(
        "mvn", "-q", "-B", "--strict-checksums", f"-Dmaven.repo.local={cache_root()}/maven",
        "dependency:build-classpath", f"-Dmdep.outputFile={folder}/jars",
        folder=SUITE, environment={"MAVEN_OPTS": " ".join(QUICK_START)}, seconds=900,
    )  # fmt: skip
    path = f"{folder}:{(folder / 'jars').read_text('utf-8')}"
    call(
        *JAVAC, "-cp", path, "-d", folder,
        "-sourcepath", f"{CLIENTS}/java/src/main/java:{CLIENTS}/shedlock/src/main/java",
        SUITE / "ProviderSuite.java", folder=folder,
    )  # fmt: skip
    return path


@pytest.mark.parametrize(
    "fuzz,expected", [("exclude", OTHERS), ("include", {FUZZ})], ids=["scenarios", "fuzz"]
)
def test_shedlocks_provider_suite_passes(suite_class_path, member, tmp_path, fuzz, expected):
    call(
        "java", *QUICK_START, "-cp", suite_class_path,
        "org.junit.platform.console.ConsoleLauncher",
        "execute", "--select-class=ProviderSuite", "--reports-dir=.", "--disable-ansi-colors",
        f"--{fuzz}-methodname=.*{FUZZ}.*", seconds=900,
        folder=tmp_path, environment={"TENURE_CONTROL_SOCKET": str(member("one").control_socket)},
    )  # fmt: skip
    report = ElementTree.parse(tmp_path / "TEST-junit-jupiter.xml").getroot()
    assert {case.get("name").removesuffix("()") for case in report.iter("testcase")} == expected
    assert [report.get(count) for count in ("skipped", "failures", "errors")] == ["0", "0", "0"]
