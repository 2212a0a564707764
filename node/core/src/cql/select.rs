//! Answers a `SELECT` from a table whose rows are all in memory.
//!
//! System tables are small, so each restriction in `WHERE` is checked on every row.
//! `ALLOW FILTERING` is never required.

use super::{
    ast::{COLUMNS_MAX, Operator, Relation, Select, SelectExpression, SelectItem, Term},
    constant,
    function::{self, Computed, Moment},
    paging::{Page, Position},
    reply::{CqlError, ResultSet},
    wire::UserTypes,
};
use crate::{
    ids::TimeUuid,
    value::{CqlType, Value},
};
use std::{cmp::Ordering, collections::BTreeMap, mem};

/// The maximum memory, in bytes, that the rows of one result may use. A larger result is refused.
/// ScyllaDB limits unpaged results to 100 MB.
pub const RESULT_BYTES_MAX: usize = 96 << 20;

/// The maximum memory, in bytes, of the rows in one page. A page ends early at this limit, but
/// always has at least one row. Drivers usually request 5,000 rows per page, and that many rows of
/// `system_schema.columns` fit within this limit.
const PAGE_BYTES_MAX: usize = 4 << 20;

/// The role of a column in its table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnRole {
    /// Part of the partition key.
    PartitionKey,
    /// Part of the key within a partition.
    Clustering {
        /// Whether the rows of a partition are in descending order of this column.
        descending: bool,
    },
    /// A static column, which has one value for each partition.
    Static,
    /// Any other column.
    Regular,
}

/// A table with all of its rows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TableData {
    /// Its keyspace.
    pub keyspace: String,
    /// Its name.
    pub table: String,
    /// Its columns, in the order that `SELECT *` shows them.
    pub columns: Vec<(String, CqlType, ColumnRole)>,
    /// The user types of its keyspace. Only the selection of a field needs them.
    pub user_types: UserTypes,
    /// Its rows in the order of their primary key, each as long as `columns`.
    pub rows: Vec<Vec<Option<Value>>>,
}

/// The values of a row.
pub type Row = Vec<Option<Value>>;

impl TableData {
    /// The position of a column.
    pub(super) fn position(&self, column: &str) -> Result<usize, CqlError> {
        let unknown = || {
            CqlError::Invalid(format!(
                "Undefined column name {column} in table {}.{}",
                self.keyspace, self.table
            ))
        };
        self.columns.iter().position(|(name, _, _)| name == column).ok_or_else(unknown)
    }

    /// The type of the column at this position.
    pub(super) fn kind(&self, position: usize) -> &CqlType {
        self.columns.get(position).map_or(&CqlType::Blob, |(_, kind, _)| kind)
    }

    /// Refuses a feature for which the node knows the types of the result, but computes no values.
    pub(super) fn check_empty(&self, feature: &str) -> Result<(), CqlError> {
        if self.rows.is_empty() {
            return Ok(());
        }
        Err(CqlError::Invalid(format!("{feature} is not supported for system tables")))
    }

    pub(super) fn role(&self, position: usize) -> ColumnRole {
        self.columns.get(position).map_or(ColumnRole::Regular, |(_, _, role)| *role)
    }
}

/// Runs a `SELECT` on the given table, and returns the matching rows. The caller must pass the
/// table that the statement names in `FROM`.
pub fn select(table: &TableData, select: &Select, moment: Moment) -> Result<ResultSet, CqlError> {
    select_owned(table.clone(), select, moment)
}

