"""What is linked into the static binaries, as an SPDX document.

The libraries are read from the link command of each build, so that a new one cannot
be forgotten: one that this file does not know is an error. Versions are those of the
Debian source packages that they came from, because Debian's security advisories name
a release and a source package.
"""

import json
import pathlib
import platform
import re
import shlex
import subprocess
import uuid
from urllib.parse import quote


def default_boost() -> str:
    """The package, whose name contains a version."""
    depends = subprocess.check_output(["dpkg-query", "-W", "-f=${Depends}", "libboost-dev"])
    return re.findall(r"libboost[\d.]+-dev", depends.decode())[0]


BOOST = default_boost()
POSTGRESQL = subprocess.check_output(
    ["dpkg-query", "-W", "-f=${source:Package}", "libpq-dev"], text=True
)
# Archive: (Debian package it comes from, SPDX licence).
ARCHIVES = {
    "libcpprest.a": ("cpprest", "MIT"),
    "libprometheus-cpp-core.a": ("prometheus-cpp", "MIT"),
    "libpq.a": (POSTGRESQL, "PostgreSQL"),
    "libpgcommon_shlib.a": (POSTGRESQL, "PostgreSQL"),
    "libpgport_shlib.a": (POSTGRESQL, "PostgreSQL"),
    "libmariadbclient.a": ("mariadb", "LGPL-2.1-or-later"),
    "libssl.a": ("libssl-dev", "Apache-2.0"),
    "libcrypto.a": ("libssl-dev", "Apache-2.0"),
    "libz.a": ("zlib1g-dev", "Zlib"),
    "libzstd.a": ("libzstd-dev", "BSD-3-Clause"),
    "libyaml-cpp.a": ("libyaml-cpp-dev", "MIT"),
    "libabsl_time_zone.a": ("libabsl-dev", "Apache-2.0"),
    "libsqlite3.a": ("libsqlite3-dev", "blessing"),
}
# Compiled in from headers, and what g++ links without being told.
ALWAYS = {
    BOOST: "BSL-1.0",
    "nlohmann-json3-dev": "MIT",
    "libcli11-dev": "BSD-3-Clause",
    "libspdlog-dev": "MIT",
    "libfmt-dev": "MIT",
    "tzdata": "NOASSERTION",  # in the public domain, for which SPDX has no identifier
    "libc6-dev": "LGPL-2.1-or-later",
}
# libstdc++ and libgcc come with the compiler, which need not be Debian's.
GCC, GCC_LICENCE = "gcc", "GPL-3.0-or-later WITH GCC-exception-3.1"
# These ask for no notice beside a compiled program.
SILENT = {"BSL-1.0", "blessing", GCC_LICENCE}
# The packages of the sources that we build ourselves; they have the same notices.
BUILT = {
    "cpprest": "libcpprest-dev",
    "prometheus-cpp": "prometheus-cpp-dev",
    POSTGRESQL: "libpq-dev",
    "mariadb": "libmariadb-dev",
}
DEBIAN = pathlib.Path("/usr/share")


def linked_archives(build, program):
    """Of other projects, as ninja links them."""
    command = subprocess.run(
        ["ninja", "-C", str(build), "-t", "commands", program],
        stdout=subprocess.PIPE, text=True, check=True,
    ).stdout.splitlines()[-1]
    return [pathlib.Path(path) for path in re.findall(r" (/\S+\.a)\b", command)]


def installed(field="source:Version"):
    """{package: that field of dpkg's} on this machine."""
    listing = subprocess.run(
        ["dpkg-query", "-W", "-f=${Package} ${" + field + "}\n"],
        stdout=subprocess.PIPE, text=True, check=True,
    ).stdout
    return dict(line.split(" ", 1) for line in listing.splitlines())


def compiler_version(build: pathlib.Path) -> str:
    command = json.loads((build / "compile_commands.json").read_bytes())[0]["command"]
    ask = shlex.split(command)[0], "-dumpfullversion"
    return subprocess.check_output(ask, text=True).strip()


def versions(prefix):
    """{package: version} of what a build links. `prefix`: what
    build_static_dependencies.sh made for it."""
    found = installed()
    for listing in ("packages", "debian/packages"):
        if (prefix / listing).exists():
            text = (prefix / listing).read_text(encoding="utf-8")
            found |= dict(line.split() for line in text.splitlines())
    return found


