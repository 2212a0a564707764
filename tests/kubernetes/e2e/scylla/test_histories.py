"""The histories of tests/scylla/histories lead from --image to --patch-image and --next-image."""
import pytest

from kubernetes.e2e.scylla import drains, histories
from kubernetes.e2e.scylla.marks import needs_next, needs_patch
from scylla.qualify.catalogue import Job, Next, qualifies


@pytest.fixture
def names(options):
    return options.history or list(histories.ALL)


@pytest.fixture
def further_namespaces(names):
    return [histories.namespace_of(name) for name in names]


@qualifies(Job.KIND, "2026.1", further=Next.PATCH_AND_SERIES)
@needs_patch
@needs_next
def test_histories(new_database, names, options):
    images = [options.image, options.patch_image, options.next_image]
    drains.routes(new_database, "replace")
    histories.play_all(names, images, new_database.shipped(), options.histories_at_once)
