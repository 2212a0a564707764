//! Reads the definitions of tables and types from their statements, and says whether the SSTables of a saved
//! table fit into a table that exists already.
//!
//! An SSTable can still have values of a column that was dropped long ago. The server hides them only because
//! the table records when that column was dropped, so those records are compared, too.

use super::statements::{Statement, Subject, Token};
use crate::{
    client::scylla::read::keyspaces::quoted, scylla::facts::placement::keyspace_of,
    stored::table_name::TableName,
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The tables and the user-defined types of a schema, by `KEYSPACE.NAME`.
#[derive(Debug, Default)]
pub(super) struct Definitions {
    pub tables: BTreeMap<String, Definition>,
    /// The fields of each type, in their order.
    types: BTreeMap<String, Vec<(String, Type)>>,
}

#[derive(Debug, Default)]
pub(super) struct Definition {
    pub id: Option<Uuid>,
    partition_key: Vec<String>,
    clustering_key: Vec<String>,
    descending: BTreeSet<String>,
    columns: BTreeMap<String, Type>,
    dropped: BTreeMap<String, Dropped>,
}

#[derive(Debug)]
struct Dropped {
    former_type: Type,
    /// In microseconds. Zero if a statement that a person has written names no time.
    at: u64,
}

/// The type of a column, with the word `static` if it has that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Type(Vec<Token>);

impl Type {
    /// Releases differ in whether they name the keyspace of a user-defined type.
    fn read(mut tokens: &[Token]) -> Self {
        let mut kept = Vec::new();

        while let [token, rest @ ..] = tokens {
            tokens = rest;
            match rest {
                [Token::Symbol('.'), after @ ..] => tokens = after,
                _ if token.is("varchar") => kept.push(Token::Word("text".into())),
                _ => kept.push(token.clone()),
            }
        }

        Self(kept)
    }

    fn text(&self) -> String {
        let piece = |token: &Token| match token {
            Token::Word(word) if word == "static" => " static".into(),
            Token::Word(word) => word.clone(),
            Token::Quoted(name) => quoted(name),
            Token::Symbol(',') => ", ".into(),
            Token::Symbol(symbol) => symbol.to_string(),
            Token::Text => "'…'".into(),
        };
        self.0.iter().map(piece).collect()
    }
}

/// Returns the items of the list in parentheses with which these tokens begin, and the tokens after it.
fn list(tokens: &[Token]) -> (Vec<&[Token]>, &[Token]) {
    let mut items = Vec::new();
    let mut depth = 0_usize;
    let mut start = 1;

    for (position, token) in tokens.iter().enumerate() {
        match (token, depth) {
            (Token::Symbol('('), _) | (Token::Symbol('<'), 1..) => depth += 1,
            (_, 0) => break,
            (Token::Symbol(end @ (',' | ')')), 1) => {
                items.push(&tokens[start..position]);
                start = position + 1;
                if *end == ')' {
                    return (items, &tokens[start..]);
                }
            }
            (Token::Symbol(')' | '>'), _) => depth -= 1,
            _ => {}
        }
    }

    (Vec::new(), tokens)
}

fn names(tokens: &[Token]) -> Vec<String> {
    tokens.iter().filter_map(Token::name).map(str::to_owned).collect()
}

fn field(tokens: &[Token]) -> Option<(String, Type)> {
    let (name, rest) = tokens.split_first()?;
    Some((name.name()?.to_owned(), Type::read(rest)))
}

impl Definition {
    /// Reads the part of `CREATE TABLE` after the name.
    fn read(body: &[Token]) -> Self {
        let mut table = Self::default();
        let (items, options) = list(body);

        for item in items {
            match item {
                [primary, _, key @ ..] if primary.is("primary") => {
                    let (parts, _) = list(key);
                    let Some((partition, clustering)) = parts.split_first() else { continue };
                    table.partition_key = names(partition);
                    table.clustering_key = names(&clustering.concat());
                }
                [column @ .., primary, _] if primary.is("primary") => {
                    table.partition_key = names(&column[..1.min(column.len())]);
                    table.columns.extend(field(column));
                }
                column => table.columns.extend(field(column)),
            }
        }

        for position in 0..options.len() {
            match &options[position..] {
                [id, Token::Symbol('='), Token::Word(value), ..] if id.is("id") => {
                    table.id = value.parse().ok();
                }
                [column, order, ..] if order.is("desc") => {
                    table.descending.extend(column.name().map(str::to_owned));
                }
                _ => {}
            }
        }

        table
    }

    /// Applies the part of `ALTER TABLE` after the name.
    fn alter(&mut self, body: &[Token]) {
        let Some((verb, rest)) = body.split_first() else { return };

        if verb.is("add") {
            let (several, _) = list(rest);
            let columns = if several.is_empty() { vec![rest] } else { several };
            self.columns.extend(columns.into_iter().filter_map(field));
        } else if verb.is("drop") {
            let mut parts = rest.split(|token| token.is("using"));
            let columns = parts.next().map_or_default(names);
            let at = parts.next().and_then(|using| using.last()?.name()?.parse().ok());

            for column in columns {
                let former_type = self.columns.remove(&column).unwrap_or_default();
                self.dropped.insert(column, Dropped { former_type, at: at.unwrap_or(0) });
            }
        }
    }

    /// Describes the primary key with its types and its order.
    fn key(&self) -> String {
        let describe = |columns: &[String]| {
            let one = |name: &String| {
                let order = if self.descending.contains(name) { " DESC" } else { "" };
                format!("{name} {}{order}", self.columns.get(name).map_or_default(Type::text))
            };
            columns.iter().map(one).collect::<Vec<_>>()
        };

        let mut parts = vec![format!("({})", describe(&self.partition_key).join(", "))];
        parts.extend(describe(&self.clustering_key));
        format!("({})", parts.join(", "))
    }

    fn dropped_at(&self, column: &str) -> Option<u64> {
        self.dropped.get(column).map(|dropped| dropped.at)
    }

    /// Says why the saved values of this column would be lost, or would return although they are deleted.
    /// `alter` begins a statement that alters the present table.
    fn column_conflict(&self, present: &Self, column: &str, alter: &str) -> Option<String> {
        let name = quoted(column);
        let (saved_drop, present_drop) = (self.dropped_at(column), present.dropped_at(column));

        Some(match (self.columns.get(column), present.columns.get(column)) {
            (Some(saved), None) => format!(
                "it lacks the column {column}, which you can add with `{alter} ADD {name} {};`",
                saved.text()
            ),
            (Some(saved), Some(other)) if saved != other => format!(
                "its column {column} has the type {}, but was saved as {}",
                other.text(),
                saved.text()
            ),
            (Some(_), Some(_)) if present_drop > saved_drop => format!(
                "its column {column} was dropped and added again, which would hide the saved values"
            ),
            (_, Some(_)) if present_drop < saved_drop => format!(
                "the saved table has dropped the column {column}, whose deleted values would return \
                 in the column with that name"
            ),
            (None, None) if present_drop < saved_drop => format!(
                "the SSTables can have values of the dropped column {column}, which this table \
                 does not know. You can record that column with `{alter} ADD {name} {}; {alter} \
                 DROP {name};`",
                self.dropped.get(column)?.former_type.text()
            ),
            _ => return None,
        })
    }
}

impl Definitions {
    pub fn read(statements: &[Statement]) -> Self {
        let mut all = Self::default();

        for Statement { subject, body, .. } in statements {
            match subject {
                Subject::NewTable(name) => {
                    all.tables.insert(name.clone(), Definition::read(body));
                }
                Subject::NewType(name) => {
                    let fields = list(body).0.into_iter().filter_map(field);
                    all.types.insert(name.clone(), fields.collect());
                }
                Subject::Alteration(name) if let Some(table) = all.tables.get_mut(name) => {
                    table.alter(body);
                }
                _ => {}
            }
        }

        all
    }

    /// Says why the rows of this saved table do not fit into the `present` schema.
    pub fn conflicts(&self, present: &Self, name: &str) -> Vec<String> {
        let Some(saved) = self.tables.get(name) else { return Vec::new() };

        // A table that the load creates still gets the types that exist already.
        let mut conflicts = self.type_conflicts(present, keyspace_of(name), saved);
        let Some(table) = present.tables.get(name) else { return conflicts };

        if table.key() != saved.key() {
            let (key, saved_key) = (table.key(), saved.key());
            conflicts.push(format!("its primary key is {key}, but was saved as {saved_key}"));
            return conflicts;
        }

        let TableName { keyspace, table: table_name } = TableName::read(name);
        let alter = format!("ALTER TABLE {}.{}", quoted(keyspace), quoted(table_name));
        let columns: BTreeSet<_> = saved.columns.keys().chain(saved.dropped.keys()).collect();
        for column in columns {
            conflicts.extend(saved.column_conflict(table, column, &alter));
        }

        conflicts
    }

    /// A value stores its fields by position, so a type may only have gained fields at its end.
    fn type_conflicts(&self, present: &Self, keyspace: &str, table: &Definition) -> Vec<String> {
        let mut open: Vec<_> = table.columns.values().collect();
        let mut seen = BTreeSet::new();
        let mut conflicts = Vec::new();

        while let Some(Type(tokens)) = open.pop() {
            for name in tokens.iter().filter_map(Token::name) {
                let name = format!("{keyspace}.{name}");
                let Some(fields) = self.types.get(&name) else { continue };
                if !seen.insert(name.clone()) {
                    continue;
                }

                open.extend(fields.iter().map(|(_, field_type)| field_type));
                if present.types.get(&name).is_some_and(|other| !other.starts_with(fields)) {
                    conflicts.push(format!("the type {name} has other fields than the saved one"));
                }
            }
        }

        conflicts
    }
}

#[cfg(test)]
mod tests {
    use super::{super::statements, *};
    use proptest::prelude::*;

    fn conflicts(saved: &str, present: &str) -> String {
        let read = |text| Definitions::read(&statements::read(text));
        read(saved).conflicts(&read(present), "k.t").join("; ")
    }

    fn table(columns: &str, changes: &[&str]) -> String {
        let mut text = format!("CREATE TABLE k.t (id int, {columns}, PRIMARY KEY (id));");
        text.extend(changes.iter().map(|change| format!("ALTER TABLE k.t {change};")));
        text
    }

    #[test]
    fn the_same_table_fits_however_it_is_written() {
        let described = "CREATE TABLE k.t (id int, a map<text, frozen<k.u>> static, PRIMARY KEY (id)) \
                         WITH ID = 281b8910-0caf-11f2-b765-14cb4aa3e21d AND comment = 'a desc'";
        let written =
            "create table K.T (ID int primary key, more int, a map<varchar,frozen<u>> STATIC)";

        assert_eq!(conflicts(described, written), "");
        assert!(Definitions::read(&statements::read(described)).tables["k.t"].id.is_some());
    }

    #[test]
    fn values_that_would_be_lost_or_would_return_are_conflicts() {
        let early = "DROP a USING TIMESTAMP 5";
        let late = "DROP a USING TIMESTAMP 9";
        let with = |changes| table("a text", changes);

        for (saved, present, words) in [
            (with(&[]), table("b text", &[]), r#"ADD "a" text;"#),
            (with(&[]), table("a int", &[]), "has the type int"),
            (with(&[]), table("a text static", &[]), "has the type text static"),
            (with(&[]), with(&[late, "ADD a text"]), "would hide"),
            (with(&[early]), with(&[]), "would return"),
            (with(&[early, "ADD a text"]), with(&[]), "would return"),
            (
                with(&[early]),
                table("b text", &[]),
                r#"ADD "a" text; ALTER TABLE "k"."t" DROP "a";"#,
            ),
            (with(&[late]), with(&[early]), "does not know"),
            (with(&[early]), with(&[late]), ""),
            (with(&[early]), with(&[late, "ADD a text"]), ""),
            (with(&[early, "ADD a text"]), with(&[early, "ADD a text"]), ""),
        ] {
            let found = conflicts(&saved, &present);
            assert!(found.contains(words) && found.is_empty() == words.is_empty(), "{found}");
        }
    }

    #[test]
    fn keys_and_nested_types_must_match() {
        let keyed = |key| format!("CREATE TABLE k.t (a int, b int, PRIMARY KEY {key}");
        let descending = keyed("(a, b)) WITH CLUSTERING ORDER BY (b DESC)");
        assert!(conflicts(&keyed("(a, b))"), &keyed("((a, b)))")).contains("primary key"));
        assert!(conflicts(&keyed("(a, b))"), &descending).contains("((a int), b int DESC)"));

        let saved = "CREATE TYPE k.inner (x int); CREATE TYPE k.outer (i frozen<inner>);"
            .to_owned()
            + &table("a frozen<outer>", &[]);
        assert!(conflicts(&saved, "CREATE TYPE k.inner (x text)").contains("k.inner"));
        assert_eq!(conflicts(&saved, "CREATE TYPE k.inner (x int, y int)"), "");
    }

    proptest! {
        #[test]
        fn any_definition_fits_itself(body in "( a| b| primary| key| int| using| 1|[(),<>.]){0,16}") {
            let text = format!("CREATE TABLE k.t{body}; ALTER TABLE k.t ADD{body}; ALTER TABLE k.t DROP{body}");
            prop_assert_eq!(conflicts(&text, &text), "");
        }
    }
}
