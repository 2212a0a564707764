//! CREATE, ALTER and DROP KEYSPACE.

use super::{
    Draft, Outcome, check_modifiable, check_name, invalid, misconfigured, option_values, options,
};
use crate::{
    cql::{
        ast::{AlterKeyspace, CreateKeyspace, Drop, Options},
        reply::{CqlError, SchemaChange, SchemaTarget},
    },
    schema::{RowKey, SchemaTable},
    value::Value,
};
use std::collections::BTreeMap;

type Given = BTreeMap<String, String>;

pub(super) fn create(mut draft: Draft, create: &CreateKeyspace) -> Outcome {
    let name = &create.name;
    if check_modifiable(&name.to_ascii_lowercase()).is_err() {
        return invalid(format!("Cannot create keyspace {name}: the system reserves this name"));
    }
    check_name("keyspace", name)?;
    if !check_options(&create.options)? {
        return misconfigured("Missing mandatory replication strategy class");
    }
    draft.put(SchemaTable::Keyspaces, [name], "durable_writes", Value::Boolean(true));
    write_options(&mut draft, name, &Keyspace::default(), &create.options)?;
    if draft.schema.has_keyspace(name) {
        return if create.if_not_exists { Ok(None) } else { Err(already_exists(name)) };
    }
    Ok(Some(draft.done(SchemaChange::Created, SchemaTarget::Keyspace, name, "")))
}

pub(super) fn alter(mut draft: Draft, alter: &AlterKeyspace) -> Outcome {
    let name = &alter.name;
    check_modifiable(name)?;
    check_options(&alter.options)?;
    if !draft.schema.has_keyspace(name) {
        return if alter.if_exists {
            Ok(None)
        } else {
            invalid(format!("Keyspace '{name}' does not exist"))
        };
    }
    let former = Keyspace::of(&draft, name);
    write_options(&mut draft, name, &former, &alter.options)?;
    Ok(Some(draft.done(SchemaChange::Updated, SchemaTarget::Keyspace, name, "")))
}

pub(super) fn drop(mut draft: Draft, drop: &Drop) -> Outcome {
    let name = &drop.name.name;
    check_modifiable(name)?;
    if !draft.schema.has_keyspace(name) {
        return if drop.if_exists {
            Ok(None)
        } else {
            misconfigured(format!("Cannot drop non existing keyspace '{name}'."))
        };
    }
    for table in SchemaTable::ALL {
        draft.delete(table, [name]);
    }
    Ok(Some(draft.done(SchemaChange::Dropped, SchemaTarget::Keyspace, name, "")))
}

fn already_exists(name: &str) -> CqlError {
    let message = format!("Cannot add existing keyspace \"{name}\"");
    CqlError::AlreadyExists { message, keyspace: name.to_owned(), table: String::new() }
}

/// Checks what does not depend on the keyspace. Returns whether the options name a replication
/// strategy.
fn check_options(options: &Options) -> Result<bool, CqlError> {
    options::check_names(options, &["replication", "durable_writes", "tablets", "storage"])?;
    match given_map(options, "replication")? {
        Some(given) if given.contains_key("class") => Ok(true),
        Some(given) if !given.is_empty() => {
            misconfigured("Missing mandatory replication strategy class")
        }
        _ => Ok(false),
    }
}

fn given_map(options: &Options, wanted: &str) -> Result<Option<Given>, CqlError> {
    let given = options.iter().find(|(option, _)| option == wanted);
    given.map(|(option, term)| options::text_map(option, term)).transpose()
}

fn write_options(
    draft: &mut Draft,
    name: &str,
    former: &Keyspace,
    options: &Options,
) -> Result<(), CqlError> {
    let map = |wanted| given_map(options, wanted);
    let tablets = map("tablets")?.filter(|given| !given.is_empty());
    if let Some(given) = map("replication")? {
        former.check_altered(&given, tablets.as_ref())?;
        let replication = replication(name, given, former, draft.context.data_centers)?;
        draft.put(SchemaTable::Keyspaces, [name], "replication", Value::text_map(replication));
    }
    if let Some((option, term)) = options.iter().find(|(option, _)| option == "durable_writes") {
        let durable = Value::Boolean(option_values::is_true(&options::scalar(option, term)?));
        draft.put(SchemaTable::Keyspaces, [name], "durable_writes", durable);
    }
    if let Some(given) = tablets {
        write_tablets(draft, name, former, &given)?;
    }
    if let Some(given) = map("storage")? {
        write_storage(draft, name, former, given)?;
    }
    Ok(())
}

