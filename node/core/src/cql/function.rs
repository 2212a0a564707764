//! The functions that a `SELECT` may call: those that health checks and tools use.

use super::{
    ast::{SelectExpression, Term},
    constant,
    reply::CqlError,
    select::{ColumnRole, TableData},
    signature, token, wire,
};
use crate::{
    ids::{Micros, TimeUuid},
    random::Random,
    value::{CqlType, Value},
};
use std::fmt::Write;

const MILLIS_PER_DAY: i64 = 24 * 60 * 60 * 1000;

/// The number that a value of type `date` has on 1970-01-01.
const EPOCH_DATE: i64 = 1 << 31;

/// The time of a statement, and random numbers for the ids that it makes.
#[derive(Clone, Debug)]
pub struct Moment {
    wall: Micros,
    random: Random,
}

impl Moment {
    /// Two statements of the same microsecond need different seeds.
    pub const fn new(wall: Micros, seed: u64) -> Self {
        Self { wall, random: Random::seeded(seed) }
    }
}

/// A value that is computed for each row of a result.
#[derive(Clone, Debug, PartialEq)]
pub struct Computed {
    /// The name of its column, as ScyllaDB writes it.
    pub name: String,
    /// Its type.
    pub kind: CqlType,
    source: Source,
}

#[derive(Clone, Debug, PartialEq)]
enum Source {
    Column(usize),
    /// A value of a map, by its key.
    Element(usize, Value),
    Now,
    /// No cell has a write time or expires. Also a value of a table that has no rows.
    Null,
    Uuid,
    /// The token of the partition key, whose columns have these positions.
    Token(Vec<usize>),
    Converted(Box<Computed>),
}

impl Computed {
    /// Resolves the columns and functions in `expression`. Returns an error if a column is missing
    /// from the table, or if a function does not exist for the types of its arguments.
    pub fn new(table: &TableData, expression: &SelectExpression) -> Result<Self, CqlError> {
        match expression {
            SelectExpression::Column(column) => {
                let position = table.position(column)?;
                let kind = table.kind(position).clone();
                Ok(Self { name: column.clone(), kind, source: Source::Column(position) })
            }
            SelectExpression::Element(column, key) => Self::element(table, column, key),
            SelectExpression::Field(value, fields) => fields
                .iter()
                .try_fold(Self::new(table, value)?, |value, name| value.field(table, name)),
            SelectExpression::Cast(value, kind) => {
                let value = Self::new(table, value)?;
                let name = format!("cast({} as {kind})", value.name);
                if !can_cast(&value.kind, kind) {
                    let from = &value.kind;
                    return Err(CqlError::Invalid(format!("{from} cannot be cast to {kind}")));
                }
                if matches!(kind, CqlType::Decimal | CqlType::Varint) {
                    table.check_empty(&name)?;
                }
                Ok(value.converted(name, kind.clone()))
            }
            SelectExpression::Call(function, arguments) => {
                let arguments = arguments.iter().map(|argument| Self::new(table, argument));
                Self::call(table, function, arguments.collect::<Result<_, _>>()?)
            }
            SelectExpression::CountAll | SelectExpression::Count(_) => {
                Err(CqlError::Invalid("count cannot be an argument of a function".to_owned()))
            }
        }
    }

    /// The position of the column if this is a plain column.
    pub const fn column(&self) -> Option<usize> {
        if let Source::Column(position) = self.source { Some(position) } else { None }
    }

    fn element(table: &TableData, column: &str, key: &Term) -> Result<Self, CqlError> {
        let position = table.position(column)?;
        let CqlType::Map(of_key, kind) = table.kind(position).without_frozen() else {
            return Err(CqlError::Invalid(format!("Column {column} is not a map")));
        };
        let null = || CqlError::Invalid(format!("Invalid null value for a key of {column}"));
        let value = constant::value(column, key, of_key)?.ok_or_else(null)?;
        let name = format!("{column}[{}]", text(&value, of_key).unwrap_or_default());
        Ok(Self { name, kind: kind.as_ref().clone(), source: Source::Element(position, value) })
    }

