"""Generates cases. A case is a list of schema statements about the keyspace `ks`, which exists and is
empty when the case begins. The first statements are valid, and prepare the later ones."""

import re
from collections.abc import Callable
from random import Random
from typing import NamedTuple

import words

STATEMENTS = 20
USER_TYPE = "CREATE TYPE ks.u (a int, b text)"
COLUMNS = ["k", "k2", "c", "c2", "s", "v", "w", "x"]


class Case(NamedTuple):
    family: str
    setup: list[str]
    statements: list[str]


def maybe(dice: Random, chance: float, text: str) -> str:
    return text if dice.random() < chance else ""


def some(dice: Random, items: list[str], most: int) -> list[str]:
    return dice.sample(items, dice.randint(1, min(most, len(items))))


def base_table(dice: Random) -> tuple[str, list[str], list[str]]:
    """A valid table `t`, its partition key and its clustering columns."""
    partition, clustering = ["k", "k2"][: dice.choice([1, 1, 2])], ["c", "c2"][: dice.randint(0, 2)]
    key_types = ["int", "int", "text", "timeuuid", "frozen<list<int>>", "frozen<u>"]
    columns = [f"{name} {dice.choice(key_types)}" for name in partition + clustering]
    roll, suffix = dice.random(), ""
    if roll < 0.07:
        columns += ["v counter", "w counter"]
    elif roll < 0.17:
        columns += ["v int"] if clustering else ["v int", "w text"]
        suffix = " WITH COMPACT STORAGE"
    else:
        columns += ["v int", f"w {words.column_type(dice)}", f"x {words.column_type(dice)}"]
        if clustering and dice.random() < 0.25:
            columns.append(f"s {words.column_type(dice)} STATIC")
    key = ", ".join([f"({', '.join(partition)})", *clustering])
    return (
        f"CREATE TABLE ks.t ({', '.join(columns)}, PRIMARY KEY ({key})){suffix}",
        partition,
        clustering,
    )


def names(dice: Random) -> tuple[list[str], list[str]]:
    forms = [
        "CREATE TABLE ks.t{n} (k int PRIMARY KEY, {name} int)",
        "CREATE TABLE ks.t{n} ({name} int PRIMARY KEY)",
        "CREATE TABLE ks.{name} (k int PRIMARY KEY)",
        "CREATE TYPE ks.{name} (a int)",
        "CREATE TYPE ks.u{n} ({name} int)",
        "CREATE INDEX {name} ON ks.t (v)",
        "ALTER TABLE ks.t ADD {name} int",
        "DROP TABLE IF EXISTS ks.{name}",
        "DROP KEYSPACE IF EXISTS {name}",
    ]
    return ["CREATE TABLE ks.t (k int PRIMARY KEY, v int)"], [
        dice.choice(forms).format(n=n, name=words.name(dice)) for n in range(STATEMENTS)
    ]


def types(dice: Random) -> tuple[list[str], list[str]]:
    forms = [
        *["CREATE TABLE ks.t{n} (k int PRIMARY KEY, v {type})"] * 3,
        "CREATE TABLE ks.t{n} (k {type} PRIMARY KEY, v int)",
        "CREATE TABLE ks.t{n} (k int, c {type}, PRIMARY KEY (k, c))",
        "CREATE TYPE ks.u{n} (a {type})",
    ]
    return [USER_TYPE, "CREATE TYPE ks.w (a list<int>, b duration)"], [
        dice.choice(forms).format(n=n, type=words.any_type(dice)) for n in range(STATEMENTS)
    ]


def table_options(dice: Random) -> tuple[list[str], list[str]]:
    forms = [*["CREATE TABLE ks.t{n} (k int PRIMARY KEY, v int) WITH"] * 2, "ALTER TABLE ks.t WITH"]
    return ["CREATE TABLE ks.t (k int PRIMARY KEY, v int)"], [
        f"{dice.choice(forms).format(n=n)} {words.options(dice)}" for n in range(STATEMENTS)
    ]


