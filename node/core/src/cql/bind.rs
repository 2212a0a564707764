//! Bound values. Replaces the markers of a statement by values, and finds the column of each
//! marker.

use super::{
    ast::{Modification, Modify, Operator, Relation, Statement, Term},
    frame::{BODY_MAX, Bound},
    lexer::{self, Kind, Token},
    parse::Prepared,
    reply::{CqlError, ResultSet},
    signature,
    wire::UserTypes,
};
use crate::value::CqlType;
use std::collections::BTreeMap;

/// The maximum number of columns for which the bind marker in `(a, b, …) = ?` gets a tuple type.
/// With more columns, the marker gets the type `blob`. The name of such a marker lists the columns,
/// so this limit bounds the memory of a statement with many markers.
const TUPLE_COLUMNS_MAX: usize = 32;

/// Returns the statement with `values` in place of its bind markers. Unnamed values are bound by
/// position. A value named `x` replaces the named marker `:x`. It also replaces a `?` that belongs
/// to the column `x`, as in `x = ?`.
pub fn bind(
    prepared: &Prepared,
    values: &[(Option<String>, Bound)],
) -> Result<Statement, CqlError> {
    let values = in_order_of_markers(prepared, values)
        .ok_or_else(|| CqlError::Invalid("Invalid amount of bind variables".to_owned()))?;
    if values.iter().any(|value| matches!(value, Bound::Unset)) {
        return Err(CqlError::Invalid("Invalid unset value for a bind variable".to_owned()));
    }

    let mut statement = prepared.statement.clone();
    let mut copied = 0;
    for_each_term(&mut statement, &mut |term| substitute(term, &values, &mut copied));
    if copied > BODY_MAX {
        return Err(CqlError::Invalid(format!(
            "The bound values take more than {} MiB, which is the limit. A named value counts for \
             each of its markers",
            BODY_MAX >> 20
        )));
    }
    Ok(statement)
}

/// The value of each marker. `None` if one has no value.
fn in_order_of_markers<'v>(
    prepared: &Prepared,
    values: &'v [(Option<String>, Bound)],
) -> Option<Vec<&'v Bound>> {
    // Of two values with one name, the first counts.
    let named: BTreeMap<&String, &Bound> =
        values.iter().rev().filter_map(|(name, value)| Some((name.as_ref()?, value))).collect();
    if named.is_empty() {
        let is_complete = values.len() == prepared.markers.len();
        return is_complete.then(|| values.iter().map(|(_, value)| value).collect());
    }

    let markers = typed_markers(prepared, &[], &UserTypes::new());
    markers.iter().map(|(name, _)| named.get(name).copied()).collect()
}

/// Adds the size of each value to `copied`, and copies no more once that exceeds [`BODY_MAX`].
fn substitute(term: &mut Term, values: &[&Bound], copied: &mut usize) {
    match term {
        Term::Bind(position) => {
            let Some(Bound::Bytes(bytes)) = values.get(*position) else {
                *term = Term::Null;
                return;
            };
            *copied += bytes.len();
            if *copied <= BODY_MAX {
                *term = Term::Bound(bytes.clone());
            }
        }
        Term::Spread(inner) => substitute(inner, values, copied),
        Term::List(terms) | Term::Set(terms) | Term::Tuple(terms) | Term::Call(_, terms) => {
            for term in terms {
                substitute(term, values, copied);
            }
        }
        Term::Map(pairs) => {
            for (key, value) in pairs {
                substitute(key, values, copied);
                substitute(value, values, copied);
            }
        }
        _ => {}
    }
}

/// Calls `each` for every term in which values can be bound. Schema statements have none.
fn for_each_term(statement: &mut Statement, each: &mut impl FnMut(&mut Term)) {
    if let Statement::Modify(modify) = statement {
        modify.condition.iter_mut().flat_map(|relation| &mut relation.terms).for_each(&mut *each);
    }
    let (set, filter): (&mut [(String, Term)], &mut [Relation]) = match statement {
        Statement::Select(select) => {
            select.limit.iter_mut().chain(&mut select.partition_limit).for_each(&mut *each);
            (&mut [], &mut select.filter)
        }
        Statement::Modify(modify) => match &mut modify.change {
            Modification::Insert(values) => (values, &mut []),
            Modification::Update { set, filter } => (set, filter),
            Modification::Delete { columns: _, filter } => (&mut [], filter),
            Modification::Truncate => return,
        },
        _ => return,
    };
    for (_, term) in set {
        each(term);
    }
    filter.iter_mut().flat_map(|relation| &mut relation.terms).for_each(each);
}

