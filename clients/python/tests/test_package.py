"""The names, the version, and the package as a zip file."""

import json
import pickle
import runpy
import shutil
from pathlib import Path

import tenure
from support import ROOT, agent, own_key, python
from tenure import LockLost, LockTimeout, LockUnavailable, Pool, Postpone, Problem, Unavailable


def test_imports_from_a_zip_file(tmp_path: Path) -> None:
    archive = shutil.make_archive(str(tmp_path / "function"), "zip", ROOT / "clients/python/src", "tenure")
    imported = python("-c", f"import sys; sys.path.insert(0, {archive!r}); import tenure; print(tenure.__file__)")
    assert imported.stdout.startswith(archive), imported.stderr


def test_does_not_load_asyncio_for_a_plain_lock() -> None:
    program = "import sys, tenure; tenure.Lock(sys.argv[1], 'orders', sys.argv[2]).acquire().release()"
    ended = python("-c", f"{program}; print('asyncio' in sys.modules)", agent(), own_key())
    assert ended.stdout == "False\n", ended.stderr


def test_has_the_version_of_the_npm_package() -> None:
    assert tenure.__version__ == json.loads((ROOT / "package.json").read_text())["version"]


def test_the_example_of_tasks_still_exports_its_classes() -> None:
    example = runpy.run_path(str(ROOT / "examples/http/tasks.py"))
    assert (example["Pool"], example["Postpone"]) == (Pool, Postpone)


def test_every_exception_is_pickled_with_its_attributes_and_its_public_name() -> None:
    given = {Problem: (409, {"code": "Held", "detail": "taken"}), Postpone: (5,), Unavailable: (OSError("refused"),)}
    public = [value for name, value in sorted(vars(tenure).items()) if name[0] != "_"]
    kinds = [kind for kind in public if isinstance(kind, type) and issubclass(kind, Exception)]
    of_once = {tenure.InputMismatch, tenure.OutcomeUnknown, tenure.ResultNotStored}
    assert set(kinds) == {LockLost, LockTimeout, LockUnavailable, Postpone, Problem, Unavailable, *of_once}
    for kind in kinds:
        error = kind(*given.get(kind, ["text"]))
        error.holder = "other"
        pickled = pickle.dumps(error)
        restored = pickle.loads(pickled)
        assert (type(restored), str(restored), vars(restored)) == (kind, str(error), vars(error))
        assert b"tenure._" not in pickled