/// Like [`select`], but `SELECT *` moves the rows into the result and does not copy them.
pub fn select_owned(
    mut table: TableData,
    select: &Select,
    mut moment: Moment,
) -> Result<ResultSet, CqlError> {
    let outputs = outputs(&table, &select.items)?;
    let conditions = select
        .filter
        .iter()
        .map(|relation| Condition::new(&table, relation))
        .collect::<Result<Vec<_>, _>>()?;
    let partition_limit = limit(select.partition_limit.as_ref())?;
    let limit = limit(select.limit.as_ref())?;
    if select.json || !select.groups.is_empty() {
        Order::new(&table, select, &outputs)?;
        return without_rows(&table, select, outputs);
    }
    let (mut rows, table) = (mem::take(&mut table.rows), &table);
    let order = Order::new(table, select, &outputs)?;
    rows.retain(|row| conditions.iter().all(|condition| condition.holds(table, row)));
    rows.sort_by(|a, b| order.compare(a, b));
    if select.distinct {
        rows.dedup_by(|a, b| order.compare(a, b).is_eq());
    }
    if partition_limit < rows.len() {
        limit_partitions(table, &mut rows, partition_limit);
    }
    if is_by_row(&outputs) {
        order.skip(&mut rows, &select.page, limit);
    }
    let next_after = |count: usize| {
        let last = rows.get(count.checked_sub(1)?).filter(|_| count < rows.len())?;
        Some(order.after(last, select.page.start.rows + count))
    };
    let (rows, next) = if select.items.is_empty() {
        let count = whole_rows_in_page(&rows, select.page.size)?;
        let next = next_after(count);
        rows.truncate(count);
        (rows, next)
    } else {
        let projected = project(table, &outputs, &rows, select.page.size, &mut moment)?;
        let next = next_after(projected.len()).filter(|_| is_by_row(&outputs));
        (projected, next)
    };
    let columns = outputs.into_iter().map(|output| (output.name, output.kind)).collect();
    let (keyspace, name) = (table.keyspace.clone(), table.table.clone());
    Ok(ResultSet { keyspace, table: name, columns, rows, next })
}

/// Answers `SELECT JSON` and `GROUP BY` for a table without rows.
fn without_rows(
    table: &TableData,
    select: &Select,
    outputs: Vec<Output>,
) -> Result<ResultSet, CqlError> {
    table.check_empty(if select.json { "SELECT JSON" } else { "GROUP BY" })?;
    for column in &select.groups {
        if matches!(table.role(table.position(column)?), ColumnRole::Regular | ColumnRole::Static) {
            return Err(CqlError::Invalid(format!("GROUP BY needs key columns, not {column}")));
        }
    }
    if select.groups.is_empty() && !is_by_row(&outputs) {
        return Err(CqlError::Invalid("SELECT JSON of aggregates is not supported".to_owned()));
    }
    let columns = if select.json {
        vec![("[json]".to_owned(), CqlType::Text)]
    } else {
        outputs.into_iter().map(|output| (output.name, output.kind)).collect()
    };
    let (keyspace, table) = (table.keyspace.clone(), table.table.clone());
    Ok(ResultSet { keyspace, table, columns, ..ResultSet::default() })
}

/// Keeps the first `limit` rows of each partition.
fn limit_partitions(table: &TableData, rows: &mut Vec<Row>, limit: usize) {
    let key = function::partition_key(table);
    let mut counts = BTreeMap::<Vec<_>, usize>::new();
    rows.retain(|row| {
        let count = counts.entry(key.iter().map(|i| row.get(*i).cloned()).collect()).or_default();
        *count += 1;
        *count <= limit
    });
}

/// Returns an error if the `WHERE` clause restricts a column that the table does not have.
pub fn check_filter_names(table: &TableData, select: &Select) -> Result<(), CqlError> {
    let mut names = select.filter.iter().flat_map(|relation| &relation.columns);
    names.try_for_each(|name| table.position(name).map(|_| ()))
}

/// A column of the result.
struct Output {
    name: String,
    kind: CqlType,
    source: Source,
}

/// The source of the values in a column of the result.
enum Source {
    Row(Computed),
    CountAll,
    Count(usize),
    /// The value that has this order to all others: `min` or `max`.
    Extreme(Computed, Ordering),
    /// `sum` or `avg` of no rows.
    Zero,
}

fn outputs(table: &TableData, items: &[SelectItem]) -> Result<Vec<Output>, CqlError> {
    if items.len() > COLUMNS_MAX {
        return Err(CqlError::Invalid(format!(
            "The SELECT lists {} columns or functions, but at most {COLUMNS_MAX} are allowed",
            items.len()
        )));
    }
    if items.is_empty() {
        let all = table.columns.iter().map(|(name, _, _)| SelectExpression::Column(name.clone()));
        return all.map(|column| output(table, &column)).collect();
    }
    let named = |item: &SelectItem| {
        let output = output(table, &item.expression)?;
        Ok(Output { name: item.alias.clone().unwrap_or(output.name), ..output })
    };
    items.iter().map(named).collect()
}

