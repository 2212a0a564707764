"""The names, types and options from which statements are generated: valid, borderline and wrong."""

from random import Random

KEYWORDS = """add aggregate aggregates all allow alter and apply as asc ascii attach attached authorize
batch begin bigint bitstring blob boolean by bypass byte cache called cast cluster clustering
columnfamilies columnfamily compact complex contains count counter create custom date decimal default
delete desc describe detach distinct double drop duration effective empty entries enum execute exists
false filtering finalfunc float for from frozen full function functions grant group if in index inet
infinity initcond input insert int internals interval into is json key keys keyspace keyspaces language
level levels like limit list login macaddr map materialized mbean mbeans modify mutation_fragments nan
nologin norecursive nosuperuser not null of on only options or order partition password per permission
permissions primary prune reducefunc rename replace returns revoke role roles schema select service
service_level set sfunc smallint static storage stype superuser table tables text time timeout
timestamp timeuuid tinyint to token trigger true truncate ttl tuple type types unlogged unset update
use user users using uuid values varchar varint vector view where with writetime""".split()

ODD_NAMES = [
    *('"A"', '"a b"', '"a-b"', '"a.b"', '"a""b"', '"1"', '""', '"é"', '"a\'b"', '"a;b"', '" "'),
    *("_a", "a_", "a1", "1a", "MiXed", "é", "a$", "'a'", "?", "p1d", "pt1h", "p", "e1", "x0"),
    *("n" * length for length in (47, 48, 49, 200)),
]

NATIVE = """ascii bigint blob boolean date decimal double float inet int smallint text time timestamp
timeuuid tinyint uuid varchar varint""".split()

MARSHAL = "org.apache.cassandra.db.marshal."
ODD_TYPES = [
    *("duration", "counter", "empty", "string", "INT", '"int"', "list", "map<int>", "tuple<>"),
    *("list<int, int>", "ks.u", "other.u", "system.u", "frozen<int>", "'nonsense'"),
    *(f"'{MARSHAL}UTF8Type'", "'Int32Type'", f"'{MARSHAL}DateType'", "'ListType(Int32Type)'"),
]


def name(dice: Random) -> str:
    if dice.random() < 0.3:
        return dice.choice(ODD_NAMES)
    word = dice.choice(KEYWORDS)
    return dice.choice([word, word, word, word.upper(), f'"{word}"'])


def any_type(dice: Random, depth: int = 0) -> str:
    """A type that is often invalid. It may use the user types `u` and `w`."""
    roll = dice.random()
    if depth > 2 or roll < 0.3 + 0.2 * depth:
        return dice.choice(dice.choices([NATIVE, ["u", "w"], ODD_TYPES], [12, 4, 3])[0])
    outer = dice.choice(["list", "set", "map", "tuple", "frozen", "frozen"])
    count = {"map": 2, "tuple": dice.randint(1, 3)}.get(outer, 1)
    return f"{outer}<{', '.join(any_type(dice, depth + 1) for _ in range(count))}>"


def column_type(dice: Random) -> str:
    """A type that a regular column can have."""
    a, b = dice.choice(NATIVE), dice.choice(NATIVE)
    collection = dice.choice([f"list<{a}>", f"set<{a}>", f"map<{a}, {b}>"])
    others = [f"frozen<{collection}>", f"tuple<{a}, {b}>", "frozen<u>", "u", "duration"]
    return dice.choice([a, a, a, "int", "text", collection, collection, dice.choice(others)])


INTEGERS = ["0", "1", "10", "128", "2048", "86400", "630720001", "2147483647", "'60'"]
CHANCES = ["0", "0.0", "0.01", "0.5", "1", "1.0", "'0.1'", "1e-3", "0.00001"]
FLAGS = ["true", "false", "'true'", "'false'", "'TRUE'", "1", "0"]
WRONG = [
    "-1",
    "2",
    "1.5",
    "2147483648",
    "'dog'",
    "''",
    "true",
    "null",
    "{}",
    "{'a': 'b'}",
    "[1]",
    "dog",
]

