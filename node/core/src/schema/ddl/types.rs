//! CREATE, ALTER and DROP TYPE, and which types a column may have.

use super::{Draft, Outcome, compatible::Comparison, invalid, table};
use crate::{
    cql::{
        ast::{AlterType, CreateType, Drop, TypeChange},
        lexer,
        reply::{CqlError, SchemaChange, SchemaTarget},
    },
    schema::{Column, ColumnRole, Index, SchemaTable, Table},
    value::{CqlType, Value},
};
use std::{collections::BTreeSet, sync::Arc};

type Fields = Vec<(String, CqlType)>;

pub(super) fn create(mut draft: Draft, create: &CreateType) -> Outcome {
    let keyspace = draft.keyspace_of(&create.name)?;
    draft.check_keyspace(&keyspace)?;
    let name = &create.name.name;
    table::check_count(name, create.fields.len())?;
    // ScyllaDB looks up the types of the fields only if the user type is new.
    create.fields.iter().try_for_each(|(field, kind)| check_field(field, kind))?;
    if draft.schema.user_type(&keyspace, name).is_some() {
        let exists = || invalid(format!("A user type of name {keyspace}.{name} already exists"));
        return if create.if_not_exists { Ok(None) } else { exists() };
    }
    let fields = create.fields.iter().map(|(field, kind)| {
        of_field(&draft, &keyspace, name, field, kind).map(|kind| (field.clone(), kind))
    });
    let fields = fields.collect::<Result<_, _>>()?;
    write_fields(&mut draft, &keyspace, name, &fields)?;
    Ok(Some(draft.done(SchemaChange::Created, SchemaTarget::Type, &keyspace, name)))
}

pub(super) fn alter(mut draft: Draft, alter: &AlterType) -> Outcome {
    let keyspace = draft.keyspace_of(&alter.name)?;
    let name = &alter.name.name;
    let Some(fields) = draft.schema.user_type(&keyspace, name) else {
        return if alter.if_exists {
            Ok(None)
        } else {
            invalid(format!("No user type named {keyspace}.{name} exists."))
        };
    };
    let Some(fields) = changed(&draft, &keyspace, name, fields, &alter.change)? else {
        return Ok(None);
    };
    check_keys(&draft, &keyspace, name, |_, column| column.role == ColumnRole::PartitionKey)?;
    write_fields(&mut draft, &keyspace, name, &fields)?;
    Ok(Some(draft.done(SchemaChange::Updated, SchemaTarget::Type, &keyspace, name)))
}

/// The fields after a change. `None` if it changes nothing.
fn changed(
    draft: &Draft,
    keyspace: &str,
    name: &str,
    mut fields: Fields,
    change: &TypeChange,
) -> Result<Option<Fields>, CqlError> {
    let position = |fields: &Fields, field: &str| fields.iter().position(|(name, _)| name == field);
    let unknown = |field: &str| invalid(format!("Unknown field {field} in type {keyspace}.{name}"));
    match change {
        TypeChange::Add { field, kind, if_not_exists } => {
            if position(&fields, field).is_some() {
                let exists = format!(
                    "Cannot add new field {field} to type {keyspace}.{name}: a field of the same \
                     name already exists"
                );
                return if *if_not_exists { Ok(None) } else { invalid(exists) };
            }
            let kind = of_field(draft, keyspace, name, field, kind)?;
            if parts(draft, keyspace, &kind).contains(&CqlType::Duration) {
                let indexes = draft.schema.indexes(keyspace);
                check_keys(draft, keyspace, name, |table, column| {
                    let is_indexed = |index: &Index| {
                        index.table == table.name && index.column().as_ref() == Some(&column.name)
                    };
                    column.role.is_key() || indexes.iter().any(is_indexed)
                })?;
            }
            check_unfrozen(draft, keyspace, name, &kind)?;
            fields.push((field.clone(), kind));
        }
        TypeChange::Retype(field, kind) => {
            let Some(place) = position(&fields, field) else { return unknown(field) };
            let kind = of_field(draft, keyspace, name, field, kind)?;
            let former = &fields[place].1;
            if !Comparison::new(draft.schema, keyspace).sorts(&kind, former) {
                return invalid(format!(
                    "Type {kind} is incompatible with previous type {former} of field {field} in \
                     user type {keyspace}.{name}"
                ));
            }
            fields[place].1 = kind;
        }
        TypeChange::Rename { renames, if_exists } => {
            // All fields are renamed at once: `a TO b AND b TO c` renames two fields.
            let before = fields.clone();
            for (from, to) in renames {
                match position(&before, from) {
                    Some(place) => fields[place].0.clone_from(to),
                    None if *if_exists => {}
                    None => return unknown(from),
                }
            }
            if *if_exists && fields == before {
                return Ok(None);
            }
        }
    }
    Ok(Some(fields))
}

