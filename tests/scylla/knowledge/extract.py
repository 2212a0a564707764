"""Extracts names from the source files of one ScyllaDB release. No description, default or code leaves this module."""
import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

FEATURES = ["gms/feature_service.hh", "gms/feature_service.cc"]
CLUSTER_OPTIONS = "db/cluster_config_registry.cc"
# Each of these has a .cc file that registers the keys, and a .hh file that declares their types.
CONFIGURATIONS = ["db/config", "ent/encryption/encryption_config"]
ENTRY_POINT = "dist/docker/commandlineparser.py"
PATHS = [*FEATURES, "init.cc", CLUSTER_OPTIONS, ENTRY_POINT, *(stem + ending for stem in CONFIGURATIONS for ending in (".cc", ".hh"))]

TYPES = [
    ("bool", r"bool"),
    ("integer", r"u?int\d*(_t)?|size_t|unsigned"),
    ("float", r"float|double"),
    ("string", r"(std::)?s?string"),
    ("list", r"string_list|std::vector<.*"),
    ("map", r"string_(string_)?map|std::unordered_map<.*"),
]


class Fact(NamedTuple):
    """One line of the catalog, without its releases."""

    section: str
    name: str
    properties: tuple[tuple[str, str | bool], ...] = ()


class UnknownLayout(Exception):
    """The source no longer looks as this module expects, so the catalog would be incomplete."""


def without_comments(source: str) -> str:
    token = r"""(?P<literal>R"(?P<mark>\w*)\(.*?\)(?P=mark)"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])')|//[^\n]*|/\*.*?\*/"""
    return re.sub(token, lambda found: found["literal"] or " ", source, flags=re.DOTALL)


def facts(files: Mapping[str, str]) -> set[Fact]:
    """`files` has the text of each of the `PATHS` that the release has."""
    code = {path: text if path == ENTRY_POINT else without_comments(text) for path, text in files.items()}
    found = {*features(code), *experimental_features(code), *keys(code), *image_options(code)}

    for section in ("features", "experimentalFeatures", "keys", "imageOptions"):
        if all(fact.section != section for fact in found):
            raise UnknownLayout(f"no {section} were found")
    return found


def features(code: Mapping[str, str]) -> Iterator[Fact]:
    header, body = (code.get(path, "") for path in FEATURES)

    names = re.findall(r'\bfeature \w+ *\{ *\*this, *"(\w+)"', header)
    if len(names) != len(re.findall(r"\bfeature \w+ *\{", header)):
        raise UnknownLayout(f"a feature in {FEATURES[0]} has no literal name")

    # A feature that has become unconditional is only listed as a name.
    names += re.findall(r'^\s*"([A-Z0-9_]+)"sv,', body, re.MULTILINE)

    # Each option of ALTER CLUSTER has a feature of its own.
    options = re.findall(r"\.name = option_name::(\w+)", code.get(CLUSTER_OPTIONS, ""))
    names += [f"CLUSTER_CONFIG_{option.upper()}" for option in options]
    if retired := re.search(r"retired_option_features = \{(.*?)\};", code.get(CLUSTER_OPTIONS, ""), re.DOTALL):
        names += re.findall(r'"(\w+)"', retired[1])

    optional = re.findall(r'disabled\w*\.insert\("(\w+)"', body + code.get("init.cc", ""))
    for name in names:
        yield Fact("features", name, (("optional", True),) if name in optional else ())


def experimental_features(code: Mapping[str, str]) -> Iterator[Fact]:
    for name, value in re.findall(r'\{ *"([a-z-]+)", *feature::(\w+) *\}', code.get("db/config.cc", "")):
        status = value.lower() if value in ("UNUSED", "RETIRED") else "used"
        yield Fact("experimentalFeatures", name, (("status", status),))


def keys(code: Mapping[str, str]) -> Iterator[Fact]:
    registration = (r'[,:]\s*(?P<member>\w+)\(this,\s*"(?P<name>\w+)(?:,\w)?",\s*(?:"(?P<alias>\w+)",\s*)?'
                    r"(?:liveness::(?P<liveness>\w+),\s*)?(?:value_status::(?P<status>\w+)|\w+_value_status)[,)]")

    for stem in CONFIGURATIONS:
        body, header = code.get(f"{stem}.cc", ""), code.get(f"{stem}.hh", "")
        declarations = re.findall(r"_value<(.+)> +([\w, ]+);", header)
        declared = {member.strip(): kind for kind, members in declarations for member in members.split(",")}

        found = list(re.finditer(registration, body))
        if len(found) != len(re.findall(r'\(this,\s*"', body)):
            raise UnknownLayout(f"a key in {stem}.cc is registered in an unknown way")

        for key in found:
            if key["member"] not in declared:
                raise UnknownLayout(f"{stem}.hh does not declare the type of {key['name']}")

            # A status that depends on the build mode belongs to a key for tests, which releases do not use.
            properties: list[tuple[str, str | bool]] = [
                ("type", type_name(declared[key["member"]])),
                ("status", (key["status"] or "Unused").lower()),
                ("live", key["liveness"] == "LiveUpdate"),
            ]
            if key["alias"]:
                properties.append(("alias", key["alias"]))
            yield Fact("keys", key["name"], tuple(properties))


def type_name(declaration: str) -> str:
    return next((name for name, pattern in TYPES if re.fullmatch(pattern, declaration)), "other")


def image_options(code: Mapping[str, str]) -> Iterator[Fact]:
    """The options that the image's entry point consumes. They are spelled like the keys of scylla.yaml."""
    for name in re.findall(r"""add_argument\(['"]--([a-z0-9-]+)['"]""", code.get(ENTRY_POINT, "")):
        yield Fact("imageOptions", name.replace("-", "_"))
