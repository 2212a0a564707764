//! The text of a schema, which `GetSchema` sends and the operator keeps as a copy.
//!
//! Each row and each deletion has one line. The lines are sorted, so equal schemas have equal texts.
//! A large schema has 30 MB of them, so they are made while they are sent.

use group0_api::v1::SchemaRows;
use group0_core::{
    ids::Micros,
    schema::{Cells, RowKey, Rows},
    value::Value,
};
use std::{fmt::Write as _, iter};

/// The maximum size of the lines in one message, in bytes. A longer line gets a message of its own.
/// gRPC clients accept 4 MiB by default.
const MESSAGE_BYTES: usize = 256 << 10;

/// The part of a line after its key.
enum Rest<'a> {
    Deletion(Micros),
    Cells(&'a Cells),
}

/// The lines of the rows, packed into as few messages as possible.
pub fn messages(rows: &Rows) -> impl Iterator<Item = SchemaRows> {
    pack(lines(rows))
}

fn lines(rows: &Rows) -> impl Iterator<Item = String> {
    let deletions = rows.deletions.iter().map(|(key, at)| (key_text(key), Rest::Deletion(*at)));
    let cells = rows.cells.iter().map(|(key, cells)| (key_text(key), Rest::Cells(cells)));
    let mut all: Vec<_> = deletions.chain(cells).collect();
    // The sort is stable, so the deletion of a key stays before its cells, as in the sorted text.
    all.sort_by(|(one, _), (other, _)| one.cmp(other));
    all.into_iter().map(|(key, rest)| match rest {
        Rest::Deletion(at) => format!("{key} deleted@{}", at.0),
        Rest::Cells(cells) => row_text(&key, cells),
    })
}

fn pack(lines: impl Iterator<Item = String>) -> impl Iterator<Item = SchemaRows> {
    let mut lines = lines.peekable();
    iter::from_fn(move || {
        let first = lines.next()?;
        let (mut bytes, mut rows) = (first.len(), vec![first]);
        while let Some(line) = lines.next_if(|line| bytes + line.len() <= MESSAGE_BYTES) {
            bytes += line.len();
            rows.push(line);
        }
        Some(SchemaRows { rows })
    })
}

fn key_text(key: &RowKey) -> String {
    let mut text = String::with_capacity(64);
    let _ = write!(text, "{:?}[", key.table);
    for (index, part) in key.parts.iter().enumerate() {
        text.push_str(if index == 0 { "" } else { ", " });
        push_quoted(&mut text, part);
    }
    text + "]"
}

fn row_text(key: &str, cells: &Cells) -> String {
    let mut text = String::with_capacity(key.len() + 3 * cells.bytes().len());
    text.extend([key, " {"]);
    // Most cells of a row have the same timestamp.
    let mut stamp = (None, String::new());
    for (index, (column, cell)) in cells.iter().enumerate() {
        text.extend([if index == 0 { "" } else { ", " }, column]);
        match &cell.value {
            Some(Value::Text(value)) => {
                text.push_str("=Text(");
                push_quoted(&mut text, value);
                text.push(')');
            }
            Some(value) => drop(write!(text, "={value:?}")),
            None => text.push_str(" deleted"),
        }
        if stamp.0 != Some(cell.at) {
            stamp = (Some(cell.at), format!("@{}", cell.at.0));
        }
        text.push_str(&stamp.1);
    }
    text + "}"
}

/// Appends what `{:?}` prints, but several times faster if nothing needs an escape.
fn push_quoted(text: &mut String, value: &str) {
    if value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_<>., ".contains(&byte)) {
        text.extend(["\"", value, "\""]);
    } else {
        let _ = write!(text, "{value:?}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use group0_core::schema::{Cell, SchemaTable};

    #[test]
    fn a_message_has_as_many_lines_as_fit() {
        let half = MESSAGE_BYTES / 2;
        let lines = [1 << 10, half, half, 6 * half, 1, 2 * half, 5].map(|bytes| "x".repeat(bytes));
        let messages: Vec<_> = pack(lines.iter().cloned()).collect();
        assert_eq!(messages.iter().map(|it| it.rows.len()).collect::<Vec<_>>(), [2, 1, 1, 1, 1, 1]);
        assert_eq!(messages.into_iter().flat_map(|it| it.rows).collect::<Vec<_>>(), lines);
        assert_eq!(pack(iter::empty()).count(), 0);
    }

    #[test]
    fn a_schema_is_one_line_a_row_in_the_order_of_the_text() {
        let key = RowKey::new(SchemaTable::Tables, ["ks", "t"]);
        let cell = |at, value| Cell { at: Micros(at), value };
        let mut rows = Rows::default();
        rows.put(&key, "a", cell(1, Some(Value::Int(5))));
        rows.put(&key, "b", cell(2, None));
        rows.put(&key, "c", cell(2, Some(Value::text("a b"))));
        rows.put(&RowKey::new(SchemaTable::Views, ["k\"s"]), "d", cell(3, Some(Value::text("\n"))));
        rows.deletions.insert(key, Micros(0));
        rows.deletions.insert(RowKey::new(SchemaTable::Tables, ["ks"]), Micros(-1));
        let expected = [
            r#"Tables["ks", "t"] deleted@0"#,
            r#"Tables["ks", "t"] {a=Int(5)@1, b deleted@2, c=Text("a b")@2}"#,
            r#"Tables["ks"] deleted@-1"#,
            r#"Views["k\"s"] {d=Text("\n")@3}"#,
        ];
        assert!(expected.is_sorted());
        assert_eq!(lines(&rows).collect::<Vec<_>>(), expected);
    }
}
