"""Local repositories for apt and dnf, with one folder for each series.

The packages have the names and the dependencies of ScyllaDB's, and scylla.yaml is a conffile. They write only below
/etc and /var, which each test machine has for itself.
"""
import subprocess
import tempfile
from pathlib import Path

BUILD = "0.20260101.abc"


def run(folder: Path, command: str) -> None:
    subprocess.run(["sh", "-ec", command], cwd=folder, check=True, stdout=subprocess.DEVNULL)


def series(root: Path, release: str) -> Path:
    folder = root / f"scylladb-{release.rpartition('.')[0]}"
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def publish_deb(root: Path, release: str, settings: str, server: dict[str, str]) -> None:
    """`server` has the text of each file of the package scylla-server, by its path without the first slash."""
    version, folder = f"{release}-{BUILD}-1", series(root, release)
    conf = {"etc/scylla/scylla.yaml": settings, "DEBIAN/conffiles": "/etc/scylla/scylla.yaml\n"}
    for name, needs, files in ("scylla-conf", "", conf), ("scylla-server", "scylla-conf", server), ("scylla", "scylla-server", {}):
        control = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: none\nDescription: for tests\n"
        with tempfile.TemporaryDirectory() as work:
            for path, text in (files | {"DEBIAN/control": control + (needs and f"Depends: {needs} (= {version})\n")}).items():
                file = Path(work, "tree", path)
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(text)
                file.chmod(0o755 if text.startswith("#!") else 0o644)
            run(folder, f"dpkg-deb --build '{work}/tree' .")
    run(folder, "dpkg-scanpackages --multiversion . >Packages 2>/dev/null")


def set_apt_up(root: Path, release: str) -> str:
    """Returns the script that gives a machine this release. With the method copy, apt really downloads."""
    return (f"echo 'deb [trusted=yes] copy:{series(root, release)} ./' >/etc/apt/sources.list.d/scylla.list;"
            "apt-get update; apt-get install -y -o DPkg::Options::=--force-confold scylla")


def publish_rpm(root: Path, release: str) -> None:
    """The package scylla-server has only the file /etc/scylla/release."""
    with tempfile.TemporaryDirectory() as work:
        Path(work, "spec").write_text("\n".join([
            "Name: scylla", f"Version: {release}", f"Release: {BUILD}", "License: none", "BuildArch: noarch",
            "Summary: for tests", "Requires: scylla-server = %{version}", "%description",
            "%package server", "Summary: for tests", "Requires: scylla-conf = %{version}", "%description server",
            "%package conf", "Summary: for tests", "%description conf",
            "%install", "mkdir -p %{buildroot}/etc/scylla", "echo %{version} | tee %{buildroot}/etc/scylla/release %{buildroot}/etc/scylla/scylla.yaml",
            "%files", "%files server", "/etc/scylla/release", "%files conf", "%config(noreplace) /etc/scylla/scylla.yaml", ""]))
        run(series(root, release), f"""rpmbuild --quiet -bb -D '_topdir {work}' -D '_dbpath {work}' -D "_rpmdir $PWD" '{work}/spec'; createrepo_c .""")


def set_dnf_up(root: Path, release: str) -> str:
    """Debian's rpm would keep its database in the home folder of root, which all machines share."""
    return ("mkdir -p /etc/rpm /etc/yum.repos.d /etc/dnf/vars; echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros; echo 9 >/etc/dnf/vars/releasever;"
            f"printf '%s\\n' [scylla] name=scylla gpgcheck=0 'baseurl=file://{series(root, release)}' >/etc/yum.repos.d/scylla.repo; dnf install -y scylla")