fn output(table: &TableData, expression: &SelectExpression) -> Result<Output, CqlError> {
    let (name, source) = match expression {
        SelectExpression::CountAll => ("count".to_owned(), Source::CountAll),
        SelectExpression::Count(column) => {
            (format!("system.count({column})"), Source::Count(table.position(column)?))
        }
        SelectExpression::Call(function, arguments) if is_aggregate(function) => {
            return aggregate(table, function, arguments);
        }
        expression => {
            let computed = Computed::new(table, expression)?;
            return Ok(Output {
                name: computed.name.clone(),
                kind: computed.kind.clone(),
                source: Source::Row(computed),
            });
        }
    };
    Ok(Output { name, kind: CqlType::Bigint, source })
}

/// Whether the function computes one value from all rows. `count` is an expression of its own.
pub(crate) fn is_aggregate(function: &str) -> bool {
    matches!(function, "min" | "max" | "sum" | "avg")
}

fn aggregate(
    table: &TableData,
    function: &str,
    arguments: &[SelectExpression],
) -> Result<Output, CqlError> {
    let [argument] = arguments else {
        return Err(CqlError::Invalid(format!("{function} takes one argument")));
    };
    let value = Computed::new(table, argument)?;
    let (name, kind) = (format!("system.{function}({})", value.name), value.kind.clone());
    let source = match function {
        "min" => Source::Extreme(value, Ordering::Less),
        "max" => Source::Extreme(value, Ordering::Greater),
        _ if function::is_number(&kind) => table.check_empty(function).map(|()| Source::Zero)?,
        _ => return Err(CqlError::Invalid(format!("{function} takes a number, not {kind}"))),
    };
    Ok(Output { name, kind, source })
}

/// Whether the `SELECT` has no aggregate. Its result then has one row for each selected row of the
/// table. With an aggregate, the result is a single row, whose non-aggregate columns come from the
/// first selected row.
fn is_by_row(outputs: &[Output]) -> bool {
    outputs.iter().all(|output| matches!(output.source, Source::Row(_)))
}

/// The number of rows in a page of `SELECT *`, which has the limits of [`project`].
fn whole_rows_in_page(rows: &[Row], size: Option<usize>) -> Result<usize, CqlError> {
    let (rows, mut bytes) = (rows.iter().take(size.unwrap_or(usize::MAX)), 0);
    for (count, row) in rows.clone().enumerate() {
        bytes += row.iter().map(Option::as_ref).map(cell_bytes).sum::<usize>();
        if size.is_some() && bytes > PAGE_BYTES_MAX && count > 0 {
            return Ok(count);
        } else if bytes > RESULT_BYTES_MAX {
            return Err(too_large());
        }
    }
    Ok(rows.len())
}

fn cell_bytes(cell: Option<&Value>) -> usize {
    cell.map_or(size_of::<Value>(), Value::bytes)
}

