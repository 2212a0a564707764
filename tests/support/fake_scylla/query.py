"""Evaluates a SELECT on one table, without paging or prepared statements.

    SELECT [DISTINCT] columns FROM keyspace.table [WHERE column = value AND column IN (...)] [LIMIT n] [ALLOW FILTERING]

A condition may name any column, which the real server would refuse.
"""
from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from support.fake_scylla import cql

Row = dict[str, Any]
# As in a recording: it has "columns" and "rows", or else "code" and "error".
Table = dict[str, Any]

SELECT = re.compile(r"""\s*select\s+(?P<distinct>distinct\s+)?(?P<columns>.+?)\s+from\s+(?P<table>[\w."]+)
                        (?:\s+where\s+(?P<where>.+?))?(?:\s+limit\s+(?P<limit>\d+))?
                        (?:\s+allow\s+filtering)?(?:\s+bypass\s+cache)?(?:\s+using\s+timeout\s+\w+)?\s*;?\s*""",
                    re.I | re.S | re.X)
CONDITION = re.compile(r"""\s*([\w"]+)\s*(?:=\s*('[^']*'|[\w.-]+)|in\s*\(([^)]*)\))\s*""", re.I)


def is_select(statement: str) -> bool:
    return statement.lstrip().lower().startswith("select")


def rows_of(table: Table) -> list[Row]:
    names = [name for name, _ in table["columns"]]
    return [dict(zip(names, row, strict=True)) for row in table["rows"]]


def with_rows(table: Table, rows: list[Row]) -> Table:
    """Replaces the rows. A column that a new row lacks keeps its value from the first former row."""
    template = rows_of(table)[0]
    return table | {"rows": [[row.get(name, value) for name, value in template.items()] for row in rows]}


def select(statement: str, find_table: Callable[[str], Table | None]) -> cql.Answer | None:
    """Returns None if `find_table` does, which means that the node gives no answer."""
    parts = SELECT.fullmatch(statement)
    conditions = parse_conditions(parts["where"]) if parts else None
    if parts is None or conditions is None:
        return cql.unsupported(cql.SYNTAX_ERROR, statement)

    name = identifier(parts["table"])
    table = find_table(name)
    if table is None:
        return None
    if "error" in table:
        return cql.error(table["code"], table["error"])

    types = dict(table["columns"])
    columns = list(types) if parts["columns"] == "*" else [identifier(column) for column in parts["columns"].split(",")]
    for column in [*columns, *(column for column, _ in conditions)]:
        if column not in types:
            return cql.error(cql.INVALID, f"Unrecognized name {column}")

    if parts["limit"] and not conditions and not parts["distinct"]:
        table = table | {"rows": table["rows"][:int(parts["limit"])]}

    rows = rows_of(table)
    for column, values in conditions:
        rows = [row for row in rows if literal(row[column]) in values]

    encoded = [b"".join(cql.cell(types[column], row[column]) for column in columns) for row in rows]
    if parts["distinct"]:
        encoded = list(dict.fromkeys(encoded))
    if parts["limit"]:
        encoded = encoded[:int(parts["limit"])]
    return cql.result(name, columns, types, encoded)


def parse_conditions(where: str | None) -> list[tuple[str, list[str]]] | None:
    """Returns each column with its permitted values, or None for a condition of another form."""
    conditions = []
    for term in re.split(r"(?i)\s+and\s+", where) if where else []:
        condition = CONDITION.fullmatch(term)
        if not condition:
            return None

        values = re.findall(r"'[^']*'|[\w.-]+", condition[2] or condition[3])
        conditions.append((identifier(condition[1]), [value.strip("'") for value in values]))
    return conditions


def identifier(text: str) -> str:
    return text.strip().replace('"', "") if '"' in text else text.strip().lower()


def literal(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)
