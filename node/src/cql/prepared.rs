//! Stores the prepared statements of all connections, and determines the types of their bind
//! markers and results.
//!
//! The types come from CQL queries to the backend. To learn the column types of a result, this
//! module selects those columns with a limit of one row. The partition key comes from
//! `system_schema.columns`, and user types come from `system_schema.types`.

use super::{Backend, PREPARED_BYTES_MAX, PREPARED_MAX, TOKEN_BYTES};
use group0_core::{
    cql::{
        ast::{Select, SelectItem, Statement, Term},
        bind,
        frame::PreparedBody,
        parse::{self, Prepared},
        prepared_id,
        reply::{ClientReply, CqlError, ResultSet},
        wire::UserTypes,
    },
    io::ClientRequest,
    value::{CqlType, Value},
};
use std::{
    collections::{BTreeMap, VecDeque, btree_map::Entry},
    sync::{Arc, Mutex, PoisonError},
};

/// A prepared statement. Clients execute it by its id.
#[derive(Clone, Debug)]
pub(super) struct Remembered {
    /// The parsed statement.
    pub prepared: Prepared,
    /// The text of the statement.
    pub text: String,
    /// The keyspace that the session used when it prepared the statement.
    pub keyspace: Option<String>,
    /// The columns of the result that were reported to the client when it prepared the statement.
    pub columns: Option<Vec<(String, CqlType)>>,
}

/// The memory of a column of the result beside its type and its name, in bytes.
const COLUMN_BYTES: usize = size_of::<String>() + 64;

// Check that `TOKEN_BYTES`, the estimated memory per token, covers the worst case: a column in a
// `SELECT` list. Such a column has only two tokens, its name and a comma. It takes up to two
// `SelectItem`s of memory, because the vector may be half empty, plus 32 bytes for its name on the
// heap.
const _: () = assert!(2 * size_of::<SelectItem>() + 32 <= 2 * TOKEN_BYTES);

impl Remembered {
    /// The memory that the statement takes, in bytes. It is rather too high than too low.
    fn bytes(&self) -> usize {
        let columns = self.columns.iter().flatten();
        let columns: usize =
            columns.map(|(name, kind)| COLUMN_BYTES + name.len() + kind.bytes()).sum();
        // The parsed statement has a copy of each constant.
        2 * self.text.len() + self.prepared.tokens * TOKEN_BYTES + columns
    }
}

/// The prepared statements of all connections. If there are too many, the oldest are removed first.
#[derive(Debug, Default)]
pub(super) struct PreparedCache {
    inner: Mutex<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    by_id: BTreeMap<Vec<u8>, Arc<Remembered>>,
    /// The ids of the statements, beginning with the oldest.
    ages: VecDeque<Vec<u8>>,
    /// The memory of all statements, in bytes.
    bytes: usize,
}

impl PreparedCache {
    /// Returns the statement with this id.
    pub fn get(&self, id: &[u8]) -> Option<Arc<Remembered>> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner).by_id.get(id).cloned()
    }

    /// Stores a statement. It replaces a former statement with the same id.
    pub fn remember(&self, id: Vec<u8>, remembered: Remembered) {
        let mut inner = self.inner.lock().unwrap_or_else(PoisonError::into_inner);
        inner.bytes += remembered.bytes();
        match inner.by_id.insert(id.clone(), Arc::new(remembered)) {
            Some(former) => inner.bytes -= former.bytes(),
            None => inner.ages.push_back(id),
        }
        while inner.ages.len() > PREPARED_MAX || inner.bytes > PREPARED_BYTES_MAX {
            let Some(oldest) = inner.ages.pop_front() else { break };
            if let Some(former) = inner.by_id.remove(&oldest) {
                inner.bytes -= former.bytes();
            }
        }
    }
}

/// Returns the answer to a client that prepares a statement: the types of its markers and of its
/// result.
pub(super) async fn describe<B: Backend>(
    backend: &B,
    remembered: &Remembered,
) -> Result<PreparedBody, CqlError> {
    let Remembered { prepared, text, keyspace, columns: _ } = remembered;
    let ask = Ask { backend, keyspace: keyspace.clone() };
    let mut body = PreparedBody {
        id: prepared_id(keyspace.as_deref(), text).to_vec(),
        ..PreparedBody::default()
    };
    let names = match &prepared.statement {
        Statement::Select(select) => {
            body.columns = Some(ask.columns_of(select).await?.columns);
            vec![&select.from]
        }
        Statement::Modify(modify) => vec![&modify.table],
        Statement::Batch(writes) => writes.iter().map(|write| &write.table).collect(),
        Statement::Unsupported(what) => {
            return Err(CqlError::Invalid(format!("{what} is not supported by a metadata node")));
        }
        _ => Vec::new(),
    };
    let mut known = BTreeMap::new();
    for &name in &names {
        if let Entry::Vacant(entry) = known.entry(name) {
            let all = ask.columns_of(&Select { from: name.clone(), ..Select::default() }).await?;
            body.user_types.extend(user_types(backend, &all.keyspace, &all.columns).await);
            entry.insert(all);
        }
    }
    let tables: Vec<_> = names.iter().filter_map(|name| known.get(name)).collect();
    body.markers = bind::describe(prepared, text, &tables, &body.user_types)?;
    if let Some(first) = tables.first() {
        if !body.markers.is_empty() && known.len() == 1 {
            body.key_markers = key_markers(&ask.partition_key(first).await, &body.markers);
        }
        (body.keyspace, body.table) = (first.keyspace.clone(), first.table.clone());
    }
    Ok(body)
}

