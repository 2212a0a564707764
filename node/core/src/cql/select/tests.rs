//! Tests the results of `SELECT`, its pages and its errors.

#![allow(clippy::unwrap_used)]
use super::*;
use crate::{
    cql::{ast::Statement, parse::parse},
    ids::Micros,
};
use expect_test::{Expect, expect};
use std::fmt::Write;

fn table() -> TableData {
    let column = |name: &str, kind, role| (name.to_owned(), kind, role);
    let row = |a: &str, b: i32, c: Option<&str>| {
        vec![Some(Value::text(a)), Some(Value::Int(b)), c.map(|c| Value::text_set([c, "all"]))]
    };
    TableData {
        keyspace: "ks".to_owned(),
        table: "t".to_owned(),
        columns: vec![
            column("a", CqlType::Text, ColumnRole::PartitionKey),
            column("b", CqlType::Int, ColumnRole::Clustering { descending: false }),
            column("Tags", CqlType::Set(CqlType::Text.into()), ColumnRole::Regular),
        ],
        user_types: UserTypes::new(),
        rows: vec![row("x", 1, Some("red")), row("x", 2, None), row("y", 1, Some("blue"))],
    }
}

fn check(texts: &[&str], expected: &Expect) {
    let mut transcript = String::new();
    for text in texts {
        let Statement::Select(statement) = parse(text).unwrap() else { unreachable!() };
        writeln!(transcript, "{text}").unwrap();
        match select(&table(), &statement, Moment::new(Micros(0), 0)) {
            Err(error) => writeln!(transcript, "    {error:?}").unwrap(),
            Ok(set) => {
                let columns: Vec<_> =
                    set.columns.iter().map(|(name, kind)| format!("{name} {kind}")).collect();
                writeln!(transcript, "    {}", columns.join(", ")).unwrap();
                for row in set.rows {
                    let cells: Vec<_> = row
                        .into_iter()
                        .map(|cell| cell.map_or("null".to_owned(), |v| format!("{v:?}")))
                        .collect();
                    writeln!(transcript, "    {}", cells.join(", ")).unwrap();
                }
            }
        }
    }
    expected.assert_eq(&transcript);
}

#[test]
fn a_paging_state_of_another_format_is_invalid() {
    assert_eq!(Position::decode(&2_u64.to_be_bytes()), None);
    assert_eq!(Position::decode(b"nonsense of somebody"), None);
}