/// Returns the name and type of each bind marker of a statement. A client receives them when it
/// prepares the statement. `text` is the text of the statement. `tables` describes the columns of
/// the statement's table; for a batch, it has one entry per write. Returns an error if the
/// statement sets, deletes or compares a column that does not exist.
pub fn describe(
    prepared: &Prepared,
    text: &str,
    tables: &[&ResultSet],
    types: &UserTypes,
) -> Result<Vec<(String, CqlType)>, CqlError> {
    for (clauses, table) in Clauses::all(&prepared.statement).iter().zip(tables) {
        let compared = clauses.relations().flat_map(|relation| &relation.columns);
        let set = clauses.set.iter().map(|(column, _)| column);
        let is_unknown = |column: &&String| !table.columns.iter().any(|(name, _)| name == *column);
        if let Some(unknown) = set.chain(compared).chain(clauses.deleted).find(is_unknown) {
            return Err(CqlError::Invalid(format!(
                "Undefined column name {unknown} in table {}.{}",
                table.keyspace, table.table
            )));
        }
    }
    let mut found = typed_markers(prepared, tables, types);
    for (position, marker) in unparsed(text, tables) {
        if let Some(known) = found.get_mut(position) {
            let name = prepared.markers.get(position).cloned().flatten();
            *known = (name.unwrap_or(marker.0), marker.1);
        }
    }
    Ok(found)
}

/// Returns the position, name and type of each bind marker in a clause that the parser drops. The
/// parser drops clauses that the node ignores, such as `USING TTL ?` or the key in `DELETE m[?]`.
fn unparsed(text: &str, tables: &[&ResultSet]) -> Vec<(usize, (String, CqlType))> {
    let tokens = lexer::tokens(text).map_or_default(|tokens| tokens.list);
    let mut writes = 0_usize;
    let described = |(i, token): (usize, &Token<'_>)| {
        let verbs = ["insert", "update", "delete"];
        writes += usize::from(verbs.iter().any(|verb| token.text.eq_ignore_ascii_case(verb)));
        let before = |distance: usize| tokens.get(i.checked_sub(distance)?);
        let Kind::Bind(position) = token.kind else { return None };
        let marker = match before(1)?.text.to_ascii_lowercase().as_str() {
            "ttl" => ("[ttl]".to_owned(), CqlType::Int),
            "timestamp" => ("[timestamp]".to_owned(), CqlType::Bigint),
            "json" => ("[json]".to_owned(), CqlType::Text),
            "timeout" => ("[timeout]".to_owned(), CqlType::Duration),
            "[" => {
                let columns = &tables.get(writes.saturating_sub(1))?.columns;
                let column = before(2)?.text.trim_matches('"');
                let (name, kind) =
                    columns.iter().find(|(name, _)| name.eq_ignore_ascii_case(column))?;
                key(name, kind)
            }
            _ => return None,
        };
        Some((position, marker))
    };
    tokens.iter().enumerate().filter_map(described).collect()
}

/// The name and type of a key or position in a column with a collection.
fn key(column: &str, kind: &CqlType) -> (String, CqlType) {
    match kind.without_frozen() {
        CqlType::Map(key, _) => (format!("key({column})"), key.as_ref().clone()),
        CqlType::Set(element) => (format!("value({column})"), element.as_ref().clone()),
        _ => (format!("idx({column})"), CqlType::Int),
    }
}

/// The type of the values in a collection.
fn inner(kind: &CqlType) -> CqlType {
    match kind.without_frozen() {
        CqlType::List(inner)
        | CqlType::Set(inner)
        | CqlType::Map(_, inner)
        | CqlType::Vector(inner, _) => inner.as_ref().clone(),
        _ => CqlType::Blob,
    }
}

/// The parts of one read or write that name columns.
#[derive(Default)]
struct Clauses<'s> {
    set: &'s [(String, Term)],
    filter: &'s [Relation],
    condition: &'s [Relation],
    deleted: &'s [String],
}

