"""Signed local repositories for apt and dnf, in the shape of ScyllaDB's.

Sources, all in github.com/scylladb:
- names and relations: dist/debian/control.template and dist/redhat/scylla.spec of scylladb, at each series' last tag,
  and dist/debian of scylla-tools-java, scylla-jmx, scylla-cqlsh and scylla-machine-image;
- keys: docs/getting-started/install-scylla/install-on-linux.rst of scylladb;
- addresses: the logs in issues 18303 and 23012 of scylladb.
2023.x and 2024.x have no public source, and get the shape of the release from which each derives. Those before 5.4 get
its key. The packages write only below /etc and /var, which each test machine has for itself.
"""
import subprocess
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

BUILD = "0.20260101.abc"
PROGRAMS, SETTINGS = "var/opt/scylladb", "etc/scylla/scylla.yaml"
# The server's package has this configuration file before 2026.4, and deletes it in an upgrade from then on.
HOUSEKEEPING = "etc/default/scylla-housekeeping"
KEYRING = "/etc/apt/keyrings/scylladb.gpg"
DERIVED = {(2023, 1): (5, 2), (2024, 1): (5, 4), (2024, 2): (6, 0)}
# These keep an empty package under their former name.
TRANSITIONAL = "", "-conf", "-server", "-kernel-conf", "-node-exporter"


def run(folder: Path, command: str) -> None:
    result = subprocess.run(["sh", "-ec", command], cwd=folder, check=False, capture_output=True, text=True)
    assert result.returncode == 0, result


def series(release: str) -> tuple[int, int]:
    major, minor, *_ = release.split(".")
    return int(major), int(minor)


def product(release: str) -> str:
    return "scylla-enterprise" if series(release) in DERIVED else "scylla"


def address(root: Path, kind: str, release: str) -> Path:
    folder = root / "downloads" / product(release) / kind / f"scylladb-{release.rpartition('.')[0]}"
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def key(root: Path, release: str) -> Path:
    """Returns the public file of the test key for this release. Its name is the first series that it signs."""
    own = {(2023, 1): (5, 4), (2024, 1): (5, 4), (2024, 2): (6, 2)}.get(series(release), series(release))
    name = "from-{}-{}".format(*max(it for it in [(0, 0), (6, 0), (6, 2), (2026, 1)] if it <= own))
    if not (root / name).exists():
        gpg = "gpg --homedir gpg --batch --passphrase '' --faked-system-time 20200101T000000"
        run(root, f"mkdir -pm 700 gpg; {gpg} --quick-gen-key {name} rsa2048 sign never; {gpg} --export --armor {name} >{name}")
    return root / name


@dataclass
class Part:
    """One package. It needs the parts in `exact` in its own version, and those in `loose` in any."""
    exact: list[str] = field(default_factory=list)
    loose: list[str] = field(default_factory=list)
    files: dict[str, str] = field(default_factory=dict)


def parts(release: str, settings: str, server: dict[str, str]) -> dict[str, Part]:
    """Returns each package by the end of its name."""
    shape = DERIVED.get(series(release), series(release))
    found = {"": Part(["-server", "-kernel-conf", "-node-exporter"]), "-conf": Part(files={SETTINGS: settings}), "-python3": Part(),
             "-server": Part(["-conf", "-python3"], files=dict(server)), "-server-dbg": Part(["-server"]), "-kernel-conf": Part(),
             "-node-exporter": Part(), "-machine-image": Part()}
    if shape < (2026, 4):
        found["-server"].files[HOUSEKEEPING] = "# empty\n"
    if shape <= (2025, 1):
        found |= {"-tools": Part(loose=["-conf", "-tools-core"]), "-tools-core": Part()}
    if shape <= (6, 1):
        found["-jmx"] = Part(loose=["-server"])
    if shape < (6, 0):
        found[""].exact += ["-jmx", "-tools", "-tools-core"]
    if shape >= (5, 4):
        found["-cqlsh"] = Part()
        found[""].exact.append("-cqlsh")
    found["-server" if shape >= (6, 0) else "-tools"].files[f"{PROGRAMS}/nodetool"] = release
    found["-cqlsh" if shape >= (5, 4) else "-tools"].files[f"{PROGRAMS}/cqlsh"] = release
    for end, part in found.items():
        part.files[f"{PROGRAMS}/scylla{end}"] = release
    return found


def write(tree: Path, files: dict[str, str]) -> None:
    for path, text in files.items():
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        (tree / path).write_text(text)
        (tree / path).chmod(0o755 if text.startswith("#!") else 0o644)


