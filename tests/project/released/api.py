#!/usr/bin/env python3
"""Lists the public Rust API of the workspace, and compares it with that of former releases.

    api.py record [--paths]    prints the API of the workspace in the current folder
    api.py check RELEASE...    compares it with api.txt in each of these folders, and with api-additions.txt
    api.py uses RELEASE        prints Rust code that imports each path of its api.txt

A line of api.txt is `PATH` or `PATH: SIGNATURE`. In a signature, one of our types is `{PATH}`. Two
such paths are equal if they lead to the same type today, so a type may move or be renamed.
`PATH: exhaustive` says that a user can write a literal of the type, or a pattern without `..` or `_`.

The source is the JSON of rustdoc, which includes hidden items and those that macros define.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = Any
# An item: its crate, and its number in the JSON of that crate.
Key = tuple[str, int]

# The traits that programs notice when a type loses them.
TRAITS = set(
    "Clone Copy Debug Default Deserialize Display Eq Error From FromStr Hash Ord PartialEq Send "
    "Serialize Sync TryFrom".split()
)
# The structs that this type shows in its schema may gain public fields.
CRD = "group0_operator::model::crd::Group0Upgrade"
ADDITIONS = "api-additions.txt"
# A longer list is a new API, which needs a decision of its own.
ADDITIONS_MAX = 10
# Only rustdoc gets RUSTC_BOOTSTRAP. If Cargo saw it, it would build all dependencies again.
RUSTDOC = """#!/bin/sh
RUSTC_BOOTSTRAP=1 exec rustdoc "$@" -Zunstable-options --output-format json --document-hidden-items
"""


def documented() -> dict[str, Json]:
    """Returns the JSON of each library of the workspace that users can depend on."""
    command = ["cargo", "metadata", "--no-deps", "--format-version", "1"]
    metadata = json.loads(subprocess.check_output(command))
    with tempfile.TemporaryDirectory() as folder:
        rustdoc = Path(folder) / "rustdoc"
        rustdoc.write_text(RUSTDOC)
        rustdoc.chmod(0o700)
        command = ["cargo", "doc", "--quiet", "--workspace", "--lib", "--no-deps"]
        flags = {"RUSTDOC": str(rustdoc), "RUSTDOCFLAGS": "--cap-lints allow"}
        subprocess.run(command, env=os.environ | flags, check=True)
    docs = Path(metadata["target_directory"]) / "doc"
    names = {package["name"].replace("-", "_") for package in metadata["packages"]}
    names -= {"group0_testkit", "group0_examples"}
    return {name: json.loads((docs / f"{name}.json").read_text()) for name in sorted(names)}


class Api:
    """The public items of several crates."""

    def __init__(self, crates: dict[str, Json]) -> None:
        self.crates = crates
        self.defined = {
            tuple(path["path"]): (name, int(number))
            for name, crate in crates.items()
            for number, path in crate["paths"].items()
            if path["crate_id"] == 0 and path["kind"] != "variant"
        }
        self.paths = [it for name, crate in crates.items() for it in self.walk(name, (name, crate["root"]))]
        self.types = {path: self.aliased(key) for path, key in self.paths if key and self.kind(key) != "function"}
        self.names: dict[Key, str] = {}
        for path in sorted(self.types, key=lambda path: (path.count("::"), path)):
            self.names.setdefault(self.types[path], path)

    def item(self, key: Key) -> Json:
        return self.crates[key[0]]["index"].get(str(key[1]))

    def kind(self, key: Key) -> str:
        return next(iter(self.item(key)["inner"]))

    def find(self, crate: str, number: int | None) -> Key | None:
        """Returns one of our items, also if another crate defines it."""
        path = self.crates[crate]["paths"].get(str(number))
        if path and path["crate_id"] != 0:
            return self.defined.get(tuple(path["path"]))
        return (crate, number) if number is not None and self.item((crate, number)) else None

    def aliased(self, key: Key) -> Key:
        alias = self.item(key)["inner"].get("type_alias", {}).get("type", {}).get("resolved_path")
        target = alias and not self.arguments(key[0], alias, named=False) and self.find(key[0], alias["id"])
        return self.aliased(target) if target else key

    def children(self, module: Key) -> list[tuple[str, Key | None]]:
        """Returns the names in a module. A name of its own hides one that comes from `use …::*`."""
        own, globbed = [], []
        for number in self.item(module)["inner"]["module"]["items"]:
            item = self.item((module[0], number))
            use = item["inner"].get("use")
            key = self.find(module[0], use["id"] if use else number)
            if not use or not use["is_glob"]:
                own.append(((use or item)["name"], key))
            elif key and self.kind(key) == "module":
                globbed += self.children(key)
        return own + [it for it in globbed if it[0] not in dict(own)]

    def walk(self, path: str, module: Key) -> Iterator[tuple[str, Key | None]]:
        for name, key in self.children(module):
            yield f"{path}::{name}", key
            if key and self.kind(key) == "module":
                yield from self.walk(f"{path}::{name}", key)

    def arguments(self, crate: str, path: Json, named: bool = True) -> str:
        """Returns the type arguments of a path. Lifetimes are left out."""
        arguments = path["args"] or {}
        if "parenthesized" in arguments:
            call = arguments["parenthesized"]
            return self.show(crate, {"tuple": call["inputs"]}) + " -> " + self.show(crate, call["output"])
        angled = arguments.get("angle_bracketed", {})
        types = [it["type"] for it in angled.get("args", []) if "type" in it]
        types += [it["binding"].get("equality", {}).get("type") for it in angled.get("constraints", [])]
        return f"<{', '.join(self.show(crate, it) if named else '_' for it in types)}>" if types else ""

    def show(self, crate: str, it: Json) -> str:
        """Returns a type as text."""
        kind, value = next(iter(it.items())) if isinstance(it, dict) else ("primitive", "()")
        match kind:
            case "resolved_path":
                key = self.find(crate, value["id"])
                ours = key and self.names.get(self.aliased(key))
                name = f"{{{ours}}}" if ours else value["path"].split("::")[-1]
                return name + self.arguments(crate, value)
            case "primitive" | "generic":
                return str(value)
            case "borrowed_ref":
                return ("&mut " if value["is_mutable"] else "&") + self.show(crate, value["type"])
            case "tuple":
                return f"({', '.join(self.show(crate, part) for part in value)})"
            case "slice":
                return f"[{self.show(crate, value)}]"
            case "array":
                return f"[{self.show(crate, value['type'])}; {value['len']}]"
            case "impl_trait":
                bounds = [it["trait_bound"]["trait"] for it in value if "trait_bound" in it]
                return "impl " + " + ".join(self.show(crate, {"resolved_path": it}) for it in bounds)
            case "dyn_trait":
                return "dyn " + " + ".join(self.show(crate, {"resolved_path": it["trait"]}) for it in value["traits"])
            case _:
                return kind

    def is_exhaustive(self, key: Key) -> bool:
        """Whether a type or a variant shows all its members, and reserves no right to gain more."""
        item, kind = self.item(key), self.kind(key)
        if kind not in ("struct", "enum", "variant") or "non_exhaustive" in item["attrs"]:
            return False
        match item["inner"][kind].get("kind"):
            case {"tuple": fields}:
                return None not in fields
            case {"plain": shape} | {"struct": shape}:
                return not shape["has_stripped_fields"]
            case _:
                return True

    def crd_fields(self, path: str = CRD) -> Iterator[str]:
        """Returns the path of each field of the CRD. The journal lies outside its module, and has no schema."""
        key = self.types.get(path)
        if not key or self.kind(key) != "struct":
            return
        if "crd" not in self.crates[key[0]]["paths"][str(key[1])]["path"]:
            return
        match self.item(key)["inner"]["struct"]["kind"]:
            case {"plain": {"fields": numbers}}:
                for number in numbers:
                    field = self.item((key[0], number))
                    yield f"{self.names[key]}::{field['name']}"
                    for inner in re.findall(r"\{([\w:]+)\}", self.show(key[0], field["inner"]["struct_field"])):
                        yield from self.crd_fields(inner)

    def identity(self, path: str) -> str:
        """Returns the same path for a name, by whichever path its module or its type is reached."""
        parent, _, name = path.rpartition("::")
        if not parent:
            return path
        if parent in self.types:
            return f"{self.names[self.types[parent]]}::{name}"
        return f"{self.identity(parent)}::{name}"

    def signatures(self, path: str, key: Key) -> Iterator[str]:
        """Returns the lines of an item and of its members."""
        crate, kind = key[0], self.kind(key)
        value = self.item(key)["inner"][kind]
        members = []
        if self.is_exhaustive(key):
            yield f"{path}: exhaustive"
        match kind:
            case "function":
                inputs = self.show(crate, {"tuple": [it for _, it in value["sig"]["inputs"]]})
                word = "async fn" if value["header"]["is_async"] else "fn"
                yield f"{path}: {word}{inputs} -> {self.show(crate, value['sig']['output'])}"
            case "constant" | "assoc_const" | "static" | "type_alias":
                yield f"{path}: {self.show(crate, value['type'])}"
            case "struct_field":
                yield f"{path}: {self.show(crate, value)}"
            case "struct" | "variant":
                yield path
                shape = value["kind"] if isinstance(value["kind"], dict) else {"tuple": []}
                members = shape["tuple"] if "tuple" in shape else next(iter(shape.values()))["fields"]
            case "enum" | "trait":
                members = value["variants" if kind == "enum" else "items"]
        for number in value.get("impls", []) if kind in ("struct", "enum") else []:
            impl = self.item((crate, number))["inner"]["impl"]
            name = impl["trait"] and impl["trait"]["path"].split("::")[-1]
            if not name:
                members = members + impl["items"]
            elif name in TRAITS and not impl["blanket_impl"] and not impl["is_negative"]:
                if self.show(crate, impl["for"]).startswith(f"{{{self.names.get(key)}}}"):
                    yield f"{path}: impl {name}{self.arguments(crate, impl['trait'])}"
        for number in members:
            if member := self.item((crate, number)):
                yield from self.signatures(f"{path}::{member['name']}", (crate, number))

    def lines(self, only_paths: bool) -> set[str]:
        lines = {path for path, _ in self.paths}
        for path, key in [] if only_paths else self.paths:
            if key:
                lines.update(self.signatures(path, self.aliased(key)))
        return lines

    def normal(self, line: str) -> str:
        """Returns a line with one path for each of our types."""
        return re.sub(r"\{([\w:]+)\}", lambda it: f"{{{self.names.get(self.types.get(it[1], ('', 0)), it[1])}}}", line)


def entries(file: Path) -> list[str]:
    lines = file.read_text().splitlines() if file.exists() else []
    return [line for line in lines if line and not line.startswith("#")]


def packed(lines: set[str]) -> list[str]:
    """Joins the traits of each type in one line, and drops the paths that other lines repeat."""
    traits: dict[str, list[str]] = {}
    for path, _, name in (line.partition(": impl ") for line in sorted(lines)):
        traits.setdefault(path, []).extend([name] if name else [])
    known = {line.split(": ")[0] for line in lines if ": " in line}
    joined = [f"{path}: impl {' & '.join(names)}" for path, names in traits.items() if names]
    return sorted(joined + [line for line in lines - known if ": impl " not in line])


def unpacked(line: str) -> list[str]:
    path, _, names = line.partition(": impl ")
    return [f"{path}: impl {name}" for name in names.split(" & ")] if names else [line]


def recorded_lines(release: Path) -> list[str]:
    return [line for entry in entries(release / "api.txt") for line in unpacked(entry)]


def complaints(api: Api, release: Path) -> Iterator[str]:
    recorded = recorded_lines(release)
    if not recorded:
        yield f"{release.name} has no api.txt"
    imports = release.parent / f"paths/r{release.name}.rs"
    if not imports.exists() or imports.read_text() != uses(release) or f"mod {imports.stem};" not in imports.with_stem("mod").read_text():
        yield f"{imports} must be the output of `api.py uses`, and a module of its mod.rs"
    yield from losses(api, recorded, release.name)


def losses(api: Api, recorded: list[str], release: str) -> Iterator[str]:
    today = api.lines(only_paths=False)
    for line in recorded:
        if api.normal(line) in today:
            continue
        path, _, signature = line.partition(": ")
        if signature == "exhaustive" and path in today:
            yield f"{path} of {release} has gained a private field or #[non_exhaustive], which breaks literals and patterns"
        else:
            yield f"{line} of {release} is gone or has changed: keep it in the crate's compat.rs"


def functions(lines: set[str]) -> set[str]:
    return {line.split(": ")[0] for line in lines if re.search(r": (async )?fn\(", line)}


def additions(api: Api, recorded: list[str], listed: list[str]) -> Iterator[str]:
    """Complains of each path that no release had, unless it is listed or a field of the CRD."""
    released = {line.split(": ")[0] for line in recorded}
    today = api.lines(only_paths=False)
    paths = {line.split(": ")[0] for line in today} - released
    # A new function may have the name of a released field or module.
    paths |= functions(today) - functions(set(recorded))
    # The members of a new item are part of that addition.
    new = {api.identity(path) for path in paths if path.rpartition("::")[0] not in paths}
    new -= set(api.crd_fields())

    if len(listed) > ADDITIONS_MAX:
        yield f"{ADDITIONS} has more than {ADDITIONS_MAX} entries"
    for entry in listed:
        path, _, reason = entry.partition(": ")
        if not reason.strip():
            yield f"{path} has no reason in {ADDITIONS}"
        elif api.identity(path) not in new:
            yield f"{path} is no addition: remove it from {ADDITIONS}"
        new.discard(api.identity(path))

    for path in sorted(new):
        yield f"{path} is new in the public API: make it pub(crate), or justify it in {ADDITIONS}"


def uses(release: Path) -> str:
    """Returns a `use` of each module, type, function and constant. Rustdoc does not see an ambiguous glob."""
    tree: Json = {}
    for line in entries(release / "api.txt"):
        level = tree
        for name in line.split(": ")[0].split("::"):
            level = level.setdefault(name, {})
            if name[0].isupper():
                break

    def lines(path: str, level: Json) -> Iterator[str]:
        yield f"const _: () = {{ use {path}::{{{', '.join(sorted(level))}}}; }};"
        for name in sorted(level):
            yield from lines(f"{path}::{name}", level[name]) if level[name] else ()

    head = "//! Imports each path of this release. Written by `tests/project/released/api.py uses`. Do not edit."
    return "\n".join([head, *(line for name in sorted(tree) for line in lines(name, tree[name]))]) + "\n"


def main() -> int:
    match sys.argv[1:]:
        case ["record", *options]:
            print("# The public Rust API of this release. Written by tests/project/released/api.py. Do not edit.")
            print("\n".join(packed(Api(documented()).lines(only_paths="--paths" in options))))
            return 0
        case ["uses", release]:
            print(uses(Path(release)), end="")
            return 0
        case ["check", *releases] if releases:
            api = Api(documented())
            found = [line for release in releases for line in complaints(api, Path(release))]
            recorded = [line for release in releases for line in recorded_lines(Path(release))]
            found += additions(api, recorded, entries(Path(__file__).with_name(ADDITIONS)))
            print("\n".join(found))
            return 1 if found else 0
        case _:
            print(__doc__, file=sys.stderr)
            return 2


if __name__ == "__main__":
    sys.exit(main())