impl<'s> Clauses<'s> {
    fn all(statement: &'s Statement) -> Vec<Self> {
        match statement {
            Statement::Select(select) => vec![Self { filter: &select.filter, ..Self::default() }],
            Statement::Modify(modify) => vec![Self::of(modify)],
            Statement::Batch(writes) => writes.iter().map(Self::of).collect(),
            _ => Vec::new(),
        }
    }

    fn of(modify: &'s Modify) -> Self {
        let rest = Self { condition: &modify.condition, ..Self::default() };
        match &modify.change {
            Modification::Insert(set) => Self { set, ..rest },
            Modification::Update { set, filter } => Self { set, filter, ..rest },
            Modification::Delete { columns, filter } => Self { filter, deleted: columns, ..rest },
            Modification::Truncate => rest,
        }
    }

    fn relations(&self) -> impl Iterator<Item = &'s Relation> {
        self.filter.iter().chain(self.condition)
    }
}

/// Returns the name and type of each bind marker, derived from the columns of the table. The marker
/// of an unknown column has the type blob. A marker in a clause that the parser drops has the type
/// bigint.
pub(crate) fn typed_markers(
    prepared: &Prepared,
    tables: &[&ResultSet],
    types: &UserTypes,
) -> Vec<(String, CqlType)> {
    let attribute = |name: &Option<String>| {
        (name.clone().unwrap_or_else(|| "[attribute]".to_owned()), CqlType::Bigint)
    };
    let found = prepared.markers.iter().map(attribute).collect();
    let mut markers = Markers { found, names: &prepared.markers, types };
    if let Statement::Select(select) = &prepared.statement {
        markers.place_all(&select.limit, "[limit]", &CqlType::Int);
        markers.place_all(&select.partition_limit, "[per_partition_limit]", &CqlType::Int);
    }
    for (i, clauses) in Clauses::all(&prepared.statement).iter().enumerate() {
        let columns = tables.get(i).map_or(&[][..], |table| &table.columns);
        for (name, term) in clauses.set {
            markers.place(term, name, &type_of(columns, name));
        }
        for relation in clauses.relations() {
            markers.relation(relation, columns);
        }
    }
    markers.found
}

fn type_of(columns: &[(String, CqlType)], column: &str) -> CqlType {
    columns.iter().find(|(name, _)| name == column).map_or(CqlType::Blob, |(_, kind)| kind.clone())
}

struct Markers<'t> {
    /// The name and type of each marker, as far as they are known.
    found: Vec<(String, CqlType)>,
    /// The names that the statement gives.
    names: &'t [Option<String>],
    types: &'t UserTypes,
}