def keyed_table(dice: Random) -> str:
    columns = some(dice, ["a", "b", "c", "d", "e"], 5)
    pool = columns + (["z", columns[0]] if dice.random() < 0.15 else [])
    key = some(dice, pool, 3)
    kinds = [*["int", "text"] * 6, "counter", "list<int>", "frozen<set<int>>", "duration"]
    parts = [
        f"{name} {dice.choice(kinds)}{maybe(dice, 0.08, ' STATIC')}{maybe(dice, 0.03, ' PRIMARY KEY')}"
        for name in columns + ([columns[0]] if dice.random() < 0.04 else [])
    ]
    split = dice.choice([1, 1, 2])
    partition = f"({', '.join(key[:split])})" if split > 1 or dice.random() < 0.3 else key[0]
    if dice.random() < 0.95:
        parts.insert(
            dice.randint(0, len(parts)), f"PRIMARY KEY ({', '.join([partition, *key[split:]])})"
        )
    ordered = dice.choice([key[split:], key[split:][:1], key[split:][::-1], some(dice, pool, 2)])
    order = ", ".join(f"{name} {dice.choice(['ASC', 'DESC'])}" for name in ordered)
    properties = [maybe(dice, 0.4, order and f"CLUSTERING ORDER BY ({order})")]
    properties += [
        maybe(dice, 0.15, "COMPACT STORAGE"),
        maybe(dice, 0.1, "default_time_to_live = 1"),
    ]
    suffix = " AND ".join(filter(None, properties))
    table = f"{maybe(dice, 0.2, 'IF NOT EXISTS ')}ks.t{dice.randrange(60)}"
    return f"CREATE TABLE {table} ({', '.join(parts)}{maybe(dice, 0.1, ',')}){suffix and ' WITH '}{suffix}"


def keys(dice: Random) -> tuple[list[str], list[str]]:
    return [], [keyed_table(dice) for _ in range(STATEMENTS)]


def alter_table(dice: Random) -> str:
    def column() -> str:
        return dice.choice([*COLUMNS, "v", "w", "x", "y", "y"])

    def added() -> str:
        kind = dice.choice([words.column_type(dice)] * 4 + ["int", "counter", words.any_type(dice)])
        return f"{column()} {kind}{maybe(dice, 0.15, ' STATIC')}"

    new_type = dice.choice(["blob", "blob", "varint", "text", "uuid", words.column_type(dice)])
    return "ALTER TABLE ks.t " + dice.choice(
        [
            *[f"ADD {added()}", f"DROP {column()}"] * 3,
            f"ADD ({added()}, {added()})",
            f"DROP ({column()}, {column()})",
            f"DROP {column()} USING TIMESTAMP {dice.choice(['1', '1700000000000000'])}",
            f"RENAME {dice.choice(COLUMNS[:4])} TO {column()}",
            f"RENAME {column()} TO {column()} AND {column()} TO {column()}",
            *[f"ALTER {column()} TYPE {new_type}"] * 2,
            f"WITH {dice.choice(['gc_grace_seconds', 'default_time_to_live'])} = {dice.choice('01')}",
        ]
    )


def create_index(dice: Random, partition: list[str]) -> str:
    column = dice.choice([*COLUMNS, "v", "w", "w", "x", "x"])
    target = dice.choice(
        [column] * 5 + [f"{part}({column})" for part in ("keys", "values", "entries", "full")]
    )
    local = f"({', '.join(dice.choice([partition] * 4 + [some(dice, COLUMNS, 2)]))})"
    targets = dice.choice([*[target] * 12, *[f"{local}, {target}"] * 4, local, f"{target}, v", ""])
    name = dice.choice(["", "", "i ", "j ", "t_v_idx "])
    suffix = dice.choice([""] * 30 + [" USING 'a.B'", " WITH OPTIONS = {'a': 'b'}"])
    return f"CREATE INDEX {maybe(dice, 0.25, 'IF NOT EXISTS ')}{name}ON ks.t ({targets}){suffix}"


def relation(dice: Random, column: str) -> str:
    tests = [
        "= 1",
        "> 1",
        "= 'a'",
        "IN (1, 2)",
        "!= 1",
        "IS NULL",
        "= ?",
        "= null",
        "CONTAINS 1",
        "LIKE 'a'",
    ]
    return f"{column} {dice.choice(tests) if dice.random() < 0.08 else 'IS NOT NULL'}"