def publish_deb(root: Path, release: str, settings: str, server: dict[str, str]) -> None:
    """`server` has the text of further files of the server's package, by their paths without the first slash."""
    version, own, folder = f"{release}-{BUILD}-1", product(release), address(root, "deb/debian-ubuntu", release)

    def build(name: str, part: Part, replaced: list[str]) -> None:
        needs = [f"{own}{it} (= {version})" for it in part.exact] + [own + it for it in part.loose]
        fields = {"Package": [name], "Version": [version], "Architecture": ["all"], "Maintainer": ["none"], "Description": ["for tests"],
                  "Depends": needs, "Replaces": replaced, "Breaks": replaced}
        control = "".join(f"{it}: {', '.join(values)}\n" for it, values in fields.items() if values)
        metadata = {"DEBIAN/control": control, "DEBIAN/conffiles": "".join(f"/{path}\n" for path in (SETTINGS, HOUSEKEEPING) if path in part.files)}
        if name == "scylla-server" and HOUSEKEEPING not in part.files:
            metadata["DEBIAN/postinst"] = f"#!/bin/sh\nrm -f /{HOUSEKEEPING}\n"

        with tempfile.TemporaryDirectory() as work:
            write(Path(work, "tree"), part.files | metadata)
            run(folder, f"dpkg-deb -Znone --build '{work}/tree' .")

    is_unified = series(release) >= (2025, 1)
    for end, part in parts(release, settings, server).items():
        replaced = [f"scylla-enterprise{end} (<< 2025.1.0~)"] * is_unified
        if end == "-server" and f"{PROGRAMS}/nodetool" in part.files:
            replaced += ["scylla-tools (<< 5.5)"] + ["scylla-enterprise-tools (<< 2024.2.0~)"] * (series(release) >= (2024, 2))
        build(own + end, part, replaced)
        if is_unified and end in TRANSITIONAL:
            build(f"scylla-enterprise{end}", Part([end], files={f"{PROGRAMS}/transitional{end}": release}), [])
    run(folder, "dpkg-scanpackages --multiversion . >Packages;"
                r"""printf 'Date: %s\nSHA256:\n %s %s Packages\n' "$(date -Ru)" $(sha256sum <Packages | cut -c-64) $(wc -c <Packages)"""
                f"| gpg --homedir {root}/gpg -u {key(root, release).name} --clearsign >InRelease")


def publish_rpm(root: Path, release: str, settings: str, server: dict[str, str]) -> None:
    own, folder = product(release), address(root, "rpm/centos", release)
    lines = [f"Name: {own}", f"Version: {release}", f"Release: {BUILD}", "License: none", "BuildArch: noarch"]
    with tempfile.TemporaryDirectory() as work:
        for end, part in parts(release, settings, server).items():
            write(Path(work, "tree"), part.files)
            lines += [f"%package {end[1:]}" * bool(end), "Summary: for tests", "AutoReqProv: no"]
            lines += [f"Requires: {own}{it} = {release}-{BUILD}" for it in part.exact] + [f"Requires: {own}{it}" for it in part.loose]
            if series(release) >= (2025, 1):
                lines += [f"Provides: scylla-enterprise{end} = {release}-{BUILD}", f"Obsoletes: scylla-enterprise{end} < 2025.1.0"]
            lines += [f"%description {end[1:]}", f"%files {end[1:]}", *("%config(noreplace) " * (it in (SETTINGS, HOUSEKEEPING)) + f"/{it}" for it in part.files)]
        Path(work, "spec").write_text("\n".join([*lines, "%install", f"cp -a {work}/tree/. %{{buildroot}}", ""]))
        rpm = f"-D '_topdir {work}' -D '_dbpath {work}' -D '__gpg /usr/bin/gpg' -D '_gpg_path {root}/gpg' -D '_gpg_name {key(root, release).name}'"
        run(folder, f"rpmbuild -bb {rpm} {work}/spec; rpmsign --addsign {rpm} {work}/RPMS/*/*; mv {work}/RPMS/*/* .; createrepo_c .")


def trust(manager: str, root: Path, release: str) -> str:
    """Returns the script that adds the key of this release to those of a machine."""
    return f"gpg --dearmor <{key(root, release)} >>{KEYRING}" if manager == "apt" else f"rpm --import {key(root, release)}"


def cloud_image(release: str) -> str:
    return " ".join(product(release) + it for it in ("", "-server-dbg", "-machine-image"))


def set_apt_up(root: Path, release: str) -> str:
    """Returns the script that gives a machine this series. With the method copy, apt really downloads."""
    source = f"deb [signed-by={KEYRING}] copy:{address(root, 'deb/debian-ubuntu', release)} ./"
    return (f": >/var/lib/dpkg/status; rm -f /var/lib/dpkg/triggers/File; mkdir -p /etc/apt/keyrings; {trust('apt', root, release)};"
            f"echo '{source}' >/etc/apt/sources.list.d/scylla.list; apt-get update;"
            f"apt-get install -y -o DPkg::Options::=--force-confold {cloud_image(release)}; apt-get clean")


def set_dnf_up(root: Path, release: str) -> str:
    """Debian's rpm would keep its database in the home folder of root, which all machines share."""
    return ("mkdir -p /etc/rpm /etc/yum.repos.d /etc/dnf/vars; echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros; echo 9 >/etc/dnf/vars/releasever;"
            f"printf '%s\\n' [scylla] name=scylla gpgcheck=1 'baseurl=file://{address(root, 'rpm/centos', release)}' >/etc/yum.repos.d/scylla.repo;"
            f"{trust('dnf', root, release)}; dnf install -y {cloud_image(release)}")


def follow_key_advice(root: Path, release: str, commands: list[str]) -> str:
    """Returns the script that runs the two printed commands for a key. A file stands in for the key server."""
    fetch, add = commands
    assert "--recv-keys" in fetch
    return f"cd /run; echo 'Defaults env_keep += GNUPGHOME' >>/etc/sudoers; export GNUPGHOME=$(mktemp -dp /run); gpg --import {key(root, release)}; {add}"
