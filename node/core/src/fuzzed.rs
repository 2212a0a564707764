//! What must hold for any bytes from a client. The targets in `tests/project/fuzz` call these functions.

use crate::{
    cql::{
        bind::bind,
        frame::{Bound, HEADER_LEN, Header, Request, VERSION},
        parse::{parse, prepare},
    },
    ids::Micros,
    schema::{
        Ids, Schema,
        ddl::{self, DdlContext},
    },
};
use uuid::Uuid;

/// Every script begins with these statements, so that short inputs reach `ALTER` and `DROP`.
const FIRST_STATEMENTS: [&str; 3] = [
    "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
    "CREATE TYPE u (a int, b text)",
    "CREATE TABLE t (p int, c text, v int, m map<int, text>, u frozen<u>, PRIMARY KEY (p, c))",
];

/// Runs each line as a statement.
///
/// # Panics
///
/// If `DESCRIBE` would then return a statement that the node itself cannot read.
pub fn statements(bytes: &[u8]) {
    let Ok(script) = str::from_utf8(bytes) else { return };

    let mut schema = Schema::default();
    for (number, text) in (1..).zip(FIRST_STATEMENTS.into_iter().chain(script.lines())) {
        run(&mut schema, text, number);
    }

    for creation in schema.creations(Ids::Hidden) {
        let parsed = parse(&creation.statement);
        assert!(parsed.is_ok(), "{}: {parsed:?}", creation.statement);
    }
}

fn run(schema: &mut Schema, text: &str, number: u32) {
    let Ok(prepared) = prepare(text) else { return };
    let values = vec![(None, Bound::Bytes(text.as_bytes().to_vec())); prepared.markers.len()];
    let Ok(statement) = bind(&prepared, &values) else { return };

    let context = DdlContext {
        keyspace: Some("ks"),
        at: Micros(number.into()),
        table_id: Uuid::from_u128(number.into()),
        version: None,
        data_centers: &["dc1".to_owned()],
    };
    if let Ok(Some(change)) = ddl::prepare(schema, &statement, &context) {
        let _ = schema.merge(&change.rows);
    }
}

/// Reads one frame of a client, whatever length its header announces.
///
/// # Panics
///
/// If its request changes when it is written and read again.
pub fn frame(bytes: &[u8]) {
    let Some(request) = request(bytes) else { return };

    if let Request::Query { text, parameters } = &request
        && let Ok(prepared) = prepare(text)
    {
        drop(bind(&prepared, &parameters.values));
    }

    if bytes.first() == Some(&VERSION) {
        assert_eq!(self::request(&request.write(0)), Some(request));
    }
}

fn request(bytes: &[u8]) -> Option<Request> {
    Request::read(&Header::read(bytes).ok()?, bytes.get(HEADER_LEN..)?).ok()
}