pub(super) fn drop(mut draft: Draft, drop: &Drop) -> Outcome {
    let keyspace = draft.keyspace_of(&drop.name)?;
    let name = &drop.name.name;
    if draft.schema.user_type(&keyspace, name).is_none() {
        return if drop.if_exists {
            Ok(None)
        } else {
            invalid(format!("No user type named {keyspace}.{name} exists."))
        };
    }
    if let Some(user) = user_of(&draft, &keyspace, name) {
        return invalid(format!(
            "Cannot drop user type {keyspace}.{name} as it is still used by {user}"
        ));
    }
    replace_in_dropped_columns(&mut draft, &keyspace, name);
    draft.delete(SchemaTable::Types, [&keyspace, name]);
    Ok(Some(draft.done(SchemaChange::Dropped, SchemaTarget::Type, &keyspace, name)))
}

/// The maximum length in bytes of the text of a type.
const TYPE_TEXT_MAX: usize = 10_000;

/// Whether the schema can store the type, and a statement can name it again. The stored text has a
/// `frozen<…>` around each tuple, so it may nest deeper than the statement did.
fn is_storable(kind: &CqlType) -> bool {
    let text = kind.to_string();
    if CqlType::native(&text).is_some() {
        return true;
    }

    // In a statement, the type stands within the parentheses of the columns.
    text.len() <= TYPE_TEXT_MAX && lexer::is_within_limits(&format!("({text})"))
}

/// Replaces the given user type with a tuple in the types of all dropped columns. The schema keeps
/// a record of each dropped column, which must stay readable after the user type is dropped.
fn replace_in_dropped_columns(draft: &mut Draft, keyspace: &str, name: &str) {
    let tables = draft.schema.names(SchemaTable::Tables, keyspace);
    for table in tables {
        for dropped in draft.schema.dropped_columns(keyspace, &table) {
            if mentions(&dropped.kind, name) {
                let kind = without_type(draft, keyspace, name, &dropped.kind);
                // If user types contain each other several times, the text grows with each dropped
                // type. A blob accepts every value.
                let kind = if is_storable(&kind) { kind } else { CqlType::Blob }.to_string();
                let key = [keyspace, &table, &dropped.name];
                draft.put(SchemaTable::DroppedColumns, key, "type", Value::Text(kind));
            }
        }
    }
}

/// The type, with a tuple in place of the user type `name`.
fn without_type(draft: &Draft, keyspace: &str, name: &str, kind: &CqlType) -> CqlType {
    let shared = |kind: &CqlType| Arc::new(without_type(draft, keyspace, name, kind));
    match kind {
        CqlType::UserType(user_type) if user_type == name => {
            let fields = draft.schema.user_type(keyspace, name).unwrap_or_default();
            let fields = fields.iter().map(|(_, kind)| freeze(kind)).collect();
            CqlType::Frozen(Arc::new(CqlType::Tuple(fields)))
        }
        CqlType::List(element) => CqlType::List(shared(element)),
        CqlType::Set(element) => CqlType::Set(shared(element)),
        CqlType::Map(key, value) => CqlType::Map(shared(key), shared(value)),
        CqlType::Vector(element, length) => CqlType::Vector(shared(element), *length),
        CqlType::Tuple(fields) => {
            let fields = fields.iter().map(|field| without_type(draft, keyspace, name, field));
            CqlType::Tuple(fields.collect())
        }
        CqlType::Frozen(inner) => match without_type(draft, keyspace, name, inner) {
            frozen @ CqlType::Frozen(_) => frozen,
            inner => CqlType::Frozen(Arc::new(inner)),
        },
        other => other.clone(),
    }
}