def create_view(dice: Random, base_key: list[str]) -> str:
    key = base_key + dice.choice([[], ["v"], ["v"], ["v"], ["w"], some(dice, COLUMNS, 2)])
    dice.shuffle(key)
    if len(key) > 1 and dice.random() < 0.06:
        key.pop()
    filtered = [column for column in key if dice.random() < 0.96]
    filtered += [dice.choice(COLUMNS)] if dice.random() < 0.12 else []
    where = " AND ".join(relation(dice, column) for column in filtered)
    odd = dice.choice(
        ["v AS a", "ttl(v)", "DISTINCT k", "v, v", "count(*)", ", ".join(some(dice, COLUMNS, 3))]
    )
    selected = dice.choice([*["*"] * 4, ", ".join(key), "v", "v, w", odd])
    split = dice.choice([1, 1, 2])
    order = ", ".join(
        f"{name} DESC" for name in dice.choice([key[split:] or key, some(dice, key, 2)])
    )
    properties = (
        [f"CLUSTERING ORDER BY ({order})"] * 3 + [words.view_option(dice)] * 2 + ["COMPACT STORAGE"]
    )
    return (
        f"CREATE MATERIALIZED VIEW {maybe(dice, 0.15, 'IF NOT EXISTS ')}ks.m{dice.randrange(6)} AS "
        f"SELECT {selected} FROM {dice.choice(['ks.t'] * 20 + ['t', 'ks.m0', 'other.t'])}{where and ' WHERE '}{where} "
        f"PRIMARY KEY ({', '.join(['(' + ', '.join(key[:split]) + ')', *key[split:]])})"
        f"{maybe(dice, 0.3, ' WITH ' + dice.choice(properties))}"
    )


def drop(dice: Random) -> str:
    kinds = {
        "TABLE": ["m0", "z"],
        "MATERIALIZED VIEW": ["m0", "m1", "t"],
        "INDEX": ["i", "j", "t_v_idx"],
    }
    kind = dice.choice(list(kinds))
    keyspace = dice.choice(["ks."] * 8 + ["other.", ""])
    return f"DROP {kind} {maybe(dice, 0.3, 'IF EXISTS ')}{keyspace}{dice.choice(kinds[kind])}"


def walk(alters: int, indexes: int, views: int) -> Callable[[Random], tuple[list[str], list[str]]]:
    """Statements about one table, in these proportions."""

    def case(dice: Random) -> tuple[list[str], list[str]]:
        table, partition, clustering = base_table(dice)
        makers = [
            lambda: alter_table(dice),
            lambda: create_index(dice, partition),
            lambda: create_view(dice, partition + clustering),
            lambda: drop(dice),
            lambda: f"ALTER MATERIALIZED VIEW ks.m{dice.randrange(3)} WITH {words.option(dice)}",
        ]
        chosen = dice.choices(makers, [alters, indexes, views, 1, views / 8], k=STATEMENTS)
        return [USER_TYPE, table], [make() for make in chosen]

    return case


def user_types(dice: Random) -> tuple[list[str], list[str]]:
    def statement() -> str:
        name, table = f"ks.{dice.choice('uuw')}", f"ks.t{dice.randrange(3)}"
        a, b, c, d = (dice.choice("abcd") for _ in range(4))
        kind = dice.choice(["blob", "varint", words.column_type(dice), words.any_type(dice)])
        used = dice.choice(["u", "w", "frozen<u>", "frozen<w>", "list<frozen<u>>", "tuple<w>"])
        return dice.choice(
            [
                f"CREATE TYPE {maybe(dice, 0.3, 'IF NOT EXISTS ')}{name} ({a} {kind}, {b} {used})",
                f"CREATE TYPE {name} ({a} {kind})",
                *[f"ALTER TYPE {name} ADD {a} {dice.choice([kind, kind, used])}"] * 2,
                f"ALTER TYPE {name} ALTER {a} TYPE {kind}",
                f"ALTER TYPE {name} RENAME {a} TO {b}{maybe(dice, 0.4, f' AND {c} TO {d}')}",
                f"DROP TYPE {maybe(dice, 0.3, 'IF EXISTS ')}{name}",
                f"CREATE TABLE {table} (k int PRIMARY KEY, v {used})",
                f"CREATE TABLE {table} (k {dice.choice([used, 'int'])}, c {used}, PRIMARY KEY (k, c))",
                f"DROP TABLE {table}",
            ]
        )

    return [USER_TYPE], [statement() for _ in range(STATEMENTS)]


