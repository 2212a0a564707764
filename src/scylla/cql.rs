//! A CQL connection to one node, for statements whose result fits into one page.

use super::route::Stream;
use crate::readiness::facts::Row;
use cassandra_protocol::{
    authenticators::{SaslAuthenticatorProvider as _, StaticPasswordAuthenticatorProvider},
    compression::Compression,
    frame::{
        Envelope, Flags, Version,
        message_error::ErrorType,
        message_query::BodyReqQuery,
        message_response::ResponseBody,
        message_result::{
            BodyResResultRows, ColType, ColTypeOption, ColTypeOptionValue, ResResultBody,
        },
    },
    types::{CBytes, data_serialization_types as data},
};
use serde_json::Value;
use std::{error::Error, time::Duration};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    time::timeout,
};

/// The length of a frame's header: version, flags, stream, opcode, and the length of the body.
const HEADER_BYTES: usize = 9;
/// The first byte of a response in version 4 of the protocol.
const RESPONSE: u8 = 0x84;
/// The first byte of a TLS alert.
const TLS_ALERT: u8 = 0x15;
/// The maximum size of an answer, in bytes. This client allocates as much memory as the server
/// announces for an answer, so it must reject implausible sizes. The CQL protocol allows 256 MB,
/// but the answers to the statements of this client are far smaller.
const BODY_BYTES_MAX: usize = 64 << 20;

/// A user of the database.
#[derive(Clone)]
pub struct Login {
    /// The name of the role.
    pub user: String,
    /// Its password.
    pub password: String,
}

/// The reason why a node did not return rows.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// There is no connection, or it broke, or the answer took too long.
    #[error("{0}")]
    Unreachable(String),
    /// The server refused the login, or requires one that is missing.
    #[error("{0}")]
    Login(String),
    /// The server answered the statement with an error.
    #[error("{message}")]
    Refused {
        /// The error code.
        code: ErrorType,
        /// The server's message.
        message: String,
    },
    /// The server does not speak CQL, or its answer does not fit the request.
    #[error("{0}")]
    Foreign(String),
}

/// A connection that is ready for statements.
pub struct Connection {
    stream: Stream,
    limit: Duration,
}

impl Connection {
    /// Starts the protocol on a new connection. No answer may take longer than `limit`.
    pub async fn open(
        stream: Stream,
        login: Option<&Login>,
        limit: Duration,
    ) -> Result<Self, Failure> {
        let mut connection = Self { stream, limit };
        match connection.call(&Envelope::new_req_startup(None, Version::V4)).await? {
            ResponseBody::Ready => Ok(connection),
            ResponseBody::Authenticate(_) => connection.log_in(login).await,
            other => Err(unexpected(&other)),
        }
    }

    async fn log_in(mut self, login: Option<&Login>) -> Result<Self, Failure> {
        let Login { user, password } = login.ok_or_else(|| {
            Failure::Login(
                "the server asks for a login: give --user and --password-file, or set \
                 spec.clusterRef.scylla.credentialsSecretRef in the Group0Upgrade"
                    .into(),
            )
        })?;
        let token = StaticPasswordAuthenticatorProvider::new(user, password)
            .create_authenticator()
            .initial_response();
        match self.call(&Envelope::new_req_auth_response(token, Version::V4)).await {
            Ok(ResponseBody::AuthSuccess(_)) => Ok(self),
            Ok(other) => Err(unexpected(&other)),
            Err(Failure::Refused { code: ErrorType::Authentication, message }) => {
                Err(Failure::Login(format!("the login of '{user}' was refused: {message}")))
            }
            Err(other) => Err(other),
        }
    }

    /// Runs a SELECT and returns its rows.
    pub async fn select(&mut self, statement: &str) -> Result<Vec<Row>, Failure> {
        match self.query(statement).await? {
            ResponseBody::Result(ResResultBody::Rows(rows)) => read(&rows)
                .map_err(|error| Failure::Foreign(format!("its rows cannot be read: {error}"))),
            other => Err(unexpected(&other)),
        }
    }

    /// Runs a statement that writes. The result does not tell whether the statement's condition was
    /// met.
    pub async fn execute(&mut self, statement: &str) -> Result<(), Failure> {
        match self.query(statement).await? {
            ResponseBody::Result(_) => Ok(()),
            other => Err(unexpected(&other)),
        }
    }

    async fn query(&mut self, statement: &str) -> Result<ResponseBody, Failure> {
        let query = BodyReqQuery { query: statement.to_owned(), ..BodyReqQuery::default() };
        self.call(&Envelope::new_query(query, Flags::empty(), Version::V4)).await
    }