/// Refuses a change to a user type if a column for which `is_key` returns true contains this type.
fn check_keys(
    draft: &Draft,
    keyspace: &str,
    name: &str,
    is_key: impl Fn(&Table, &Column) -> bool,
) -> Result<(), CqlError> {
    let user = CqlType::UserType(name.to_owned());
    for table in all_tables(draft, keyspace) {
        for column in table.columns.iter().filter(|column| is_key(&table, column)) {
            if parts(draft, keyspace, &column.kind).contains(&user) {
                return invalid(format!(
                    "Cannot change type {keyspace}.{name} because it is used in the column {} \
                     of table {keyspace}.{}",
                    column.name, table.name
                ));
            }
        }
    }
    Ok(())
}

/// Refuses to add a non-frozen collection field to a user type that some column uses without
/// `frozen`. With that field, `CREATE TABLE` would refuse the column, so the output of `DESCRIBE`
/// could no longer recreate the table. `kind` is the type of the new field.
fn check_unfrozen(
    draft: &Draft,
    keyspace: &str,
    name: &str,
    kind: &CqlType,
) -> Result<(), CqlError> {
    let user = CqlType::UserType(name.to_owned());
    let is_user = |table: &Table| table.columns.iter().any(|column| column.kind == user);
    match all_tables(draft, keyspace).find(is_user).filter(|_| is_collection(kind)) {
        Some(table) => invalid(format!(
            "Non-frozen UDTs with nested non-frozen collections are not supported: table \
             {keyspace}.{} has a column of type {keyspace}.{name}",
            table.name
        )),
        None => Ok(()),
    }
}

fn all_tables(draft: &Draft, keyspace: &str) -> impl Iterator<Item = Table> {
    let names =
        [SchemaTable::Tables, SchemaTable::Views].map(|table| draft.schema.names(table, keyspace));
    names.into_iter().flatten().filter_map(|name| draft.schema.table(keyspace, &name))
}

/// The type of a field as it is stored. Fails if a field cannot have this type.
fn of_field(
    draft: &Draft,
    keyspace: &str,
    name: &str,
    field: &str,
    kind: &CqlType,
) -> Result<CqlType, CqlError> {
    let kind = of_column(draft, keyspace, kind)?;
    check_field(field, &kind)?;
    if parts(draft, keyspace, &kind).contains(&CqlType::UserType(name.to_owned())) {
        return invalid(format!(
            "Cannot add new field {field} of type {kind} to type {keyspace}.{name}: \
             {keyspace}.{name} would contain itself"
        ));
    }
    Ok(kind)
}

fn check_field(field: &str, kind: &CqlType) -> Result<(), CqlError> {
    match kind {
        CqlType::Counter => invalid(format!("A user type cannot contain counters: field {field}")),
        CqlType::UserType(_) | CqlType::UserTypeOf { .. } => {
            invalid(format!("A user type cannot contain non-frozen UDTs: field {field}"))
        }
        _ => Ok(()),
    }
}

fn write_fields(
    draft: &mut Draft,
    keyspace: &str,
    name: &str,
    fields: &Fields,
) -> Result<(), CqlError> {
    table::check_count(name, fields.len())?;
    let mut names = BTreeSet::new();
    if let Some((field, _)) = fields.iter().find(|(field, _)| !names.insert(field)) {
        return invalid(format!("Duplicate field name {field} in type {keyspace}.{name}"));
    }
    let (names, kinds) = (
        fields.iter().map(|(field, _)| Value::text(field)),
        fields.iter().map(|(_, kind)| Value::Text(kind.to_string())),
    );
    draft.put(SchemaTable::Types, [keyspace, name], "field_names", Value::List(names.collect()));
    draft.put(SchemaTable::Types, [keyspace, name], "field_types", Value::List(kinds.collect()));
    Ok(())
}