/// Computes the result from the selected rows. Stops after `size` rows, or earlier if the rows take
/// up [`PAGE_BYTES_MAX`] bytes. If `size` is `None`, the result contains all rows.
fn project(
    table: &TableData,
    outputs: &[Output],
    rows: &[Row],
    size: Option<usize>,
    moment: &mut Moment,
) -> Result<Vec<Row>, CqlError> {
    let count = |counted: usize| Some(Value::Bigint(i64::try_from(counted).unwrap_or(i64::MAX)));
    let has = |row: &Row, position: usize| row.get(position).is_some_and(Option::is_some);
    let mut cell = |output: &Output, row: Option<&Row>| match &output.source {
        Source::Row(computed) => computed.value(table, row?, moment),
        Source::Extreme(computed, wanted) => {
            let values = rows.iter().filter_map(|row| computed.value(table, row, moment));
            values.reduce(|a, b| if compare(&output.kind, &b, &a) == *wanted { b } else { a })
        }
        // A decimal has a scale of four bytes, and then its digits.
        Source::Zero if output.kind == CqlType::Decimal => Some(Value::Blob(vec![0; 5])),
        Source::Zero => constant::value("", &Term::Number("0".into()), &output.kind).ok()?,
        Source::CountAll => count(rows.len()),
        Source::Count(i) => count(rows.iter().filter(|row| has(row, *i)).count()),
    };
    let mut bytes = 0;
    let mut result = |row: Option<&Row>| {
        let mut cells = Row::with_capacity(outputs.len());
        for output in outputs {
            let value = cell(output, row);
            bytes += cell_bytes(value.as_ref());
            if bytes > RESULT_BYTES_MAX {
                return Err(too_large());
            }
            cells.push(value);
        }
        Ok((cells, bytes))
    };
    if !is_by_row(outputs) {
        return Ok(vec![result(rows.first())?.0]);
    }
    let mut projected = Vec::new();
    for row in rows.iter().take(size.unwrap_or(usize::MAX)) {
        let (cells, bytes) = result(Some(row))?;
        if size.is_some() && bytes > PAGE_BYTES_MAX && !projected.is_empty() {
            break;
        }
        projected.push(cells);
    }
    Ok(projected)
}

fn too_large() -> CqlError {
    CqlError::Invalid(format!(
        "The result takes more than {} MiB, which is the limit. Enable paging, or select fewer \
         rows or columns",
        RESULT_BYTES_MAX >> 20
    ))
}

fn limit(term: Option<&Term>) -> Result<usize, CqlError> {
    let Some(term) = term else { return Ok(usize::MAX) };
    match constant::value("[limit]", term, &CqlType::Int)? {
        Some(Value::Int(limit)) => usize::try_from(limit)
            .ok()
            .filter(|limit| *limit > 0)
            .ok_or_else(|| CqlError::Invalid("LIMIT must be strictly positive".to_owned())),
        _ => Ok(usize::MAX),
    }
}

/// The order of the rows of a result.
struct Order<'t> {
    table: &'t TableData,
    /// The columns by which the result is sorted. Each entry holds the position of a column, and
    /// `true` if the column is sorted in descending order. The columns of `ORDER BY` come before
    /// those of the primary key.
    columns: Vec<(usize, bool)>,
}

impl<'t> Order<'t> {
    fn new(table: &'t TableData, select: &Select, outputs: &[Output]) -> Result<Self, CqlError> {
        let mut columns = Vec::new();
        for (column, descends) in &select.order {
            let position = table.position(column)?;
            if !matches!(table.role(position), ColumnRole::Clustering { .. }) {
                return Err(CqlError::Invalid(format!(
                    "Order by is currently only supported on the clustered columns of the PRIMARY \
                     KEY, got {column}"
                )));
            }
            columns.push((position, *descends));
        }
        if select.distinct {
            check_distinct(table, outputs)?;
        }
        let of_key = |(position, (_, _, role)): (usize, &(_, _, ColumnRole))| match role {
            ColumnRole::PartitionKey => Some((position, false)),
            ColumnRole::Clustering { descending } if !select.distinct => {
                Some((position, *descending))
            }
            _ => None,
        };
        columns.extend(table.columns.iter().enumerate().filter_map(of_key));
        Ok(Self { table, columns })
    }

    fn compare(&self, a: &Row, b: &Row) -> Ordering {
        let cells = self.columns.iter().map(|(position, _)| (a.get(*position), b.get(*position)));
        self.compare_keys(cells)
    }