    async fn call(&mut self, request: &Envelope) -> Result<ResponseBody, Failure> {
        let limit = self.limit;
        match timeout(limit, self.exchange(request)).await {
            Ok(Ok(ResponseBody::Error(error))) => {
                Err(Failure::Refused { code: error.ty, message: error.message })
            }
            Ok(answer) => answer,
            Err(_) => {
                Err(Failure::Unreachable(format!("no answer within {} s", limit.as_secs_f32())))
            }
        }
    }

    async fn exchange(&mut self, request: &Envelope) -> Result<ResponseBody, Failure> {
        let broken =
            |error: std::io::Error| Failure::Unreachable(format!("the connection broke: {error}"));
        let garbled = |error: &dyn std::fmt::Display| {
            Failure::Foreign(format!("its answer is not valid CQL: {error}"))
        };
        let bytes = request.encode_with(Compression::None).map_err(|error| garbled(&error))?;
        self.stream.write_all(&bytes).await.map_err(broken)?;
        self.stream.flush().await.map_err(broken)?;
        let mut frame = vec![0; HEADER_BYTES];
        self.stream.read_exact(frame.get_mut(..1).unwrap_or_default()).await.map_err(broken)?;
        match frame.first() {
            Some(&RESPONSE) => {}
            Some(&TLS_ALERT) => {
                return Err(Failure::Foreign(
                    "it requires TLS; give the CA that issued its certificate with --ca, or set \
                     spec.clusterRef.tlsSecretRef in the Group0Upgrade"
                        .into(),
                ));
            }
            _ => {
                return Err(Failure::Foreign(
                    "the server does not speak CQL; check the port".into(),
                ));
            }
        }
        self.stream.read_exact(frame.get_mut(1..).unwrap_or_default()).await.map_err(broken)?;
        let length = frame
            .iter()
            .skip(HEADER_BYTES - 4)
            .fold(0, |length, &byte| length << 8 | usize::from(byte));
        if length > BODY_BYTES_MAX {
            return Err(Failure::Foreign(format!(
                "the server announces an answer of {length} bytes, but this client accepts at most \
                 {BODY_BYTES_MAX} bytes"
            )));
        }
        frame.resize(HEADER_BYTES + length, 0);
        self.stream
            .read_exact(frame.get_mut(HEADER_BYTES..).unwrap_or_default())
            .await
            .map_err(broken)?;
        let parsed =
            Envelope::from_buffer(&frame, Compression::None).map_err(|error| garbled(&error))?;
        parsed.envelope.response_body().map_err(|error| garbled(&error))
    }
}

fn unexpected(body: &ResponseBody) -> Failure {
    Failure::Foreign(format!(
        "the server's answer does not fit the request: {}",
        format!("{body:?}").chars().take(80).collect::<String>()
    ))
}

fn read(rows: &BodyResResultRows) -> Result<Vec<Row>, Box<dyn Error>> {
    let columns = &rows.metadata.col_specs;
    let row = |values: &Vec<CBytes>| {
        let cells = columns.iter().zip(values);
        cells
            .map(|(column, bytes)| Ok((column.name.clone(), value(&column.col_type, bytes)?)))
            .collect()
    };
    rows.rows_content.iter().map(row).collect()
}