    fn call(table: &TableData, function: &str, arguments: Vec<Self>) -> Result<Self, CqlError> {
        let names: Vec<_> = arguments.iter().map(|argument| argument.name.as_str()).collect();
        let name = format!("system.{function}({})", names.join(", "));
        let now = || Self { name: String::new(), kind: CqlType::Timeuuid, source: Source::Now };
        let kinds: Vec<_> =
            arguments.iter().map(|argument| argument.kind.without_frozen()).collect();
        let is_time = match kinds.as_slice() {
            [CqlType::Timeuuid] => true,
            [CqlType::Timestamp | CqlType::Date] => !function.ends_with("of"),
            _ => false,
        };
        let result = match function {
            "now" | "currenttimeuuid" if kinds.is_empty() => return Ok(Self { name, ..now() }),
            "uuid" if kinds.is_empty() => {
                return Ok(Self { name, kind: CqlType::Uuid, source: Source::Uuid });
            }
            "currenttimestamp" if kinds.is_empty() => {
                return Ok(now().converted(name, CqlType::Timestamp));
            }
            "currentdate" if kinds.is_empty() => return Ok(now().converted(name, CqlType::Date)),
            "currenttime" if kinds.is_empty() => return Ok(now().converted(name, CqlType::Time)),
            "writetime" => return Self::of_cell(table, function, &arguments, CqlType::Bigint),
            "ttl" => return Self::of_cell(table, function, &arguments, CqlType::Int),
            "token" => return Self::token(table, name, &arguments),
            "totimestamp" | "dateof" if is_time => CqlType::Timestamp,
            "todate" if is_time => CqlType::Date,
            "tounixtimestamp" | "unixtimestampof" if is_time => CqlType::Bigint,
            _ => {
                if let Some(kind) = signature::result(function, &kinds) {
                    table.check_empty(function)?;
                    return Ok(Self { name, kind, source: Source::Null });
                }
                let kinds: Vec<_> = kinds.into_iter().map(ToString::to_string).collect();
                return Err(CqlError::Invalid(format!(
                    "Unknown function '{function}({})': check its name and its arguments",
                    kinds.join(", ")
                )));
            }
        };
        let argument = arguments.into_iter().next().unwrap_or_else(now);
        Ok(argument.converted(name, result))
    }

    /// A field of a user type. Only the empty tables of users have such types.
    fn field(self, table: &TableData, field: &str) -> Result<Self, CqlError> {
        let fields = match self.kind.without_frozen() {
            CqlType::UserType(name) => table.user_types.get(name),
            _ => None,
        };
        let Some((_, kind)) = fields.into_iter().flatten().find(|(name, _)| name == field) else {
            let Self { name, kind, .. } = self;
            return Err(CqlError::Invalid(format!("{name} of type {kind} has no field {field}")));
        };
        Ok(Self { name: self.name + "." + field, kind: kind.clone(), source: Source::Null })
    }

    /// `WRITETIME` or `TTL`, which need a column that is stored as one cell.
    fn of_cell(
        table: &TableData,
        function: &str,
        arguments: &[Self],
        kind: CqlType,
    ) -> Result<Self, CqlError> {
        let [Self { name, kind: stored, source: Source::Column(position) }] = arguments else {
            return Err(CqlError::Syntax(format!("{function} takes the name of one column")));
        };
        let obstacle = match (table.role(*position), stored) {
            (ColumnRole::PartitionKey | ColumnRole::Clustering { .. }, _) => "PRIMARY KEY part",
            (_, CqlType::List(_) | CqlType::Set(_) | CqlType::Map(..) | CqlType::UserType(_)) => {
                "non-frozen column"
            }
            _ => {
                return Ok(Self {
                    name: format!("{function}({name})"),
                    kind,
                    source: Source::Null,
                });
            }
        };
        Err(CqlError::Invalid(format!("Cannot use {function} on {obstacle} {name}")))
    }

    fn token(table: &TableData, name: String, arguments: &[Self]) -> Result<Self, CqlError> {
        let key = partition_key(table);
        let named: Option<Vec<_>> = arguments.iter().map(Self::column).collect();
        if named.as_ref() == Some(&key) {
            Ok(Self { name, kind: CqlType::Bigint, source: Source::Token(key) })
        } else {
            Err(CqlError::Invalid(
                "The arguments of token() must be the columns of the partition key".to_owned(),
            ))
        }
    }