    fn compare_keys<'c>(
        &self,
        cells: impl Iterator<Item = (Option<&'c Option<Value>>, Option<&'c Option<Value>>)>,
    ) -> Ordering {
        let of_column = |((a, b), (position, descends)): (_, &(usize, bool))| {
            let ordering = compare_cells(self.table.kind(*position), a, b);
            if *descends { ordering.reverse() } else { ordering }
        };
        let mut orderings = cells.zip(&self.columns).map(of_column);
        orderings.find(|ordering| ordering.is_ne()).unwrap_or(Ordering::Equal)
    }

    /// Removes the rows before this page, and those beyond the `LIMIT` of the statement.
    fn skip(&self, rows: &mut Vec<Row>, page: &Page, limit: usize) {
        let is_before = |row: &Row, last: &Row| {
            let cells = self.columns.iter().map(|(position, _)| row.get(*position));
            self.compare_keys(cells.zip(last.iter().map(Some))).is_le()
        };
        let start = match &page.start.after {
            Some(last) => rows.partition_point(|row| is_before(row, last)),
            None => page.start.rows.min(rows.len()),
        };
        rows.drain(..start);
        rows.truncate(limit.saturating_sub(page.start.rows));
    }

    /// The position at which the next page begins. `last` is the last row of this page, and `rows`
    /// is the number of rows in all pages so far.
    fn after(&self, last: &Row, rows: usize) -> Position {
        let key = self.columns.iter().map(|(position, _)| last.get(*position).cloned().flatten());
        Position { rows, after: Some(key.collect()) }
    }
}

fn check_distinct(table: &TableData, outputs: &[Output]) -> Result<(), CqlError> {
    let is_allowed = |role| matches!(role, ColumnRole::PartitionKey | ColumnRole::Static);
    let is_other = |output: &&Output| match &output.source {
        Source::Row(computed) => {
            computed.column().is_some_and(|position| !is_allowed(table.role(position)))
        }
        _ => false,
    };
    outputs.iter().find(is_other).map_or(Ok(()), |other| {
        Err(CqlError::Invalid(format!(
            "SELECT DISTINCT queries must only request partition key columns and/or static \
             columns (not {})",
            other.name
        )))
    })
}

fn compare_cells(kind: &CqlType, a: Option<&Option<Value>>, b: Option<&Option<Value>>) -> Ordering {
    match (a.and_then(Option::as_ref), b.and_then(Option::as_ref)) {
        (Some(a), Some(b)) => compare(kind, a, b),
        (a, b) => a.is_some().cmp(&b.is_some()),
    }
}

/// Compares two values of the same type.
fn compare(kind: &CqlType, a: &Value, b: &Value) -> Ordering {
    match (kind.without_frozen(), a, b) {
        (CqlType::Timeuuid, Value::Uuid(a), Value::Uuid(b)) => TimeUuid(*a).cmp(&TimeUuid(*b)),
        (_, Value::Double(a), Value::Double(b)) | (_, Value::Float(a), Value::Float(b)) => {
            f64::from(*a).total_cmp(&f64::from(*b))
        }
        _ => a.cmp(b),
    }
}

/// A relation of the `WHERE` clause, with the values that it compares with.
struct Condition {
    columns: Vec<usize>,
    /// Whether the relation is about the token of these columns, not about the columns themselves.
    of_token: bool,
    operator: Operator,
    /// The relation holds if one of these candidates matches. A candidate has one value for each
    /// column.
    candidates: Vec<Vec<Value>>,
}

impl Condition {
    fn new(table: &TableData, relation: &Relation) -> Result<Self, CqlError> {
        let columns = relation
            .columns
            .iter()
            .map(|column| table.position(column))
            .collect::<Result<Vec<_>, _>>()?;
        if relation.of_token && columns != function::partition_key(table) {
            return Err(CqlError::Invalid(
                "The token() function must contain all partition key components".to_owned(),
            ));
        }
        if relation.operator == Operator::Like {
            return Err(CqlError::Invalid(
                "LIKE restriction is only supported on properly indexed columns".to_owned(),
            ));
        }
        let mut candidates = Vec::new();
        for term in &relation.terms {
            candidates.extend(self::candidates(table, relation, &columns, term)?);
        }
        Ok(Self { columns, of_token: relation.of_token, operator: relation.operator, candidates })
    }