def parts(build, program):
    """[(package, version, licence)], sorted, each once."""
    archives = linked_archives(build, program)
    unknown = [path.name for path in archives if path.name not in ARCHIVES]
    if unknown:
        raise SystemExit(
            f"sbom.py: {build} links {', '.join(unknown)}, which ARCHIVES does not "
            "know; add the package and its licence there"
        )
    ours = linked_archives(build, "tenure")
    prefix = next(p for p in ours if p.name == "libcpprest.a").parents[1]
    found = versions(prefix) | {GCC: compiler_version(build)}
    licences = dict(ARCHIVES[path.name] for path in archives) | ALWAYS | {GCC: GCC_LICENCE}
    return sorted((name, found[name], licence) for name, licence in licences.items())


def notices(linked):
    """The copyright notices and licences that have to go with a program made of the
    parts `linked`, as Debian's packages have them."""
    texts = {}
    for name, _, licence in linked:
        if licence not in SILENT:
            texts[name] = DEBIAN / "doc" / BUILT.get(name, name) / "copyright"
    texts["GNU Lesser General Public License"] = DEBIAN / "common-licenses/LGPL-2.1"
    return "\n\n".join(
        f"{name}\n{'=' * len(name)}\n\n{path.read_text(encoding='utf-8')}"
        for name, path in texts.items()
    )


def _package(identifier, name, version, licence, **more):
    return {
        "SPDXID": identifier,
        "name": name,
        "versionInfo": version,
        "downloadLocation": "NOASSERTION",
        "filesAnalyzed": False,
        "licenseConcluded": "NOASSERTION",
        "licenseDeclared": licence,
        "copyrightText": "NOASSERTION",
        **more,
    }


def document(version, created, programs):
    """`programs`: {name: (architecture, SHA-256 of the binary, its parts)}."""
    release = platform.freedesktop_os_release()
    vendor, number = release["ID"], release.get("VERSION_ID", "unstable")
    sources = installed("source:Package")
    # Trivy recognizes the release by this identifier's prefix, and Syft by `distro` below.
    system = f"SPDXRef-OperatingSystem-{vendor}"
    packages = [_package(
        system, vendor, number, "NOASSERTION", primaryPackagePurpose="OPERATING_SYSTEM"
    )]
    relations = []
    for program, (architecture, digest, linked) in sorted(programs.items()):
        whole = f"SPDXRef-{program}"
        packages.append(_package(
            whole, program, version, "Apache-2.0",
            primaryPackagePurpose="APPLICATION",
            checksums=[{"algorithm": "SHA256", "checksumValue": digest}],
        ))
        relations.append(("SPDXRef-DOCUMENT", "DESCRIBES", whole))
        for package, found, licence in linked:
            if package == GCC:
                part = f"SPDXRef-gcc-in-{program}"
                packages.append(_package(part, GCC, found, licence))
                relations.append((whole, "STATIC_LINK", part))
                continue
            name = package if package in BUILT else sources[package]
            safe = re.sub(r"[^\w.-]", "-", name)
            part = f"SPDXRef-{safe}-in-{program}"
            link = f"pkg:deb/{vendor}/{quote(name)}@{quote(found, safe=':~')}"
            packages.append(_package(
                part, name, found, licence,
                supplier=f"Organization: {vendor.title()}",
                sourceInfo=f"built package from: {name} {found}",
                externalRefs=[{
                    "referenceCategory": "PACKAGE-MANAGER",
                    "referenceType": "purl",
                    "referenceLocator": f"{link}?arch={architecture}&distro={vendor}-{number}",
                }],
            ))
            relations += [(whole, "STATIC_LINK", part), (system, "CONTAINS", part)]
    digests = "".join(digest for _, digest, _ in programs.values())
    return json.dumps({
        "spdxVersion": "SPDX-2.3",
        "dataLicense": "CC0-1.0",
        "SPDXID": "SPDXRef-DOCUMENT",
        "name": f"tenure-{version}",
        "documentNamespace": f"urn:uuid:{uuid.uuid5(uuid.NAMESPACE_OID, digests)}",
        "creationInfo": {"created": created, "creators": ["Tool: tenure-sbom"]},
        "packages": packages,
        "relationships": [
            {"spdxElementId": one, "relationshipType": kind, "relatedSpdxElement": two}
            for one, kind, two in relations
        ],
    }, indent=1) + "\n"