/// A table, view or type that uses a user type.
fn user_of(draft: &Draft, keyspace: &str, name: &str) -> Option<String> {
    let types = draft.schema.names(SchemaTable::Types, keyspace).into_iter();
    let user_type = types.filter(|user| {
        let fields = draft.schema.user_type(keyspace, user).unwrap_or_default();
        fields.iter().any(|(_, kind)| mentions(kind, name))
    });
    let tables =
        [SchemaTable::Tables, SchemaTable::Views].map(|table| draft.schema.names(table, keyspace));
    let table = tables.into_iter().flatten().filter(|user| {
        let table = draft.schema.table(keyspace, user);
        table.is_some_and(|table| table.columns.iter().any(|column| mentions(&column.kind, name)))
    });
    let user_type = user_type.map(|user| format!("user type {keyspace}.{user}"));
    user_type.chain(table.map(|user| format!("table {keyspace}.{user}"))).next()
}

/// Whether a type is this user type or contains it.
fn mentions(kind: &CqlType, name: &str) -> bool {
    named_in(kind).contains(name)
}

/// The user types that a type names.
pub(in crate::schema) fn named_in(kind: &CqlType) -> BTreeSet<String> {
    match kind {
        CqlType::UserType(user_type) => BTreeSet::from([user_type.clone()]),
        CqlType::List(inner)
        | CqlType::Set(inner)
        | CqlType::Frozen(inner)
        | CqlType::Vector(inner, _) => named_in(inner),
        CqlType::Map(key, value) => &named_in(key) | &named_in(value),
        CqlType::Tuple(fields) => fields.iter().flat_map(named_in).collect(),
        _ => BTreeSet::new(),
    }
}

/// The type and all types in it, at any depth. They include those of the fields of user types.
pub(super) fn parts(draft: &Draft, keyspace: &str, kind: &CqlType) -> BTreeSet<CqlType> {
    let (mut parts, mut left) = (BTreeSet::new(), vec![kind.clone()]);
    while let Some(next) = left.pop() {
        if parts.contains(&next) {
            continue;
        }
        match &next {
            CqlType::UserType(name) => {
                let fields = draft.schema.user_type(keyspace, name).unwrap_or_default();
                left.extend(fields.into_iter().map(|(_, kind)| kind));
            }
            CqlType::List(inner)
            | CqlType::Set(inner)
            | CqlType::Frozen(inner)
            | CqlType::Vector(inner, _) => left.push((**inner).clone()),
            CqlType::Map(key, value) => left.extend([(**key).clone(), (**value).clone()]),
            CqlType::Tuple(fields) => left.extend(fields.iter().cloned()),
            _ => {}
        }
        parts.insert(next);
    }
    parts
}

