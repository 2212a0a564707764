"""The scripts of --install apt and --install dnf make a version upgrade and its rollback, on a server without a node."""
import re

import pytest

from scylla.ssh.package_managers import PUBLISH, SET_UP, state
from support.hosts import packages
from support.hosts.hosts import Machine
from support.paths import ROOT

TABLE = ROOT / "src/scylla/release/version_upgrade.rs"
# cqlsh moves, nodetool moves, the packages are renamed without any relation, and renamed with relations, and a configuration file is deleted.
KINDS = [("5.2", "5.4"), ("5.4", "6.0"), ("5.4", "2024.1"), ("2024.1", "2025.1"), ("2026.1", "2026.4")]


def upgrades_of_the_table():
    rows = [re.findall(r"\((\d+), (\d+)\)", line) for line in TABLE.read_text().splitlines() if "Row { series" in line]
    return [(".".join(first), ".".join(target)) for first, *targets in rows for target in targets]


def there_and_back(server, manager, root, old, new):
    def script(release, *tasks):
        return server.run(";".join(f"RELEASE={release} PRODUCT={packages.product(release)} {ROOT}/packaging/install/{manager}.sh {task}" for task in tasks))

    # The packages make a folder there, where a test server has a link.
    server.run(f"rm /etc/scylla; {SET_UP[manager](root, old)}; {packages.trust(manager, root, new)}; echo 'my: key' >/{packages.SETTINGS}")
    before = state(server, manager)
    plan = script(new, "plan")
    assert not re.search("(?m)^(error|lacks)", plan)
    script(new, "keep", "download")
    assert state(server, manager) == before

    server.run(f"mount -t tmpfs gone {root}")
    script(new, "install")
    after = state(server, manager)
    for line in f"nodetool:{new}", f"cqlsh:{new}", f"scylla-server:{new}", "my: key":
        assert line in after
    assert re.search(f"/{packages.product(new)}/.*/scylladb-{new[:-2]}", after)
    has, gets, drops = (set(re.findall(f"(?m)^{verb} (\\S+)", plan)) for verb in ("has", "gets", "drops"))
    assert set(re.findall(r"(?m)^(?:ii )?(scylla[a-z3-]*)[ -]\d", after)) == (has | gets) - drops

    script(old, "download", "install")
    assert state(server, manager) == before


@pytest.mark.parametrize("manager", ["apt", "dnf"])
@pytest.mark.parametrize("extent", ["each_kind", pytest.param("whole_table", marks=pytest.mark.on_request)])
def test_packages_go_there_and_back_without_the_repository(empty_cluster, subtests, manager, extent):
    table = upgrades_of_the_table()
    assert set(KINDS) < set(table)
    upgrades = table if extent == "whole_table" else KINDS

    root = empty_cluster.folder / manager
    for release in {f"{series}.3" for upgrade in upgrades for series in upgrade} | {"5.4.10"}:
        PUBLISH[manager](root, release, f"# {release}\n", {})

    for number, (old, new) in enumerate(upgrades, 1):
        server = Machine(empty_cluster, number)
        with subtests.test(f"{old} to {new}"):
            there_and_back(server, manager, root, "5.4.10" if old == "5.4" else f"{old}.3", f"{new}.3")
        server.switch_off()
