//! The rows of `system.group0_history`. Only the rows that the requested page needs are decompressed.

use super::schema_rows::{fixed, last_key, rows_needed};
use crate::{
    cql::{ast::Select, select::Row},
    group0::{History, HistoryRow},
    ids::TimeUuid,
    value::Value,
};

/// The key of the only partition.
const PARTITION: &str = "history";

/// The rows for the requested page, in the order of the table's key. The caller must still check all
/// conditions of the `SELECT`.
pub(super) fn of(history: &History, select: &Select) -> Vec<Row> {
    let (below, most) = range(select);
    let row = |HistoryRow { state, description }| {
        [Value::text(PARTITION), Value::Uuid(state.0), Value::Text(description)].map(Some).into()
    };
    history.page(below, most).into_iter().map(row).collect()
}

/// An upper bound for the encoded size of these rows, in bytes.
pub(super) fn size(history: &History, select: &Select) -> usize {
    history.page_bytes(range(select).1)
}

/// The last state id of the page before, and the number of rows that the page needs.
fn range(select: &Select) -> (Option<TimeUuid>, usize) {
    let below = match last_key(select).map(Vec::as_slice) {
        Some([_, Some(Value::Uuid(state))]) => Some(TimeUuid(*state)),
        _ => None,
    };
    let met = usize::from(fixed(select, "key").is_some());
    (below, rows_needed(select, met, below.is_some()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        cql::{
            ast::Statement,
            function::Moment,
            parse::parse,
            reply::{ClientReply, ResultSet},
            select::select_owned,
        },
        ids::Micros,
        schema::Schema,
        store::Persist,
        system::{SchemaQuery, SchemaRead, find_table, table_data},
    };

    fn append(history: &mut History, micros: i64) {
        let row =
            HistoryRow { state: TimeUuid::new(Micros(micros), 0), description: micros.to_string() };
        history.append(&mut Persist::default(), row);
    }

    fn statement(text: &str) -> Select {
        let Ok(Statement::Select(select)) = parse(text) else { panic!("{text}") };
        select
    }

    fn ask(history: &History, select: &Select) -> ResultSet {
        let (select, moment) = (Box::new(select.clone()), Moment::new(Micros(0), 0));
        let query = SchemaQuery::History { select, moment, history: history.clone() };
        match (SchemaRead { schema: Schema::default(), keyspace: None, query }).run() {
            ClientReply::Rows(set) => set,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn pages_give_the_answer_of_the_whole_table() {
        let mut history = History::default();
        (0..700).for_each(|number| append(&mut history, number * 13 % 700));
        let table = find_table(&Schema::default(), "system", "group0_history").unwrap();
        let all = of(&history, &statement("SELECT * FROM system.group0_history"));
        assert_eq!(all.len(), 700);
        let middle = TimeUuid::new(Micros(300), 0).0;
        for (items, rest) in [
            ("*", ""),
            ("description", "WHERE key = 'history' LIMIT 100"),
            ("*", "WHERE key = 'other'"),
            ("*", "WHERE key = 'history' ORDER BY state_id ASC LIMIT 130"),
            ("*", &format!("WHERE key = 'history' AND state_id < {middle}")),
            ("count(*)", ""),
            ("min(state_id)", ""),
            ("DISTINCT key", ""),
        ] {
            let mut select =
                statement(&format!("SELECT {items} FROM system.group0_history {rest}"));
            let whole = table_data(table.clone(), all.clone());
            let expected = select_owned(whole, &select, Moment::new(Micros(0), 0)).unwrap().rows;
            select.page.size = Some(64);
            let mut rows = Vec::new();
            loop {
                let page = ask(&history, &select);
                rows.extend(page.rows);
                let Some(next) = page.next else { break };
                select.page.start = next;
            }
            assert_eq!(rows, expected, "{items} {rest}");
        }
    }

    #[test]
    fn a_page_needs_only_its_own_rows_and_ignores_later_changes() {
        let mut history = History::default();
        (0..600).for_each(|micros| append(&mut history, micros));
        let mut select = statement("SELECT description FROM system.group0_history");
        select.page.size = Some(2);
        select.page.start = ask(&history, &select).next.unwrap();
        (600..900).for_each(|micros| append(&mut history, micros));
        assert_eq!(of(&history, &select).len(), 3);
        assert_eq!(ask(&history, &select).rows, ["597", "596"].map(|it| [Some(Value::text(it))]));
    }
}