    fn converted(self, name: String, kind: CqlType) -> Self {
        Self { name, kind, source: Source::Converted(Box::new(self)) }
    }

    /// Computes the value for a row.
    pub fn value(
        &self,
        table: &TableData,
        row: &[Option<Value>],
        moment: &mut Moment,
    ) -> Option<Value> {
        match &self.source {
            Source::Column(position) => row.get(*position).cloned().flatten(),
            Source::Element(position, key) => match row.get(*position)? {
                Some(Value::Map(pairs)) => {
                    pairs.iter().find(|(k, _)| k == key).map(|(_, value)| value.clone())
                }
                _ => None,
            },
            Source::Null => None,
            Source::Now => Some(Value::Uuid(moment.random.time_uuid(moment.wall).0)),
            Source::Uuid => Some(Value::Uuid(moment.random.uuid())),
            Source::Token(key) => token_of(table, key, row).map(Value::Bigint),
            Source::Converted(inner) => {
                convert(&inner.value(table, row, moment)?, inner.kind.without_frozen(), &self.kind)
            }
        }
    }
}

/// The positions of the columns in the partition key.
pub fn partition_key(table: &TableData) -> Vec<usize> {
    let roles = table.columns.iter().enumerate();
    roles
        .filter(|(_, (_, _, role))| *role == ColumnRole::PartitionKey)
        .map(|(position, _)| position)
        .collect()
}

/// The token of a row, by which a database chooses the nodes that store the row.
pub fn token_of(table: &TableData, key: &[usize], row: &[Option<Value>]) -> Option<i64> {
    let parts = key.iter().map(|position| {
        let value = row.get(*position)?.as_ref()?;
        wire::encode(value, table.kind(*position)).ok()
    });
    Some(token::token(&parts.collect::<Option<Vec<_>>>()?))
}

pub(super) const fn is_number(kind: &CqlType) -> bool {
    matches!(
        kind,
        CqlType::Tinyint
            | CqlType::Smallint
            | CqlType::Int
            | CqlType::Bigint
            | CqlType::Counter
            | CqlType::Float
            | CqlType::Double
            | CqlType::Decimal
            | CqlType::Varint
    )
}

fn can_cast(from: &CqlType, to: &CqlType) -> bool {
    let from = from.without_frozen();
    let is_text = |kind: &CqlType| matches!(kind, CqlType::Text | CqlType::Ascii);
    let has_text = is_number(from)
        || is_text(from)
        || matches!(
            from,
            CqlType::Boolean
                | CqlType::Uuid
                | CqlType::Timeuuid
                | CqlType::Inet
                | CqlType::Timestamp
                | CqlType::Date
        );
    match to {
        _ if from == to => true,
        CqlType::Text => has_text,
        CqlType::Ascii => has_text && *from != CqlType::Text,
        CqlType::Timestamp => matches!(from, CqlType::Timeuuid | CqlType::Date),
        CqlType::Date => matches!(from, CqlType::Timeuuid | CqlType::Timestamp),
        CqlType::Counter => false,
        to => is_number(from) && is_number(to),
    }
}

/// Converts a value to another type. `None` if there is no conversion.
fn convert(value: &Value, from: &CqlType, to: &CqlType) -> Option<Value> {
    if from == to {
        return Some(value.clone());
    }
    match to {
        CqlType::Text | CqlType::Ascii => text(value, from).map(Value::Text),
        CqlType::Timestamp => millis(value, from).map(Value::Timestamp),
        CqlType::Date => {
            let days = millis(value, from)?.div_euclid(MILLIS_PER_DAY) + EPOCH_DATE;
            Some(Value::Blob(u32::try_from(days).ok()?.to_be_bytes().to_vec()))
        }
        CqlType::Time => {
            let nanos = millis(value, from)?.rem_euclid(MILLIS_PER_DAY) * 1_000_000;
            Some(Value::Blob(nanos.to_be_bytes().to_vec()))
        }
        CqlType::Bigint if !is_number(from) => millis(value, from).map(Value::Bigint),
        _ => number(value, to),
    }
}