/// The stored properties of a keyspace before the statement. The default value represents a
/// keyspace that does not exist yet.
#[derive(Default)]
struct Keyspace {
    exists: bool,
    replication: Given,
    has_tablets: bool,
    /// The type of the storage with its options. Empty if files are stored locally.
    storage: Given,
}

impl Keyspace {
    fn of(draft: &Draft, name: &str) -> Self {
        let schema = draft.schema;
        let more = RowKey::new(SchemaTable::ScyllaKeyspaces, [name]);
        let mut storage = schema.text_map(&more, "storage_options");
        let kind = schema.text(&more, "storage_type");
        if !matches!(kind.as_str(), "" | "LOCAL") {
            storage.insert("type".to_owned(), kind);
        }
        Self {
            exists: true,
            replication: schema
                .text_map(&RowKey::new(SchemaTable::Keyspaces, [name]), "replication"),
            has_tablets: schema.rows().value(&more, "initial_tablets").is_some(),
            storage,
        }
    }

    /// Checks a new replication (`given`) against the tablets of an existing keyspace. In ScyllaDB,
    /// one statement can raise or lower a replication factor of a keyspace with tablets by at most 1.
    fn check_altered(&self, given: &Given, tablets: Option<&Given>) -> Result<(), CqlError> {
        let can_have = given.get("class").is_none_or(|it| it.ends_with("NetworkTopologyStrategy"));
        let is_asked = tablets.is_some_and(|it| it.get("enabled").is_none_or(|on| on == "true"));
        if self.exists && self.has_tablets != (can_have && (self.has_tablets || is_asked)) {
            return invalid("Cannot alter replication strategy vnode/tablets flavor");
        }
        if !self.has_tablets {
            return Ok(());
        }
        if given.contains_key("replication_factor") {
            return invalid(
                "'replication_factor' tag is not allowed when executing ALTER KEYSPACE with \
                 tablets, please list the DCs explicitly",
            );
        }
        let factor = |factor: &String| factor.parse::<i32>().unwrap_or_default();
        let is_leap = |(data_center, new): (&String, &String)| {
            let former = self.replication.get(data_center).filter(|_| data_center != "class");
            former.is_some_and(|former| factor(former).abs_diff(factor(new)) > 1)
        };
        if given.iter().any(is_leap) {
            return invalid("Cannot modify replication factor of any DC by more than 1 at a time.");
        }
        Ok(())
    }
}

/// The package of the replication strategies. A class name without a package belongs to it.
const LOCATOR: &str = "org.apache.cassandra.locator.";

fn replication(
    keyspace: &str,
    mut given: Given,
    former: &Keyspace,
    data_centers: &[String],
) -> Result<Given, CqlError> {
    let Some(class) = given.remove("class") else {
        return misconfigured("Missing mandatory replication strategy class");
    };
    let short = class.strip_prefix(LOCATOR).unwrap_or(&class);
    let known: Vec<&str> = match short {
        "SimpleStrategy" if given.contains_key("replication_factor") => vec!["replication_factor"],
        "SimpleStrategy" => {
            return misconfigured("SimpleStrategy requires a replication_factor strategy option.");
        }
        "NetworkTopologyStrategy" => {
            expand(&mut given, former, data_centers)?;
            data_centers.iter().map(String::as_str).collect()
        }
        "EverywhereStrategy" | "LocalStrategy" => Vec::new(),
        _ => {
            return misconfigured(format!(
                "Unable to find replication strategy class '{LOCATOR}{short}'"
            ));
        }
    };
    if !known.is_empty() {
        if let Some(other) = given.keys().find(|option| !known.contains(&option.as_str())) {
            return misconfigured(format!(
                "Unrecognized strategy option {{{other}}} passed to {short} for keyspace {keyspace}"
            ));
        }
        given.values().try_for_each(|factor| check_factor(factor))?;
    }
    given.insert("class".to_owned(), format!("{LOCATOR}{short}"));
    Ok(given)
}