/// Returns the position of the bind marker for each partition key column. The list is empty unless
/// every column of the key has a marker.
fn key_markers(key: &[String], markers: &[(String, CqlType)]) -> Vec<u16> {
    let marker_of = |column: &String| {
        let position = markers.iter().position(|(name, _)| name == column)?;
        u16::try_from(position).ok()
    };
    key.iter().map(marker_of).collect::<Option<_>>().unwrap_or_default()
}

/// Sends statements to the backend, for a session that uses `keyspace`.
struct Ask<'b, B> {
    backend: &'b B,
    keyspace: Option<String>,
}

impl<B: Backend> Ask<'_, B> {
    async fn rows(&self, statement: Statement, text: String) -> Result<ResultSet, CqlError> {
        match self
            .backend
            .query(ClientRequest { statement, text, keyspace: self.keyspace.clone() })
            .await
        {
            ClientReply::Rows(set) => Ok(set),
            ClientReply::Error(error) => Err(error),
            _ => Err(CqlError::Server("a SELECT returned no rows".to_owned())),
        }
    }

    /// Runs a `SELECT` without its bind markers, to learn the columns of its result. The query has
    /// a limit of one row, because the caller does not need the rows.
    async fn columns_of(&self, select: &Select) -> Result<ResultSet, CqlError> {
        let limit = Some(Term::Number("1".to_owned()));
        let select = Select { filter: Vec::new(), partition_limit: None, limit, ..select.clone() };
        self.rows(Statement::Select(select), "SELECT, to prepare it".to_owned()).await
    }

    /// Returns the names of the columns in a table's partition key, in order. The list is empty if
    /// the backend does not report them.
    async fn partition_key(&self, table: &ResultSet) -> Vec<String> {
        let (keyspace, table) = (quote(&table.keyspace), quote(&table.table));
        let text = format!(
            "SELECT column_name, position FROM system_schema.columns WHERE keyspace_name = \
             {keyspace} AND table_name = {table} AND kind = 'partition_key' ALLOW FILTERING"
        );
        let mut key: Vec<(i32, String)> =
            self.text(text).await.into_iter().filter_map(key_column).collect();
        key.sort();
        key.into_iter().map(|(_, name)| name).collect()
    }

    async fn text(&self, text: String) -> Vec<Vec<Option<Value>>> {
        match parse::parse(&text) {
            Ok(statement) => self.rows(statement, text).await.map_or_default(|set| set.rows),
            Err(_) => Vec::new(),
        }
    }
}

fn key_column(row: Vec<Option<Value>>) -> Option<(i32, String)> {
    match <[_; 2]>::try_from(row).ok()? {
        [Some(Value::Text(name)), Some(Value::Int(position))] => Some((position, name)),
        _ => None,
    }
}

fn quote(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// Returns the fields of the user types in a keyspace, if one of `columns` has a user type. Returns
/// an empty map if no column has a user type, or if the backend does not report the types.
pub(super) async fn user_types<B: Backend>(
    backend: &B,
    keyspace: &str,
    columns: &[(String, CqlType)],
) -> UserTypes {
    if !columns.iter().any(|(_, kind)| has_user_type(kind)) {
        return UserTypes::new();
    }
    let name = quote(keyspace);
    let text = format!(
        "SELECT type_name, field_names, field_types FROM system_schema.types WHERE keyspace_name \
         = {name}"
    );
    let rows = Ask { backend, keyspace: None }.text(text).await;
    rows.into_iter().filter_map(user_type).collect()
}

fn has_user_type(kind: &CqlType) -> bool {
    match kind {
        CqlType::UserType(_) => true,
        CqlType::Frozen(inner)
        | CqlType::List(inner)
        | CqlType::Set(inner)
        | CqlType::Vector(inner, _) => has_user_type(inner),
        CqlType::Map(key, value) => has_user_type(key) || has_user_type(value),
        CqlType::Tuple(fields) => fields.iter().any(has_user_type),
        _ => false,
    }
}

fn user_type(row: Vec<Option<Value>>) -> Option<(String, Vec<(String, CqlType)>)> {
    let [Some(Value::Text(name)), Some(Value::List(names)), Some(Value::List(kinds))] =
        <[_; 3]>::try_from(row).ok()?
    else {
        return None;
    };
    let field = |(name, kind): (Value, Value)| match (name, kind) {
        (Value::Text(name), Value::Text(kind)) => Some((name, kind.parse().ok()?)),
        _ => None,
    };
    Some((name, names.into_iter().zip(kinds).map(field).collect::<Option<_>>()?))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    /// Remembers this many statements, and returns how many of them are still there afterwards.
    fn kept(count: u32, text: &str, columns: usize) -> usize {
        let cache = PreparedCache::default();
        let remembered = Remembered {
            prepared: parse::prepare(text).unwrap(),
            text: text.to_owned(),
            keyspace: None,
            columns: Some(vec![("k".to_owned(), CqlType::Int); columns]),
        };
        let ids = || (0..count).map(u32::to_be_bytes);
        for id in ids() {
            cache.remember(id.to_vec(), remembered.clone());
        }
        ids().filter(|id| cache.get(id).is_some()).count()
    }

    #[test]
    fn statements_count_with_the_memory_that_they_take() {
        let usual = "SELECT k, c, v1, v2, v3 FROM ks.t WHERE k = ? AND c = ? LIMIT 100";
        assert_eq!(kept(10_000, usual, 5), 10_000);
        let dense = format!("SELECT {} FROM ks.t", vec!["k"; 1_500].join(","));
        assert!((100..200).contains(&kept(300, &dense, 1_500)));
    }
}
