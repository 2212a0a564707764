//! The rows of `system_schema`, which describe the keyspaces of users and of the system.

use super::catalog::{find_table, system_schema};
use crate::{
    cql::{
        ast::{Operator, Select, SelectExpression, Term},
        paging::Page,
        select,
    },
    schema::{Cells, RowKey, Schema, SchemaTable, Table},
    value::Value,
};

type Row = Vec<Option<Value>>;

/// The range of rows in a `system_schema` table that one page of a query result needs. The other
/// rows are not built, so that the cost of a page does not depend on the size of the schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    /// The first values of the primary key. Empty for all rows.
    pub below: Vec<String>,
    /// The primary key of the row before the first one.
    pub after: Option<Vec<String>>,
    /// The maximum number of rows.
    pub most: usize,
}

impl Part {
    /// All rows whose primary key begins with these values.
    pub const fn below(below: Vec<String>) -> Self {
        Self { below, after: None, most: usize::MAX }
    }

    /// Returns the range of rows that the requested page of a `SELECT` needs. If the `LIMIT` allows
    /// it, the range has one extra row, so that the caller can tell whether another page follows.
    /// The caller must still check all conditions of the `SELECT`.
    pub fn of(definition: &Table, select: &Select) -> Self {
        let part = Self::below(fixed_prefix(definition, select));
        let keys = definition.columns.iter().filter(|column| column.role.is_key()).count();
        let after = last_key(select).filter(|row| row.len() == keys);
        let after = after.and_then(|row| row.iter().map(|value| text(value.as_ref())).collect());
        let most = rows_needed(select, part.below.len(), after.is_some());
        Self { after, most, ..part }
    }

    /// The size in bytes of the encoded rows of this part, without those of system keyspaces.
    pub fn size(&self, schema: &Schema, table: &str) -> usize {
        self.rows(schema, table).map(|(_, cells)| cells.bytes().len()).sum()
    }

    fn rows<'a>(
        &self,
        schema: &'a Schema,
        table: &str,
    ) -> impl Iterator<Item = (&'a RowKey, &'a Cells)> + use<'a> {
        let stored = SchemaTable::ALL.into_iter().find(|stored| stored.name() == table);
        let rows = stored.map(|table| {
            let key = |parts: &Vec<String>| RowKey { table, parts: parts.as_slice().into() };
            schema.rows().live_after(&key(&self.below), self.after.as_ref().map(key).as_ref())
        });
        rows.into_iter().flatten().take(self.most)
    }
}

/// The primary key of the last row of the page before, if the result is sorted by that key.
pub(super) fn last_key(select: &Select) -> Option<&Row> {
    select.page.start.after.as_ref().filter(|_| is_sorted_by_key(select))
}

const fn is_sorted_by_key(select: &Select) -> bool {
    select.order.is_empty() && !select.distinct
}

/// The number of rows, in the order of their keys, that the requested page needs. `met` is the number
/// of conditions that all of these rows meet. If `continues` is set, they begin after [`last_key`].
pub(super) fn rows_needed(select: &Select, met: usize, continues: bool) -> usize {
    let aggregates = select.items.iter().any(|item| match &item.expression {
        SelectExpression::CountAll | SelectExpression::Count(_) => true,
        SelectExpression::Call(function, _) => select::is_aggregate(function),
        _ => false,
    });
    if aggregates || select.filter.len() > met || !is_sorted_by_key(select) {
        return usize::MAX;
    }
    let Page { size, start } = &select.page;
    let before = if continues { 0 } else { start.rows };
    let limit = match &select.limit {
        Some(Term::Number(number)) => number.parse().unwrap_or(usize::MAX),
        _ => usize::MAX,
    };
    // A client may send any number of rows in its paging state.
    let page = |size| before.saturating_add(size).saturating_add(1);
    size.map_or(usize::MAX, page).min(limit)
}

fn text(value: Option<&Value>) -> Option<String> {
    if let Some(Value::Text(text)) = value { Some(text.clone()) } else { None }
}

/// Returns the given range of rows of a `system_schema` table, sorted by primary key. Each row has
/// the columns of the table's definition, which [`find_table`] returns. The tables of functions,
/// aggregates and triggers are always empty.
pub fn schema_table_rows(schema: &Schema, table: &str, part: &Part) -> Vec<Row> {
    let Some(definition) = find_table(schema, "system_schema", table) else { return Vec::new() };
    let mut rows = Vec::new();
    for schema in [system_schema(), schema] {
        rows.extend(part.rows(schema, table));
    }
    rows.sort_by_key(|(key, _)| *key);
    rows.truncate(part.most);
    let rows = rows.into_iter().map(|(key, cells)| (key, row(&definition, key, cells)));
    let flags = definition.columns.iter().position(|column| column.name == "flags");
    rows.map(|(key, mut row)| {
        if let Some(Some(Value::Set(flags))) = flags.and_then(|flags| row.get_mut(flags))
            && schema.is_counter_table(key.part(0), key.part(1))
        {
            // The schema does not store this flag.
            flags.push(Value::text("counter"));
            flags.sort();
        }
        row
    })
    .collect()
}