/// Expands `replication_factor` into a factor for each data center that the statement does not
/// list. If the keyspace already has a factor for such a data center, that factor stays. If the
/// statement gives no factor at all, uses the keyspace's existing `replication_factor`.
fn expand(given: &mut Given, former: &Keyspace, data_centers: &[String]) -> Result<(), CqlError> {
    given.values().try_for_each(|factor| check_factor(factor))?;
    if data_centers.is_empty() {
        return Ok(());
    }
    let inherited = former.replication.get("replication_factor").filter(|_| given.is_empty());
    let Some(factor) = given.remove("replication_factor").or_else(|| inherited.cloned()) else {
        return if given.is_empty() {
            misconfigured("Configuration for at least one datacenter must be present")
        } else {
            Ok(())
        };
    };
    for data_center in data_centers {
        let kept = former.replication.get(data_center).unwrap_or(&factor);
        given.entry(data_center.clone()).or_insert_with(|| kept.clone());
    }
    Ok(())
}

fn check_factor(factor: &str) -> Result<(), CqlError> {
    if factor.chars().all(|c| c.is_ascii_digit()) && factor.parse::<i32>().is_ok() {
        return Ok(());
    }
    misconfigured(format!("Replication factor must be numeric and non-negative, found '{factor}'"))
}

/// Stores whether the keyspace uses tablets, and the initial number of tablets. Only a keyspace
/// with `NetworkTopologyStrategy` can have tablets. Tablets cannot be enabled or disabled for an
/// existing keyspace.
fn write_tablets(
    draft: &mut Draft,
    name: &str,
    former: &Keyspace,
    given: &Given,
) -> Result<(), CqlError> {
    let is_off = given.get("enabled").is_some_and(|enabled| enabled == "false");
    let key = RowKey::new(SchemaTable::Keyspaces, [name]);
    let replication = draft.rows.value(&key, "replication");
    let replication = replication.or_else(|| draft.schema.rows().value(&key, "replication"));
    let can_have = matches!(replication, Some(Value::Map(pairs))
        if pairs.contains(&class_pair("NetworkTopologyStrategy")));
    if can_have && !is_off {
        let initial = initial_tablets(given)?;
        if former.exists && !former.has_tablets {
            return invalid("Cannot alter replication strategy vnode/tablets flavor");
        }
        draft.put(SchemaTable::ScyllaKeyspaces, [name], "initial_tablets", Value::Int(initial));
    } else if is_off {
        if former.has_tablets {
            return invalid("Cannot alter replication strategy vnode/tablets flavor");
        }
        draft.put(SchemaTable::ScyllaKeyspaces, [name], TABLETS_ENABLED, Value::Boolean(false));
    }
    Ok(())
}

/// The column that remembers `tablets = {'enabled': false}`. `system_schema` does not show it.
pub(in crate::schema) const TABLETS_ENABLED: &str = "tablets_enabled";

fn class_pair(strategy: &str) -> (Value, Value) {
    (Value::text("class"), Value::text(format!("{LOCATOR}{strategy}")))
}

fn initial_tablets(given: &Given) -> Result<i32, CqlError> {
    if let Some(other) =
        given.keys().find(|option| !matches!(option.as_str(), "enabled" | "initial"))
    {
        return misconfigured(format!("Unrecognized tablets option {other}"));
    }
    if let Some(enabled) = given.get("enabled").filter(|enabled| *enabled != "true") {
        return misconfigured(format!(
            "Tablets enabled value must be true or false; found: {enabled}"
        ));
    }
    let initial = given.get("initial").map_or("0", String::as_str);
    match initial.parse::<i32>() {
        Ok(initial @ 0..) => Ok(initial),
        _ => misconfigured(format!(
            "Initial number of tablets should be numeric and not negative; found {initial}"
        )),
    }
}

fn write_storage(
    draft: &mut Draft,
    name: &str,
    former: &Keyspace,
    mut given: Given,
) -> Result<(), CqlError> {
    let Some(kind) = given.remove("type") else { return Ok(()) };
    let wanted: &[&str] = match kind.as_str() {
        "LOCAL" => &[],
        "S3" => &["bucket", "endpoint"],
        _ => return invalid(format!("Unknown storage type: {kind}")),
    };
    if !given.keys().eq(wanted) {
        return invalid(format!(
            "Storage type {kind} must have exactly these options: ({})",
            wanted.join(", ")
        ));
    }
    let mut after = given.clone();
    if kind != "LOCAL" {
        after.insert("type".to_owned(), kind.clone());
    }
    if former.exists && former.storage != after {
        return invalid("Cannot alter storage options");
    }
    draft.put(SchemaTable::ScyllaKeyspaces, [name], "storage_type", Value::text(kind));
    draft.put(SchemaTable::ScyllaKeyspaces, [name], "storage_options", Value::text_map(given));
    Ok(())
}