impl Markers<'_> {
    /// Records that `term` is a value of this column. The markers may be inside the term.
    fn place(&mut self, term: &Term, column: &str, kind: &CqlType) {
        match term {
            Term::Bind(position) => {
                if let Some(marker) = self.found.get_mut(*position) {
                    let name = self.names.get(*position).and_then(Option::as_deref);
                    *marker = (name.unwrap_or(column).to_owned(), kind.clone());
                }
            }
            Term::Spread(list) => {
                self.place(list, &format!("in({column})"), &CqlType::List(kind.clone().into()));
            }
            Term::List(terms) | Term::Set(terms) => {
                self.place_all(terms, &format!("value({column})"), &inner(kind));
            }
            Term::Map(pairs) => {
                for (at, value) in pairs {
                    self.element(at, std::slice::from_ref(value), column, kind);
                }
            }
            Term::Tuple(terms) => {
                let CqlType::Tuple(kinds) = kind.without_frozen() else {
                    return self.place_all(terms, column, kind);
                };
                for (i, (term, kind)) in terms.iter().zip(kinds.iter()).enumerate() {
                    self.place(term, &format!("{column}[{i}]"), kind);
                }
            }
            Term::Call(function, terms) => self.call(function, terms, column, kind),
            _ => {}
        }
    }

    fn place_all<'a>(
        &mut self,
        terms: impl IntoIterator<Item = &'a Term>,
        column: &str,
        kind: &CqlType,
    ) {
        for term in terms {
            self.place(term, column, kind);
        }
    }

    /// Assigns names and types to the bind markers in the arguments of a call. The parser also
    /// represents three kinds of assignment as calls: `c = c + ?` as `sum`, `c = c - ?` as
    /// `difference`, and `m[k] = ?` as `element`.
    fn call(&mut self, function: &str, terms: &[Term], column: &str, kind: &CqlType) {
        match (function, terms, kind) {
            ("difference", _, CqlType::Map(key, _)) => {
                self.place_all(terms, column, &CqlType::Set(key.clone()));
            }
            ("sum" | "difference", ..) => self.place_all(terms, column, kind),
            ("element", [at, values @ ..], _) => self.element(at, values, column, kind),
            _ => {
                if let Some(argument) = signature::argument(function) {
                    self.place_all(terms, &format!("arg0(system.{function})"), &argument);
                }
            }
        }
    }

    /// Records that `values` belong to the key, the position or the field `at` of this column.
    fn element(&mut self, at: &Term, values: &[Term], column: &str, kind: &CqlType) {
        if let (CqlType::UserType(name), Term::Text(field)) = (kind.without_frozen(), at) {
            let fields = self.types.get(name).map_or(&[][..], Vec::as_slice);
            return self.place_all(values, &format!("{column}.{field}"), &type_of(fields, field));
        }
        let (name, of_key) = key(column, kind);
        self.place(at, &name, &of_key);
        self.place_all(values, &format!("value({column})"), &inner(kind));
    }

    fn relation(&mut self, relation: &Relation, columns: &[(String, CqlType)]) {
        let names = &relation.columns;
        let kinds: Vec<_> = names.iter().map(|name| type_of(columns, name)).collect();
        let (name, kind) = match (names.as_slice(), kinds.as_slice(), relation.operator) {
            _ if relation.of_token => ("partition key token".to_owned(), CqlType::Bigint),
            ([name], [kind], Operator::Contains) => (format!("value({name})"), inner(kind)),
            ([name], [kind], Operator::ContainsKey) => key(name, kind),
            ([name], [kind], _) => (name.clone(), kind.clone()),
            _ if names.len() > TUPLE_COLUMNS_MAX => ("[tuple]".to_owned(), CqlType::Blob),
            _ => (format!("({})", names.join(",")), CqlType::Tuple(kinds.as_slice().into())),
        };
        for term in &relation.terms {
            match term {
                Term::Call(function, parts) if relation.of_token && function == "token" => {
                    for (i, (part, kind)) in parts.iter().zip(&kinds).enumerate() {
                        self.place(part, &format!("arg{i}(system.token)"), kind);
                    }
                }
                Term::Tuple(parts) if names.len() > 1 => {
                    for ((part, name), kind) in parts.iter().zip(names).zip(&kinds) {
                        self.place(part, name, kind);
                    }
                }
                term => self.place(term, &name, &kind),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::cql::parse::{parse, prepare};

    fn bytes(text: &str) -> Bound {
        Bound::Bytes(text.as_bytes().to_vec())
    }

    #[test]
    fn values_take_the_place_of_markers() {
        let prepared = prepare("UPDATE t SET value = :v WHERE key = ?").unwrap();
        let bound = bind(&prepared, &[bytes("a"), Bound::Null].map(|value| (None, value))).unwrap();
        let mut expected = parse("UPDATE t SET value = 1 WHERE key = null").unwrap();
        for_each_term(&mut expected, &mut |term| {
            if matches!(term, Term::Number(_)) {
                *term = Term::Bound(b"a".to_vec());
            }
        });
        assert_eq!(bound, expected);
        assert!(bind(&prepared, &[]).is_err());
        let named = |names: [&str; 2]| {
            [(Some(names[0].to_owned()), Bound::Null), (Some(names[1].to_owned()), bytes("a"))]
        };
        assert_eq!(
            bind(&prepared, &named(["key", "v"])),
            Ok(expected),
            "by name, whatever their order"
        );
        assert!(bind(&prepared, &named(["other", "v"])).is_err(), "no value is taken for another");
    }

    #[test]
    fn a_named_value_counts_for_each_of_its_markers() {
        let with_markers = |count| {
            let text = format!("SELECT * FROM t WHERE k IN ({})", vec![":a"; count].join(","));
            bind(&prepare(&text).unwrap(), &[(None, Bound::Bytes(vec![0; 1 << 20]))])
        };
        assert!(with_markers(16).is_ok());
        assert!(with_markers(40_000).unwrap_err().to_string().contains("more than 16 MiB"));
    }

    fn table() -> ResultSet {
        let columns = [
            ("k", "text"),
            ("c", "int"),
            ("v", "uuid"),
            ("n", "counter"),
            ("p", "place"),
            ("l", "list<int>"),
            ("m", "map<text, frozen<set<int>>>"),
        ];
        let column = |(name, kind): (&str, &str)| (name.to_owned(), kind.parse().unwrap());
        ResultSet {
            keyspace: "ks".to_owned(),
            table: "t".to_owned(),
            columns: columns.map(column).into(),
            ..ResultSet::default()
        }
    }

    fn described(text: &str) -> Result<String, CqlError> {
        let types = UserTypes::from([("place".into(), vec![("zip".into(), CqlType::Int)])]);
        let found = describe(&prepare(text).unwrap(), text, &[&table(), &table()], &types)?;
        let texts: Vec<_> = found.iter().map(|(name, kind)| format!("{name} {kind}")).collect();
        Ok(texts.join(", "))
    }

    #[test]
    fn markers_have_the_types_of_their_columns() {
        for (text, expected) in [
            (
                "SELECT * FROM t WHERE k = ? AND c IN ? AND v IN (:a) AND token(k) > ? LIMIT ?",
                "k text, in(c) list<int>, a uuid, partition key token bigint, [limit] int",
            ),
            (
                "INSERT INTO t (k, l) VALUES (?, [1, ?]) USING TTL ? AND TIMESTAMP :at",
                "k text, value(l) int, [ttl] int, at bigint",
            ),
            ("UPDATE t USING TTL :ttl SET c = ? WHERE k = ?", "ttl int, c int, k text"),
            ("UPDATE t SET n = n + ?, l = l + ? WHERE k = ?", "n counter, l list<int>, k text"),
            (
                "UPDATE t SET m[?] = ?, l[?] = 1 WHERE k = ?",
                "key(m) text, value(m) frozen<set<int>>, idx(l) int, k text",
            ),
            ("INSERT INTO t (k) VALUES (?) IF NOT EXISTS USING TTL ?", "k text, [ttl] int"),
            ("INSERT INTO t JSON ? DEFAULT UNSET", "[json] text"),
            (
                "DELETE FROM t WHERE k = ? IF c = ? AND l[?] > ?",
                "k text, c int, idx(l) int, value(l) int",
            ),
            ("UPDATE t SET m = m - ? WHERE k = 'a' IF EXISTS", "m set<text>"),
            ("UPDATE t SET p = {zip: ?}, p.zip = ? WHERE k = 'a'", "p.zip int, p.zip int"),
            ("SELECT * FROM t WHERE v > minTimeuuid(?)", "arg0(system.mintimeuuid) timestamp"),
            ("SELECT * FROM t WHERE token(k) > token(?)", "arg0(system.token) text"),
            ("SELECT * FROM t WHERE (c, v) > ? AND (c) < (?)", "(c,v) tuple<int, uuid>, c int"),
            ("SELECT * FROM t PER PARTITION LIMIT ?", "[per_partition_limit] int"),
            (
                "BEGIN BATCH DELETE l[?] FROM t WHERE k = ?; INSERT INTO t JSON ? APPLY BATCH",
                "idx(l) int, k text, [json] text",
            ),
            ("DELETE m[?] FROM t WHERE k = ?", "key(m) text, k text"),
            ("SELECT * FROM t WHERE m CONTAINS KEY ?", "key(m) text"),
            ("SELECT * FROM t USING TIMEOUT ?", "[timeout] duration"),
        ] {
            assert_eq!(described(text).unwrap(), expected, "{text}");
        }
    }

    #[test]
    fn a_statement_with_an_unknown_column_cannot_be_prepared() {
        for text in [
            "INSERT INTO t (k, nope) VALUES (?, ?)",
            "UPDATE t SET nope = 1 WHERE k = ?",
            "SELECT k FROM t WHERE nope = ?",
            "DELETE FROM t WHERE k = ? IF nope = ?",
            "BEGIN BATCH DELETE FROM t WHERE k = ? DELETE FROM t WHERE nope = 1 APPLY BATCH",
            "DELETE nope FROM t WHERE k = 'a'",
        ] {
            let error = CqlError::Invalid("Undefined column name nope in table ks.t".to_owned());
            assert_eq!(described(text), Err(error), "{text}");
        }
    }
}