# Without `unchecked_tombstone_compaction`: ScyllaDB 6.0.4 takes a wrong value, and its group 0 stops.
SIZE_TIERED = {
    "min_threshold": ["2", "4", "1", "40"],
    "max_threshold": ["32", "2", "0"],
    "bucket_low": ["0.5", "0.9", "1"],
    "bucket_high": ["1.5", "2", "1"],
    "min_sstable_size": ["0", "50"],
    "cold_reads_to_omit": ["0.05"],
    "enabled": FLAGS,
    "tombstone_threshold": CHANCES,
    "tombstone_compaction_interval": ["0", "86400"],
}
STRATEGIES = {
    "SizeTieredCompactionStrategy": SIZE_TIERED,
    "org.apache.cassandra.db.compaction.SizeTieredCompactionStrategy": SIZE_TIERED,
    "LeveledCompactionStrategy": {**SIZE_TIERED, "sstable_size_in_mb": ["160", "1", "0"]},
    "TimeWindowCompactionStrategy": {
        "compaction_window_unit": ["'DAYS'", "'HOURS'", "'MINUTES'", "'days'", "'WEEKS'"],
        "compaction_window_size": ["1", "30", "0"],
        "timestamp_resolution": ["'MICROSECONDS'", "'MILLISECONDS'", "'SECONDS'"],
        "expired_sstable_check_frequency_seconds": ["600", "0"],
        "min_threshold": ["4"],
    },
    "NullCompactionStrategy": {"enabled": FLAGS},
    "SizeTiered": SIZE_TIERED,
}
COMPRESSORS = [
    *("'LZ4Compressor'", "'SnappyCompressor'", "'DeflateCompressor'", "'ZstdCompressor'", "''"),
    *("'org.apache.cassandra.io.compress.LZ4Compressor'", "'LZ4Compresor'", "'lz4compressor'"),
]
MAPS = {
    "compression": {
        "sstable_compression": COMPRESSORS,
        "chunk_length_in_kb": ["4", "64", "128", "256", "100", "0"],
        "chunk_length_kb": ["4"],
        "crc_check_chance": CHANCES,
        "compression_level": ["3", "22", "23"],
    },
    "caching": {
        "keys": ["'ALL'", "'NONE'", "'all'"],
        "rows_per_partition": ["'ALL'", "'NONE'", "10", "'10'"],
        "enabled": FLAGS,
    },
    "tombstone_gc": {
        "mode": ["'timeout'", "'disabled'", "'immediate'", "'repair'", "'TIMEOUT'"],
        "propagation_delay_in_seconds": ["0", "3600"],
    },
    "per_partition_rate_limit": {
        "max_reads_per_second": INTEGERS,
        "max_writes_per_second": ["100"],
    },
    "cdc": {"enabled": ["false", "'false'"], "preimage": ["true", "'full'"], "ttl": ["0", "60"]},
}
SCALARS = {
    "comment": ["'a'", "''", "'it''s'", "$$a'b$$", "'é ☃'", "'a -- b /* c'", "1", "'a;\\n'"],
    "bloom_filter_fp_chance": CHANCES,
    "crc_check_chance": CHANCES,
    "read_repair_chance": CHANCES,
    "dclocal_read_repair_chance": CHANCES,
    "default_time_to_live": INTEGERS,
    "gc_grace_seconds": INTEGERS,
    "min_index_interval": INTEGERS,
    "max_index_interval": INTEGERS,
    "memtable_flush_period_in_ms": INTEGERS,
    "paxos_grace_seconds": INTEGERS,
    "synchronous_updates": FLAGS,
    "speculative_retry": [
        *(
            "'NONE'",
            "'ALWAYS'",
            "'99PERCENTILE'",
            "'99.9percentile'",
            "'10ms'",
            "'0.5MS'",
            "'none'",
        ),
        *("'101PERCENTILE'", "'-1ms'", "'ms'", "'10'"),
    ],
    "index_interval": ["128"],
    "gc_grace": ["10"],
}


def value(dice: Random, usual: list[str]) -> str:
    return dice.choice(WRONG if dice.random() < 0.15 else usual)


def map_of(dice: Random, known: dict[str, list[str]], first: list[str]) -> str:
    keys = dice.sample(list(known), min(len(known), dice.choice([0, 1, 1, 2])))
    pairs = first + [f"'{key}': {value(dice, known[key])}" for key in keys]
    if dice.random() < 0.05:
        pairs.append("'colour': 'red'")
    return "{" + ", ".join(pairs) + "}"


def option(dice: Random) -> str:
    """One option of a table or view."""
    roll = dice.random()
    if roll < 0.45:
        key = dice.choice(list(SCALARS))
        return f"{key} = {value(dice, SCALARS[key])}"
    if roll < 0.48:
        return f"{dice.choice([*MAPS, 'compaction'])} = {dice.choice(WRONG)}"
    if roll < 0.7:
        strategy = dice.choice(list(STRATEGIES))
        first = [f"'class': '{strategy}'"] if dice.random() < 0.95 else []
        return f"compaction = {map_of(dice, STRATEGIES[strategy], first)}"
    key = dice.choice([*MAPS, "compression"])
    is_named = key == "compression" and dice.random() < 0.7
    first = [f"'sstable_compression': {dice.choice(COMPRESSORS)}"] if is_named else []
    return f"{key} = {map_of(dice, MAPS[key], first)}"


def view_option(dice: Random) -> str:
    """ScyllaDB 6.0.4 takes any `compaction` for a new view, and a wrong one stops its group 0."""
    chosen = option(dice)
    return "comment = 'a view'" if chosen.startswith("compaction") else chosen


def options(dice: Random) -> str:
    return " AND ".join(option(dice) for _ in range(dice.choice([1, 1, 1, 2])))
