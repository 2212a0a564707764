"""Skips a test whose further option is not given."""
import pytest

needs_next = pytest.mark.skipif("not config.option.next_image", reason="needs --next-image=IMAGE")
needs_patch = pytest.mark.skipif("not config.option.patch_image", reason="needs --patch-image=IMAGE")
needs_scylla_operator = pytest.mark.skipif(
    "not (config.option.agent_image and config.option.operator_image and config.option.operator_source)",
    reason="needs --agent-image=IMAGE, --operator-image=IMAGE and --operator-source=FOLDER")
