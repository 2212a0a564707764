"""Skips a test whose further option is not given."""
import pytest

needs_new = pytest.mark.skipif("not config.option.new", reason="needs --new=PROGRAM, the server of a later release")
needs_former = pytest.mark.skipif("not config.option.former", reason="needs --former=FOLDER, the programs of a former release")
needs_record = pytest.mark.skipif("not config.option.record", reason="needs --record=FOLDER")