#[test]
fn selects() {
    check(
        &[
            "SELECT * FROM ks.t WHERE a = 'x' AND b >= 2",
            "SELECT b AS n, a FROM t WHERE a IN ('y', 'x') ORDER BY b DESC LIMIT 2",
            "SELECT count(*) FROM t WHERE a = 'x'",
            "SELECT count(\"Tags\") AS c, a FROM t",
            "SELECT DISTINCT a FROM t",
            "SELECT a FROM t WHERE (a, b) IN (('x', 2), ('y', 1))",
            "SELECT a FROM t WHERE \"Tags\" CONTAINS 'blue'",
        ],
        &expect![[r#"
            SELECT * FROM ks.t WHERE a = 'x' AND b >= 2
                a text, b int, Tags set<text>
                Text("x"), Int(2), null
            SELECT b AS n, a FROM t WHERE a IN ('y', 'x') ORDER BY b DESC LIMIT 2
                n int, a text
                Int(2), Text("x")
                Int(1), Text("x")
            SELECT count(*) FROM t WHERE a = 'x'
                count bigint
                Bigint(2)
            SELECT count("Tags") AS c, a FROM t
                c bigint, a text
                Bigint(2), Text("x")
            SELECT DISTINCT a FROM t
                a text
                Text("x")
                Text("y")
            SELECT a FROM t WHERE (a, b) IN (('x', 2), ('y', 1))
                a text
                Text("x")
                Text("y")
            SELECT a FROM t WHERE "Tags" CONTAINS 'blue'
                a text
                Text("y")
        "#]],
    );
}

/// Returns the rows of all pages, with two rows to a page. Between two pages, `change` changes
/// the table.
fn pages(text: &str, change: impl Fn(&mut TableData)) -> Vec<Row> {
    let Statement::Select(mut statement) = parse(text).unwrap() else { unreachable!() };
    let (mut table, mut rows) = (table(), Vec::new());
    statement.page.size = Some(2);
    loop {
        let page = select(&table, &statement, Moment::new(Micros(0), 0)).unwrap();
        assert!(page.rows.len() <= 2);
        rows.extend(page.rows);
        let Some(next) = page.next else { return rows };
        statement.page.start = Position::decode(&next.encode()).unwrap();
        change(&mut table);
    }
}

#[test]
fn pages_go_on_after_the_last_row_whatever_has_changed_before_it() {
    let all = |text| pages(text, |_| ());
    let row = |a: &str, b| vec![Some(Value::text(a)), Some(Value::Int(b))];
    let expected = [row("x", 1), row("x", 2), row("y", 1)];
    let ascending = "SELECT a, b FROM t";
    assert_eq!(all(ascending), expected);
    assert_eq!(pages(ascending, |table| drop(table.rows.remove(0))), expected);
    assert_eq!(pages(ascending, |table| drop(table.rows.remove(1))), expected);
    let with_more = |table: &mut TableData| {
        let new = vec![Some(Value::text("a")), Some(Value::Int(1)), None];
        table.rows.insert(0, new);
    };
    assert_eq!(pages(ascending, with_more), expected);
    let descending = "SELECT a, b FROM t ORDER BY b DESC";
    assert_eq!(pages(descending, with_more), [row("x", 2), row("x", 1), row("y", 1)]);
    assert_eq!(all("SELECT a, b FROM t LIMIT 3"), expected);
    assert_eq!(pages("SELECT a, b FROM t LIMIT 2", with_more), expected[..2]);
    assert_eq!(
        all("SELECT DISTINCT a FROM t"),
        [row("x", 1)[..1].to_vec(), row("y", 1)[..1].to_vec()]
    );
}

/// A table of this many rows, each with a text of 1 MiB.
fn long(rows: i32) -> TableData {
    let text = Some(Value::Text("x".repeat(1 << 20)));
    let row = |number| vec![Some(Value::text("a")), Some(Value::Int(number)), text.clone()];
    let mut table = table();
    table.columns[2].1 = CqlType::Text;
    TableData { rows: (0..rows).map(row).collect(), ..table }
}

fn answer(table: &TableData, text: &str, page: Option<usize>) -> Result<ResultSet, CqlError> {
    let Statement::Select(mut statement) = parse(text).unwrap() else { unreachable!() };
    statement.page.size = page;
    select(table, &statement, Moment::new(Micros(0), 0))
}

#[test]
fn a_result_has_a_limit_in_columns_and_in_bytes() {
    let table = long(10);
    let columns = |count, of: &str| format!("SELECT {} FROM t", vec![of; count].join(", "));
    for (text, expected) in [
        (columns(COLUMNS_MAX + 1, "b"), "at most 1500 are allowed"),
        (columns(10, "\"Tags\""), "more than 96 MiB"),
        (columns(100, "\"Tags\"") + " LIMIT 1", "more than 96 MiB"),
        (columns(100, "\"Tags\"").replace("SELECT", "SELECT count(*),"), "more than 96 MiB"),
    ] {
        let why = answer(&table, &text, None).unwrap_err().to_string();
        assert!(why.contains(expected), "{why}");
    }
    assert_eq!(answer(&table, &columns(COLUMNS_MAX, "b"), None).unwrap().rows.len(), 10);
    assert_eq!(answer(&table, &columns(9, "\"Tags\""), None).unwrap().rows.len(), 10);
}

#[test]
fn a_page_of_long_rows_ends_early_and_the_next_one_continues() {
    let table = long(10);
    let Statement::Select(mut statement) = parse("SELECT * FROM t").unwrap() else {
        unreachable!()
    };
    statement.page.size = Some(100);
    let (mut sizes, mut numbers) = (Vec::new(), Vec::new());
    loop {
        let page = select(&table, &statement, Moment::new(Micros(0), 0)).unwrap();
        sizes.push(page.rows.len());
        numbers.extend(page.rows.into_iter().map(|row| row[1].clone()));
        let Some(next) = page.next else { break };
        statement.page.start = next;
    }
    assert_eq!(sizes, [3, 3, 3, 1]);
    assert_eq!(numbers, (0..10).map(|number| Some(Value::Int(number))).collect::<Vec<_>>());
}

#[test]
fn refusals() {
    check(
        &[
            "SELECT c FROM t",
            "SELECT a FROM t WHERE nope = 1",
            "SELECT a FROM t WHERE b = 'x'",
            "SELECT a FROM t WHERE b = null",
            "SELECT a FROM t ORDER BY a",
            "SELECT median(b) FROM t",
            "SELECT DISTINCT b FROM t",
            "SELECT a FROM t LIMIT -1",
            "SELECT a FROM t LIMIT 0",
            "SELECT JSON a FROM t",
            "SELECT a FROM t WHERE token(b) > 1",
        ],
        &expect![[r#"
            SELECT c FROM t
                Invalid("Undefined column name c in table ks.t")
            SELECT a FROM t WHERE nope = 1
                Invalid("Undefined column name nope in table ks.t")
            SELECT a FROM t WHERE b = 'x'
                Invalid("Invalid STRING constant (x) for \"b\" of type int")
            SELECT a FROM t WHERE b = null
                Invalid("Invalid null value in condition for column b")
            SELECT a FROM t ORDER BY a
                Invalid("Order by is currently only supported on the clustered columns of the PRIMARY KEY, got a")
            SELECT median(b) FROM t
                Invalid("Unknown function 'median(int)': check its name and its arguments")
            SELECT DISTINCT b FROM t
                Invalid("SELECT DISTINCT queries must only request partition key columns and/or static columns (not b)")
            SELECT a FROM t LIMIT -1
                Invalid("LIMIT must be strictly positive")
            SELECT a FROM t LIMIT 0
                Invalid("LIMIT must be strictly positive")
            SELECT JSON a FROM t
                Invalid("SELECT JSON is not supported for system tables")
            SELECT a FROM t WHERE token(b) > 1
                Invalid("The token() function must contain all partition key components")
        "#]],
    );
}

#[test]
fn limits_of_partitions_and_aggregates() {
    check(
        &[
            "SELECT a, b FROM t PER PARTITION LIMIT 1",
            "SELECT min(a), system.max(b) FROM t",
            "SELECT a FROM t GROUP BY a",
        ],
        &expect![[r#"
            SELECT a, b FROM t PER PARTITION LIMIT 1
                a text, b int
                Text("x"), Int(1)
                Text("y"), Int(1)
            SELECT min(a), system.max(b) FROM t
                system.min(a) text, system.max(b) int
                Text("x"), Int(2)
            SELECT a FROM t GROUP BY a
                Invalid("GROUP BY is not supported for system tables")
        "#]],
    );
}

#[test]
fn an_empty_table_answers_with_the_types_of_the_result() {
    let mut empty = TableData { rows: Vec::new(), ..table() };
    empty.columns.push(("p".into(), "frozen<place>".parse().unwrap(), ColumnRole::Regular));
    empty.user_types.insert("place".into(), vec![("zip".into(), CqlType::Int)]);
    for (text, expected, rows) in [
        ("SELECT WRITETIME(p), TTL(p) FROM t", "writetime(p) bigint, ttl(p) int", 0),
        ("SELECT JSON * FROM t", "[json] text", 0),
        ("SELECT p.zip, intAsBlob(b) FROM t", "p.zip int, system.intasblob(b) blob", 0),
        ("SELECT sum(b) FROM t", "system.sum(b) int", 1),
        ("SELECT sum(b) FROM t GROUP BY a", "system.sum(b) int", 0),
    ] {
        let Statement::Select(statement) = parse(text).unwrap() else { unreachable!() };
        let set = select(&empty, &statement, Moment::new(Micros(0), 0)).unwrap();
        let columns: Vec<_> =
            set.columns.iter().map(|(name, kind)| format!("{name} {kind}")).collect();
        assert_eq!((columns.join(", ").as_str(), set.rows.len()), (expected, rows), "{text}");
    }
}