/// Converts a type to the form in which the schema stores it. All tuples become frozen. Collections
/// and user types become frozen if they are inside a tuple, a vector or a frozen type. Fails if the
/// type is invalid, for example because a user type does not exist.
pub(super) fn resolve(draft: &Draft, keyspace: &str, kind: &CqlType) -> Result<CqlType, CqlError> {
    let resolve = |kind: &CqlType| resolve(draft, keyspace, kind);
    match kind {
        CqlType::UserType(name) if draft.schema.user_type(keyspace, name).is_none() => {
            invalid(format!("Unknown type {keyspace}.{name}"))
        }
        CqlType::UserTypeOf { keyspace: other, name } if other != keyspace => invalid(format!(
            "User type {other}.{name} cannot be used in keyspace {keyspace}: a user type can only \
             be used in its own keyspace"
        )),
        CqlType::UserTypeOf { name, .. } => resolve(&CqlType::UserType(name.clone())),
        CqlType::Frozen(inner) => frozen(&resolve(inner)?),
        CqlType::Tuple(fields) if fields.contains(&CqlType::Counter) => {
            invalid("Counters are not allowed inside tuples")
        }
        CqlType::Tuple(fields) => {
            let fields: Result<_, _> =
                fields.iter().map(|field| resolve(field).map(|field| freeze(&field))).collect();
            Ok(CqlType::Frozen(Arc::new(CqlType::Tuple(fields?))))
        }
        CqlType::Vector(_, 0) => invalid("vectors may only have positive dimensions; given 0"),
        CqlType::Vector(element, length) => {
            Ok(CqlType::Vector(Arc::new(freeze(&resolve(element)?)), *length))
        }
        CqlType::List(element) | CqlType::Set(element) if **element == CqlType::Counter => {
            counters_inside(kind)
        }
        CqlType::Map(key, value) if [key, value].iter().any(|part| ***part == CqlType::Counter) => {
            counters_inside(kind)
        }
        CqlType::Map(key, _) if **key == CqlType::Duration => {
            invalid(format!("Durations are not allowed as map keys: {kind}"))
        }
        CqlType::Set(element) if **element == CqlType::Duration => {
            invalid(format!("Durations are not allowed inside sets: {kind}"))
        }
        CqlType::List(element) => Ok(CqlType::List(Arc::new(resolve(element)?))),
        CqlType::Set(element) => Ok(CqlType::Set(Arc::new(resolve(element)?))),
        CqlType::Map(key, value) => {
            Ok(CqlType::Map(Arc::new(resolve(key)?), Arc::new(resolve(value)?)))
        }
        other => Ok(other.clone()),
    }
}

fn counters_inside<T>(kind: &CqlType) -> Result<T, CqlError> {
    invalid(format!("Counters are not allowed inside collections: {kind}"))
}

fn frozen(kind: &CqlType) -> Result<CqlType, CqlError> {
    match freeze(kind) {
        frozen @ (CqlType::Frozen(_) | CqlType::Vector(..)) => Ok(frozen),
        other => invalid(format!(
            "frozen<> is only allowed on collections, tuples, and user-defined types (got {other})"
        )),
    }
}

/// The type, with every part frozen that can be frozen.
fn freeze(kind: &CqlType) -> CqlType {
    let shared = |kind: &CqlType| Arc::new(freeze(kind));
    let inner = match kind {
        CqlType::List(element) => CqlType::List(shared(element)),
        CqlType::Set(element) => CqlType::Set(shared(element)),
        CqlType::Map(key, value) => CqlType::Map(shared(key), shared(value)),
        CqlType::UserType(name) => CqlType::UserType(name.clone()),
        other => return other.clone(),
    };
    CqlType::Frozen(Arc::new(inner))
}

/// The type of a column as it is stored. Fails if a collection contains an unfrozen type.
pub(super) fn of_column(
    draft: &Draft,
    keyspace: &str,
    kind: &CqlType,
) -> Result<CqlType, CqlError> {
    let kind = resolve(draft, keyspace, kind)?;
    if !is_storable(&kind) {
        return invalid(format!(
            "A type may have at most {TYPE_TEXT_MAX} characters and {} levels, with the frozen<> \
             around each tuple and its parts. Give some of its parts a name with CREATE TYPE",
            lexer::NESTING_MAX - 1
        ));
    }

    let parts: &[&CqlType] = match &kind {
        CqlType::List(element) | CqlType::Set(element) => &[element],
        CqlType::Map(key, value) => &[key, value],
        _ => &[],
    };
    for part in parts {
        match part {
            CqlType::UserType(_) => {
                return invalid(format!(
                    "Non-frozen UDTs are not allowed inside collections: {kind}"
                ));
            }
            part if is_collection(part) => {
                return invalid(format!(
                    "Non-frozen collections are not allowed inside collections: {kind}"
                ));
            }
            _ => {}
        }
    }
    Ok(kind)
}

/// Whether this is a collection that is not frozen.
pub(super) const fn is_collection(kind: &CqlType) -> bool {
    matches!(kind, CqlType::List(_) | CqlType::Set(_) | CqlType::Map(..))
}

/// Whether the values of a column with this type are stored in several cells.
pub(super) const fn is_multi_cell(kind: &CqlType) -> bool {
    is_collection(kind) || matches!(kind, CqlType::UserType(_))
}