/// A point in time as milliseconds since the Unix epoch.
fn millis(value: &Value, kind: &CqlType) -> Option<i64> {
    match (kind, value) {
        (CqlType::Timeuuid, Value::Uuid(id)) => Some(TimeUuid(*id).micros().0.div_euclid(1000)),
        (_, Value::Timestamp(millis)) => Some(*millis),
        (CqlType::Date, Value::Blob(bytes)) => {
            let days = u32::from_be_bytes(bytes.as_slice().try_into().ok()?);
            Some((i64::from(days) - EPOCH_DATE) * MILLIS_PER_DAY)
        }
        _ => None,
    }
}

/// Converts between numbers. An integer that does not fit keeps its lowest bits, as in ScyllaDB.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    reason = "CAST loses what the other type cannot hold"
)]
fn number(value: &Value, to: &CqlType) -> Option<Value> {
    let (whole, real) = match value {
        Value::Smallint(number) => (i64::from(*number), f64::from(*number)),
        Value::Int(number) => (i64::from(*number), f64::from(*number)),
        Value::Bigint(number) => (*number, *number as f64),
        Value::Double(real) | Value::Float(real) => (f64::from(*real) as i64, f64::from(*real)),
        _ => return None,
    };
    Some(match to {
        CqlType::Tinyint => Value::Smallint((whole as i8).into()),
        CqlType::Smallint => Value::Smallint(whole as i16),
        CqlType::Int => Value::Int(whole as i32),
        CqlType::Bigint => Value::Bigint(whole),
        CqlType::Double => Value::Double(real.into()),
        CqlType::Float => Value::Float(f64::from(real as f32).into()),
        _ => return None,
    })
}

fn text(value: &Value, kind: &CqlType) -> Option<String> {
    Some(match value {
        Value::Text(text) => text.clone(),
        Value::Smallint(number) => number.to_string(),
        Value::Int(number) => number.to_string(),
        Value::Bigint(number) => number.to_string(),
        Value::Boolean(truth) => truth.to_string(),
        Value::Double(real) | Value::Float(real) => f64::from(*real).to_string(),
        Value::Uuid(id) => id.to_string(),
        Value::Inet(ip) => ip.to_string(),
        Value::Timestamp(_) => {
            let millis = millis(value, kind)?;
            let mut text = date(millis);
            let (seconds, millis) =
                (millis.rem_euclid(MILLIS_PER_DAY) / 1000, millis.rem_euclid(1000));
            let (hours, minutes) = (seconds / 3600, seconds / 60 % 60);
            let _ = write!(text, "T{hours:02}:{minutes:02}:{:02}.{millis:03}Z", seconds % 60);
            text
        }
        Value::Blob(_) if *kind == CqlType::Date => date(millis(value, kind)?),
        _ => return None,
    })
}

