from contextlib import closing

import pytest

from scylla.recover.outage import Outage
from support.subnet import reserve_subnet


def pytest_addoption(parser):
    parser.addoption("--former-operator", metavar="PROGRAM", help="a former release, which begins the recovery that is killed after each write")


@pytest.fixture
def survivors():
    """Two of five, unless the test has this parameter."""
    return 2


@pytest.fixture
def outage(operator_program, tmp_path, survivors):
    with reserve_subnet() as net, closing(Outage(operator_program, tmp_path, net, survivors)) as outage:
        yield outage