    fn holds(&self, table: &TableData, row: &Row) -> bool {
        if self.of_token {
            let Some(token) = function::token_of(table, &self.columns, row) else { return false };
            let token = Value::Bigint(token);
            let compared = |candidate: &Vec<Value>| {
                candidate
                    .first()
                    .is_some_and(|value| matches(self.operator, token.cmp(value), None))
            };
            return self.candidates.iter().any(compared);
        }
        let cells: Option<Vec<&Value>> =
            self.columns.iter().map(|i| row.get(*i).and_then(Option::as_ref)).collect();
        let Some(cells) = cells else { return false };
        if self.operator == Operator::IsNotNull {
            return true;
        }
        self.candidates.iter().any(|candidate| {
            let triples = self.columns.iter().zip(&cells).zip(candidate);
            let mut orderings =
                triples.map(|((i, cell), value)| compare(table.kind(*i), cell, value));
            let ordering = orderings.find(|ordering| ordering.is_ne()).unwrap_or(Ordering::Equal);
            let (cell, value) = (cells.first(), candidate.first());
            matches(self.operator, ordering, cell.zip(value).map(|(cell, value)| (*cell, value)))
        })
    }
}

fn matches(operator: Operator, ordering: Ordering, pair: Option<(&Value, &Value)>) -> bool {
    match operator {
        Operator::Equal | Operator::In => ordering.is_eq(),
        Operator::NotEqual => ordering.is_ne(),
        Operator::Less => ordering.is_lt(),
        Operator::LessOrEqual => ordering.is_le(),
        Operator::Greater => ordering.is_gt(),
        Operator::GreaterOrEqual => ordering.is_ge(),
        Operator::Contains => match pair {
            Some((Value::List(elements) | Value::Set(elements), value)) => elements.contains(value),
            Some((Value::Map(pairs), value)) => pairs.iter().any(|(_, v)| v == value),
            _ => false,
        },
        Operator::ContainsKey => {
            matches!(pair, Some((Value::Map(pairs), value)) if pairs.iter().any(|(k, _)| k == value))
        }
        Operator::Like | Operator::IsNotNull => false,
    }
}

/// Evaluates one term of a `WHERE` condition, and returns the values with which the condition's
/// columns are compared. A term usually yields one such candidate. The marker in `IN ?` is bound to
/// a list, so it can yield several.
fn candidates(
    table: &TableData,
    relation: &Relation,
    columns: &[usize],
    term: &Term,
) -> Result<Vec<Vec<Value>>, CqlError> {
    let value = |column: &str, term: &Term, kind: &CqlType| {
        let null =
            || CqlError::Invalid(format!("Invalid null value in condition for column {column}"));
        constant::value(column, term, kind)?.ok_or_else(null)
    };
    if relation.of_token {
        return Ok(vec![vec![value("partition key token", term, &CqlType::Bigint)?]]);
    }
    match (relation.columns.as_slice(), columns, term) {
        ([column], [position], Term::Spread(inner)) => {
            let list = CqlType::List(table.kind(*position).clone().into());
            match value(column, inner, &list)? {
                Value::List(values) => Ok(values.into_iter().map(|value| vec![value]).collect()),
                _ => Ok(Vec::new()),
            }
        }
        ([column], [position], term) => {
            let kind = operand(relation.operator, table.kind(*position)).ok_or_else(|| {
                CqlError::Invalid(format!(
                    "Column {column} has the wrong type: CONTAINS needs a list, set or map, and \
                     CONTAINS KEY needs a map"
                ))
            })?;
            Ok(vec![vec![value(column, term, kind)?]])
        }
        (names, positions, Term::Tuple(terms)) if terms.len() == names.len() => {
            let triples = names.iter().zip(positions).zip(terms);
            Ok(vec![
                triples
                    .map(|((name, i), term)| value(name, term, table.kind(*i)))
                    .collect::<Result<_, _>>()?,
            ])
        }
        _ => Err(CqlError::Invalid(format!(
            "Invalid value for the columns ({})",
            relation.columns.join(", ")
        ))),
    }
}

/// Returns the type that the value to the right of the operator must have.
fn operand(operator: Operator, kind: &CqlType) -> Option<&CqlType> {
    match (operator, kind.without_frozen()) {
        (
            Operator::Contains,
            CqlType::List(inner) | CqlType::Set(inner) | CqlType::Map(_, inner),
        )
        | (Operator::ContainsKey, CqlType::Map(inner, _)) => Some(inner),
        (Operator::Contains | Operator::ContainsKey, _) => None,
        _ => Some(kind),
    }
}

#[cfg(test)]
mod tests;