/// Formats the date of a timestamp as `2024-02-29`. The calculation uses years that begin on 1
/// March, so that a leap day is the last day of its year.
fn date(millis: i64) -> String {
    const DAYS_TO_EPOCH: i64 = 719_468;
    const DAYS_PER_ERA: i64 = 146_097;
    let days = millis.div_euclid(MILLIS_PER_DAY) + DAYS_TO_EPOCH;
    let (era, day) = (days.div_euclid(DAYS_PER_ERA), days.rem_euclid(DAYS_PER_ERA));
    let year = (day - day / 1460 + day / 36_524 - day / 146_096) / 365;
    let day_of_year = day - (365 * year + year / 4 - year / 100);
    let shifted = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * shifted + 2) / 5 + 1;
    let month = if shifted < 10 { shifted + 3 } else { shifted - 9 };
    let year = year + era * 400 + i64::from(month <= 2);
    format!("{year:04}-{month:02}-{day:02}")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::cql::{ast::Statement, parse::parse, select::select};

    /// 2024-02-29T12:34:56.789Z
    const WALL: Micros = Micros(1_709_210_096_789_000);

    fn table() -> TableData {
        let column = |name: &str, kind: &str, role| (name.to_owned(), kind.parse().unwrap(), role);
        TableData {
            keyspace: "ks".to_owned(),
            table: "t".to_owned(),
            columns: vec![
                column("key", "text", ColumnRole::PartitionKey),
                column("n", "int", ColumnRole::Regular),
                column("m", "map<text, text>", ColumnRole::Regular),
            ],
            user_types: wire::UserTypes::new(),
            rows: vec![vec![
                Some(Value::text("123")),
                Some(Value::Int(300)),
                Some(Value::text_map([("class", "Simple")])),
            ]],
        }
    }

    fn ask(items: &str) -> Result<(String, Value), CqlError> {
        let Statement::Select(statement) = parse(&format!("SELECT {items} FROM t")).unwrap() else {
            unreachable!()
        };
        let set = select(&table(), &statement, Moment::new(WALL, 7))?;
        let (name, kind) = &set.columns[0];
        let value = set.rows[0][0].clone().unwrap();
        assert!(wire::encode(&value, kind).is_ok(), "{value:?} is no {kind}");
        Ok((format!("{name} {kind}"), value))
    }

    #[test]
    fn functions_of_time_agree_with_each_other() {
        let (name, Value::Uuid(now)) = ask("now()").unwrap() else { unreachable!() };
        assert_eq!((name.as_str(), TimeUuid(now).micros()), ("system.now() timeuuid", WALL));
        let cases = [
            ("toTimestamp(now())", "system.totimestamp(system.now()) timestamp"),
            ("currentTimestamp()", "system.currenttimestamp() timestamp"),
            ("dateOf(now())", "system.dateof(system.now()) timestamp"),
        ];
        for (item, name) in cases {
            assert_eq!(ask(item).unwrap(), (name.to_owned(), Value::Timestamp(WALL.0 / 1000)));
        }
        let unix = Value::Bigint(WALL.0 / 1000);
        assert_eq!(ask("toUnixTimestamp(currentTimestamp())").unwrap().1, unix);
        let text = |item: &str| ask(item).unwrap().1;
        assert_eq!(text("CAST(toDate(now()) AS text)"), Value::text("2024-02-29"));
        let time = Value::text("2024-02-29T12:34:56.789Z");
        assert_eq!(text("CAST(currentTimestamp() AS text)"), time);
        assert!(ask("currentTime()").is_ok() && ask("currentDate()").is_ok());
    }

    #[test]
    fn dates_before_and_after_the_epoch() {
        for (days, expected) in [
            (0, "1970-01-01"),
            (-1, "1969-12-31"),
            (59, "1970-03-01"),
            (11_016, "2000-02-29"),
            (11_017, "2000-03-01"),
            (47_540, "2100-02-28"),
            (47_541, "2100-03-01"),
        ] {
            assert_eq!(date(days * MILLIS_PER_DAY), expected);
        }
    }

    #[test]
    fn casts_elements_and_tokens() {
        assert_eq!(
            ask("CAST(n AS text)").unwrap(),
            ("cast(n as text) text".to_owned(), Value::text("300"))
        );
        assert_eq!(ask("cast(n as tinyint)").unwrap().1, Value::Smallint(44));
        assert_eq!(ask("cast(n as double)").unwrap().1, Value::Double(300.0.into()));
        assert_eq!(ask("m['class']").unwrap().1, Value::text("Simple"));
        assert_eq!(
            ask("token(key)").unwrap(),
            ("system.token(key) bigint".to_owned(), Value::Bigint(-7_468_325_962_851_647_638))
        );
        assert!(matches!(ask("uuid()").unwrap().1, Value::Uuid(id) if id.get_version_num() == 4));
    }

    #[test]
    fn what_makes_no_sense_is_refused() {
        for item in [
            "sum(key)",
            "toJson(n)",
            "writetime(key)",
            "ttl(m)",
            "n.field",
            "now(n)",
            "toTimestamp(n)",
            "dateOf(currentTimestamp())",
            "token(n)",
            "token()",
            "cast(m as text)",
            "cast(key as int)",
            "n['a']",
            "m[1]",
            "toTimestamp(nope)",
        ] {
            assert!(matches!(ask(item), Err(CqlError::Invalid(_))), "{item}");
        }
    }
}