fn value(of: &ColTypeOption, bytes: &CBytes) -> Result<Value, Box<dyn Error>> {
    let Some(bytes) = bytes.as_slice() else { return Ok(Value::Null) };
    Ok(match (of.id, &of.value) {
        (ColType::Ascii | ColType::Varchar, _) => data::decode_text(bytes)?.into(),
        (ColType::Uuid | ColType::Timeuuid, _) => data::decode_timeuuid(bytes)?.to_string().into(),
        (ColType::Inet, _) => data::decode_inet(bytes)?.to_string().into(),
        (ColType::Boolean, _) => data::decode_boolean(bytes)?.into(),
        (ColType::Int, _) => data::decode_int(bytes)?.into(),
        (ColType::Bigint, _) => data::decode_bigint(bytes)?.into(),
        (ColType::Map, Some(ColTypeOptionValue::CMap(key, item))) => {
            let pairs = data::decode_map(bytes, Version::V4)?;
            let text = |(at, is): &(CBytes, CBytes)| {
                let at = value(key, at)?;
                Ok((at.as_str().map_or_else(|| at.to_string(), str::to_owned), value(item, is)?))
            };
            Value::Object(pairs.iter().map(text).collect::<Result<_, Box<dyn Error>>>()?)
        }
        _ => Value::Null,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::duplex;

    const ERROR: u8 = 0;
    const READY: u8 = 2;
    const AUTHENTICATE: u8 = 3;
    const AUTH_SUCCESS: u8 = 16;

    fn text(text: &str) -> Vec<u8> {
        [&u16::try_from(text.len()).unwrap().to_be_bytes(), text.as_bytes()].concat()
    }

    fn error(code: i32, message: &str) -> (u8, Vec<u8>) {
        (ERROR, [code.to_be_bytes().to_vec(), text(message)].concat())
    }

    /// Starts a server that sends these answers, one for each request, whatever the request is.
    fn server(answers: Vec<(u8, Vec<u8>)>) -> Stream {
        let (ours, mut theirs) = duplex(1 << 16);
        tokio::spawn(async move {
            for (opcode, body) in answers {
                let mut header = [0; HEADER_BYTES];
                theirs.read_exact(&mut header).await.unwrap();
                let length = u32::from_be_bytes(header[5..].try_into().unwrap());
                theirs.read_exact(&mut vec![0; usize::try_from(length).unwrap()]).await.unwrap();
                let length = u32::try_from(body.len()).unwrap().to_be_bytes();
                theirs
                    .write_all(&[&[RESPONSE, 0, 0, 0, opcode], &length[..], &body].concat())
                    .await
                    .unwrap();
            }
            // Keeps the connection open until the client closes it.
            let _ = theirs.read(&mut [0]).await;
        });
        Box::new(ours)
    }

    async fn open(
        answers: Vec<(u8, Vec<u8>)>,
        login: Option<&Login>,
    ) -> Result<Connection, Failure> {
        Connection::open(server(answers), login, Duration::from_secs(5)).await
    }

    /// The error messages are those of ScyllaDB 6.0.4.
    #[tokio::test]
    async fn a_login_that_is_missing_or_wrong_is_named() {
        let authenticate =
            || (AUTHENTICATE, text("org.apache.cassandra.auth.PasswordAuthenticator"));
        let login = Login { user: "ops".into(), password: "secret".into() };
        let why = |opened: Result<Connection, Failure>| opened.err().unwrap().to_string();
        assert_eq!(
            why(open(vec![authenticate()], None).await),
            "the server asks for a login: give --user and --password-file, or set \
             spec.clusterRef.scylla.credentialsSecretRef in the Group0Upgrade"
        );
        let wrong = error(0x0100, "Username and/or password are incorrect");
        let refused = why(open(vec![authenticate(), wrong], Some(&login)).await);
        assert_eq!(
            refused,
            "the login of 'ops' was refused: Username and/or password are incorrect"
        );
        let success = (AUTH_SUCCESS, (-1_i32).to_be_bytes().to_vec());
        let refusal = error(
            0x2100,
            "User ops has no SELECT permission on <table system.versions> or any of its parents",
        );
        let mut connection =
            open(vec![authenticate(), success, refusal], Some(&login)).await.unwrap();
        let refused = connection.select("SELECT version FROM system.versions").await;
        assert!(matches!(refused, Err(Failure::Refused { code: ErrorType::Unauthorized, .. })));
    }

    #[tokio::test]
    async fn what_speaks_no_cql_is_named() {
        for (first, words) in [
            ("HTTP/1.1 400 Bad Request", "does not speak CQL"),
            ("\u{15}\u{3}\u{3}", "it requires TLS"),
        ] {
            let (ours, mut theirs) = duplex(1 << 10);
            theirs.write_all(first.as_bytes()).await.unwrap();
            let failure =
                Connection::open(Box::new(ours), None, Duration::from_secs(5)).await.err().unwrap();
            assert!(matches!(&failure, Failure::Foreign(why) if why.contains(words)), "{failure}");
        }
        let garbage = open(vec![(READY, vec![]), (77, vec![1, 2, 3])], None)
            .await
            .unwrap()
            .select("SELECT")
            .await;
        assert!(matches!(garbage, Err(Failure::Foreign(_))), "{garbage:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_server_that_says_nothing_is_given_up() {
        let (ours, _theirs) = duplex(1 << 10);
        let failure =
            Connection::open(Box::new(ours), None, Duration::from_secs(5)).await.err().unwrap();
        assert_eq!(failure, Failure::Unreachable("no answer within 5 s".into()));
    }
}