def keyspaces(dice: Random) -> tuple[list[str], list[str]]:
    factors = ["1", "1", "2", "3", "'1'", "0"]
    strategies = {
        "SimpleStrategy": ["replication_factor"] * 9 + ["datacenter1"],
        "org.apache.cassandra.locator.SimpleStrategy": ["replication_factor"],
        "NetworkTopologyStrategy": ["replication_factor"] * 3 + ["datacenter1"] * 3 + ["elsewhere"],
    }

    def replication() -> str:
        strategy = dice.choice(list(strategies) + ["NetworkTopologyStrategy"])
        chosen = dice.choices(strategies[strategy], k=dice.choice([0, *[1] * 8, 2]))
        pairs = [f"'{key}': {words.value(dice, factors)}" for key in chosen]
        # ScyllaDB 6.0.4 takes a huge factor and runs out of memory.
        pairs = [pair.replace("2147483648", "5") for pair in pairs]
        odd = [
            "EverywhereStrategy",
            "LocalStrategy",
            "simplestrategy",
            "OldNetworkTopologyStrategy",
        ]
        strategy = dice.choice(odd) if dice.random() < 0.08 else strategy
        first = [f"'class': '{strategy}'"] if dice.random() < 0.96 else []
        return f"replication = {{{', '.join(first + pairs)}}}"

    def statement() -> str:
        name = dice.choice(["other"] * 6 + ["ks", "ks", "system", "system_schema"])
        tablets = words.map_of(dice, {"enabled": ["true", "false"], "initial": ["0", "1", "8"]}, [])
        given = [maybe(dice, 0.92, replication()), maybe(dice, 0.2, f"tablets = {tablets}")]
        given += [maybe(dice, 0.25, f"durable_writes = {words.value(dice, words.FLAGS)}")]
        properties = " AND ".join(filter(None, given)) or "comment = 'a'"
        return dice.choice(
            [
                *[f"CREATE KEYSPACE {maybe(dice, 0.2, 'IF NOT EXISTS ')}{name} WITH {properties}"]
                * 3,
                *[f"ALTER KEYSPACE {name} WITH {properties}"] * 2,
                f"DROP KEYSPACE {maybe(dice, 0.5, 'IF EXISTS ')}other",
            ]
        )

    return [], [statement() for _ in range(STATEMENTS)]


def typing_errors(dice: Random) -> tuple[list[str], list[str]]:
    """Statements in which one token is missing, repeated, moved, or preceded by a comment."""
    table, partition, clustering = base_table(dice)

    def statement() -> str:
        makers = [keyed_table, alter_table, drop, lambda dice: create_index(dice, partition)]
        makers.append(lambda dice: create_view(dice, partition + clustering))
        tokens = re.findall(r"'[^']*'|[\w.]+|!=|\S", dice.choice(makers)(dice))
        at = dice.randrange(len(tokens))
        here = tokens[at : at + 2]
        inserted = dice.choice(["/* a */", "/**/", "\t", ";", ",", "/*", "--", "//", "'", "(", "#"])
        tokens[at : at + 2] = dice.choice(
            [
                here[1:],
                [here[0], *here],
                here[::-1],
                [inserted, *here],
                [word.lower() for word in here],
            ]
        )
        return " ".join(tokens) + dice.choice(["", "", ";", " ;;", " /* a */", "; -- a"])

    return [USER_TYPE, table], [statement() for _ in range(STATEMENTS)]


FAMILIES = {
    "names": names,
    "types": types,
    "options": table_options,
    "keys": keys,
    "alter": walk(alters=16, indexes=1, views=1),
    "indexes": walk(alters=3, indexes=12, views=0),
    "views": walk(alters=3, indexes=0, views=12),
    "user types": user_types,
    "keyspaces": keyspaces,
    "typing errors": typing_errors,
}


def generate(seed: int) -> Case:
    """The case of this seed. Consecutive seeds go through all families."""
    family = list(FAMILIES)[seed % len(FAMILIES)]
    return Case(family, *FAMILIES[family](Random(seed)))