fn row(definition: &Table, key: &RowKey, cells: &Cells) -> Row {
    let mut row = Row::with_capacity(definition.columns.len());
    row.extend(key.parts.iter().map(|part| Some(Value::text(part))));
    row.resize(definition.columns.len().max(row.len()), None);
    let names = definition.columns.iter().map(|column| column.name.as_str());
    cells.read_into(names.zip(&mut row).skip(key.parts.len()));
    row
}

/// Returns the values that the `SELECT` requires for the first columns of the primary key. Rows
/// whose key begins with other values cannot match, so the caller need not build them. The caller
/// must still check all conditions of the `SELECT`.
fn fixed_prefix(definition: &Table, select: &Select) -> Vec<String> {
    let keys = definition.columns.iter().take_while(|column| column.role.is_key());
    keys.map_while(|column| fixed(select, &column.name)).collect()
}

/// The text to which the `SELECT` restricts a column with `=`.
pub(super) fn fixed(select: &Select, column: &str) -> Option<String> {
    let relation =
        select.filter.iter().find(|relation| relation.columns == [column] && !relation.of_token)?;
    match (relation.operator, relation.terms.as_slice()) {
        (Operator::Equal, [Term::Text(text)]) => Some(text.clone()),
        (Operator::Equal, [Term::Bound(bytes)]) => String::from_utf8(bytes.clone()).ok(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        cql::{ast::Statement, parse::parse},
        schema::ddl::tests::World,
    };

    fn texts(rows: &[Row], columns: &[usize]) -> Vec<String> {
        let text = |value: &Option<Value>| match value {
            Some(Value::Text(text)) => text.clone(),
            other => format!("{other:?}"),
        };
        rows.iter()
            .map(|row| columns.iter().map(|&i| text(&row[i])).collect::<Vec<_>>().join(" "))
            .collect()
    }

    #[test]
    fn users_and_system_keyspaces_are_listed_in_order() {
        let world = World::with(&["CREATE TABLE t (k int, c int, v text, PRIMARY KEY (k, c)) \
                                   WITH CLUSTERING ORDER BY (c DESC)"]);
        let keyspaces = schema_table_rows(&world.schema, "keyspaces", &Part::below(vec![]));
        assert_eq!(texts(&keyspaces, &[0]), ["ks", "system", "system_schema", "system_traces"]);
        let columns =
            schema_table_rows(&world.schema, "columns", &Part::below(vec!["ks".to_owned()]));
        assert_eq!(
            texts(&columns, &[1, 2, 5, 3, 7]),
            ["t c clustering desc int", "t k partition_key none int", "t v regular none text"]
        );
        let local = schema_table_rows(
            &world.schema,
            "columns",
            &Part::below(vec!["system".to_owned(), "local".to_owned()]),
        );
        assert_eq!(local.len(), 18);
        assert!(
            schema_table_rows(&world.schema, "tables", &Part::below(vec![]))
                .iter()
                .all(|row| row.len() == 19)
        );
        assert!(schema_table_rows(&world.schema, "triggers", &Part::below(vec![])).is_empty());
    }

    /// [`Cells::read_into`] needs this order.
    #[test]
    fn the_columns_after_the_key_are_sorted() {
        for table in SchemaTable::ALL {
            let definition = find_table(&Schema::default(), "system_schema", table.name()).unwrap();
            let others = definition.columns.iter().filter(|column| !column.role.is_key());
            assert!(others.map(|column| &column.name).is_sorted(), "{table:?}");
        }
    }

    #[test]
    fn a_counter_table_has_a_flag() {
        let world = World::with(&[
            "CREATE TABLE n (k int PRIMARY KEY, v counter)",
            "CREATE TABLE t (k int PRIMARY KEY, v int) WITH COMPACT STORAGE",
            "CREATE TABLE u (k int PRIMARY KEY)",
        ]);
        let rows = schema_table_rows(&world.schema, "tables", &Part::below(vec!["ks".to_owned()]));
        let definition = find_table(&world.schema, "system_schema", "tables").unwrap();
        let flags = definition.columns.iter().position(|column| column.name == "flags").unwrap();
        let flags: Vec<_> = rows.into_iter().map(|mut row| row.remove(flags).unwrap()).collect();
        let sets: [&[&str]; 3] = [&["compound", "counter"], &[], &["compound"]];
        assert_eq!(flags, sets.map(|flags| Value::text_set(flags.iter().copied())));
    }

    #[test]
    fn a_select_answers_from_them() {
        let world = World::with(&[
            "CREATE TYPE u (x int)",
            "CREATE TABLE t (k int PRIMARY KEY, v frozen<u>)",
        ]);
        let ask = |keyspace: &str, table: &str, text: &str| {
            let Ok(Statement::Select(select)) = parse(text) else { unreachable!() };
            let definition = find_table(&world.schema, keyspace, table).unwrap();
            let part = Part::of(&definition, &select);
            let rows = if keyspace == "ks" {
                Vec::new()
            } else {
                schema_table_rows(&world.schema, table, &part)
            };
            let moment = crate::cql::function::Moment::new(crate::ids::Micros(0), 0);
            crate::cql::select::select(
                &crate::system::table_data(definition, rows),
                &select,
                moment,
            )
            .unwrap()
        };
        let columns = "SELECT column_name, type FROM system_schema.columns WHERE keyspace_name = \
                       'ks' AND table_name = 't'";
        assert_eq!(
            texts(&ask("system_schema", "columns", columns).rows, &[0, 1]),
            ["k int", "v frozen<u>"]
        );
        let empty = ask("ks", "t", "SELECT * FROM ks.t");
        assert!(empty.rows.is_empty());
        assert_eq!(
            empty.columns.iter().map(|(name, kind)| format!("{name} {kind}")).collect::<Vec<_>>(),
            ["k int", "v frozen<u>"]
        );
        assert_eq!(world.schema.user_types("ks").len(), 1);
    }

    /// The cost of a page must not depend on the size of the schema.
    #[test]
    fn each_page_is_made_from_its_own_rows() {
        let tables = ["a", "b", "c"]
            .map(|name| format!("CREATE TABLE {name} (k int, v int, PRIMARY KEY (k))"));
        let world = World::with(&tables.each_ref().map(String::as_str));
        let definition = find_table(&world.schema, "system_schema", "columns").unwrap();
        let all = schema_table_rows(&world.schema, "columns", &Part::below(vec![]));
        for (filter, size) in [
            ("", 1),
            ("", 7),
            ("", 500),
            (" WHERE keyspace_name = 'ks'", 4),
            (" LIMIT 5", 2),
            (" LIMIT 4", 4),
            (" WHERE kind = 'regular'", 2),
        ] {
            let text = format!("SELECT * FROM system_schema.columns{filter}");
            let Ok(Statement::Select(mut select)) = parse(&text) else { unreachable!() };
            let ask = |select: &Select, part: &Part| {
                let rows = schema_table_rows(&world.schema, "columns", part);
                let built = rows.len();
                let data = crate::system::table_data(definition.clone(), rows);
                let moment = crate::cql::function::Moment::new(crate::ids::Micros(0), 0);
                (crate::cql::select::select(&data, select, moment).unwrap(), built)
            };
            let whole = ask(&select, &Part::below(vec![])).0.rows;
            select.page.size = Some(size);
            let mut rows = Vec::new();
            loop {
                let (page, built) = ask(&select, &Part::of(&definition, &select));
                assert!(built <= size + 1 || filter.contains("kind") && built <= all.len());
                rows.extend(page.rows);
                let Some(next) = page.next else { break };
                select.page.start = next;
            }
            assert_eq!(rows, whole, "{text} in pages of {size}");
        }
    }

    #[test]
    fn an_aggregate_needs_all_rows_whatever_the_page_and_the_limit() {
        let definition = find_table(&Schema::default(), "system_schema", "tables").unwrap();
        for item in ["count(*)", "max(table_name)", "min(gc_grace_seconds)"] {
            let text = format!("SELECT {item} FROM system_schema.tables LIMIT 1");
            let Ok(Statement::Select(mut select)) = parse(&text) else { unreachable!() };
            select.page.size = Some(2);
            assert_eq!(Part::of(&definition, &select).most, usize::MAX, "{item}");
        }
    }

    #[test]
    fn a_statement_tells_which_rows_it_needs() {
        let of = |table: &str, filter: &str| {
            let Ok(Statement::Select(select)) =
                parse(&format!("SELECT * FROM system_schema.{table} WHERE {filter}"))
            else {
                unreachable!()
            };
            fixed_prefix(&find_table(&Schema::default(), "system_schema", table).unwrap(), &select)
        };
        assert_eq!(of("columns", "table_name = 't' AND keyspace_name = 'ks'"), ["ks", "t"]);
        assert_eq!(of("columns", "keyspace_name = 'ks' AND column_name = 'c'"), ["ks"]);
        assert!(of("tables", "keyspace_name IN ('a', 'b')").is_empty());
    }
}
