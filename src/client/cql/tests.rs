//! Tests the client against servers that send prepared bytes.

use super::*;
use proptest::prelude::*;
use serde_json::json;
use tokio::io::duplex;

/// The opcode and the body of an answer, or `None` for no answer.
type Answer = Option<(u8, Vec<u8>)>;

const LIMIT: Duration = Duration::from_secs(5);
const TEXT: [u8; 2] = [0, 0x0d];

fn string(text: &str) -> Vec<u8> {
    [&u16::try_from(text.len()).unwrap().to_be_bytes(), text.as_bytes()].concat()
}

fn int(number: i32) -> Vec<u8> {
    number.to_be_bytes().to_vec()
}

fn cell(bytes: &[u8]) -> Vec<u8> {
    [&int(bytes.len().try_into().unwrap()), bytes].concat()
}

fn error(code: i32, message: &str) -> (u8, Vec<u8>) {
    (ERROR, [int(code), string(message)].concat())
}

/// A page with one column `v` of this type. `rest` has the number of rows, and the cells.
fn page(next: Option<&[u8]>, kind: &[u8], rest: &[u8]) -> (u8, Vec<u8>) {
    let flags = if next.is_some() { 3 } else { 1 };
    let head = [int(2), int(flags), int(1), next.map_or_default(cell)];
    (RESULT, [&head.concat(), &string("k"), &string("t"), &string("v"), kind, rest].concat())
}

fn one_row(next: Option<&[u8]>, text: &str) -> (u8, Vec<u8>) {
    page(next, &TEXT, &[int(1), cell(text.as_bytes())].concat())
}

/// Starts a server that answers each request as `answer` says, which gets its opcode and its body.
fn server(mut answer: impl FnMut(u8, &[u8]) -> Answer + Send + 'static) -> Stream {
    let (ours, mut theirs) = duplex(1 << 16);
    tokio::spawn(async move {
        let mut header = [0; 9];
        while theirs.read_exact(&mut header).await.is_ok() {
            let length = u32::from_be_bytes(header[5..].try_into().unwrap());
            let mut request = vec![0; usize::try_from(length).unwrap()];
            theirs.read_exact(&mut request).await.unwrap();
            let Some((opcode, body)) = answer(header[4], &request) else { continue };
            let frame = [&[RESPONSE, 0, header[2], header[3], opcode], &cell(&body)[..]].concat();
            if theirs.write_all(&frame).await.is_err() {
                return;
            }
        }
    });
    Box::new(ours)
}

/// Connects to a server without a login, which answers statements as `answer` says.
async fn connect(mut answer: impl FnMut(&[u8]) -> Answer + Send + 'static) -> Connection {
    let stream = server(move |opcode, body| match opcode {
        1 => Some((READY, vec![])),
        _ => answer(body),
    });
    Connection::open(stream, None, LIMIT).await.unwrap()
}

async fn select(answer: (u8, Vec<u8>)) -> Result<Vec<Row>, CqlFailure> {
    connect(move |_| Some(answer.clone())).await.select("SELECT").await
}

/// The error messages are those of ScyllaDB 6.0.4.
#[tokio::test]
async fn a_login_that_is_missing_or_wrong_is_named() {
    let open = |login| {
        let stream = server(|opcode, body| match opcode {
            1 => Some((AUTHENTICATE, string("org.apache.cassandra.auth.PasswordAuthenticator"))),
            15 if body.ends_with(b"\0ops\0secret") => Some((AUTH_SUCCESS, int(-1))),
            15 => Some(error(0x0100, "Username and/or password are incorrect")),
            _ => {
                Some(error(0x2100, "User ops has no SELECT permission on <table system.versions>"))
            }
        });
        Connection::open(stream, login, LIMIT)
    };
    let why = |opened: Result<Connection, CqlFailure>| opened.err().unwrap().to_string();
    assert!(why(open(None).await).starts_with("the server requires authentication: give --user"));
    let [wrong, right] = ["other", "secret"].map(|it| Login {
        user: "ops".into(),
        password: it.into(),
        is_only_for_pods: false,
    });
    let refused = "the login of 'ops' was refused: Username and/or password are incorrect";
    assert!(why(open(Some(&wrong)).await).starts_with(refused));
    let refused = open(Some(&right)).await.unwrap().select("SELECT").await;
    assert!(matches!(refused, Err(CqlFailure::Refused { code: ErrorType::Unauthorized, .. })));
}

#[tokio::test]
async fn what_speaks_no_cql_is_named() {
    for (first, words) in [
        ("HTTP/1.1 400 Bad Request", "does not speak CQL"),
        ("\u{15}\u{3}\u{3}", "it requires TLS"),
    ] {
        let (ours, mut theirs) = duplex(1 << 10);
        theirs.write_all(first.as_bytes()).await.unwrap();
        let failure = Connection::open(Box::new(ours), None, LIMIT).await.err().unwrap();
        assert!(matches!(&failure, CqlFailure::Foreign(why) if why.contains(words)), "{failure}");
    }
    assert!(matches!(select((77, vec![1, 2, 3])).await, Err(CqlFailure::Foreign(_))));
}

#[tokio::test(start_paused = true)]
async fn a_server_that_says_nothing_is_given_up() {
    let failure = Connection::open(server(|_, _| None), None, LIMIT).await.err().unwrap();
    assert_eq!(failure, CqlFailure::Unreachable("no answer within 5 s".into()));
}

#[tokio::test(start_paused = true)]
async fn a_statement_that_fails_or_hangs_leaves_the_others() {
    let mut connection = connect(|body| match body[4] {
        b'h' => None,
        b'f' => Some(error(0x1300, "Operation failed")),
        _ => Some(one_row(None, "x")),
    })
    .await;
    let results = connection.select_all(&["hangs", "fails", "works"]).await.rows(|_| usize::MAX);
    let [hung, failed, Ok(rows)] = results.as_slice() else { panic!("{results:?}") };
    assert!(matches!(
        (hung, failed),
        (Err(CqlFailure::Unreachable(_)), Err(CqlFailure::Refused { .. }))
    ));
    assert_eq!(json!(rows), json!([{"v": "x"}]));
    assert!(connection.select("works").await.is_ok());
}

#[tokio::test]
async fn pages_are_followed_to_their_end_or_their_limit() {
    let mut connection = connect(|body| match body {
        [.., b'p', b'2'] => Some(one_row(None, "c")),
        [.., b'p', b'1'] => Some(page(Some(b"p2"), &TEXT, &int(0))),
        _ => Some(one_row(Some(b"p1"), "a")),
    })
    .await;
    assert_eq!(json!(connection.select("SELECT").await.unwrap()), json!([{"v": "a"}, {"v": "c"}]));
    let endless = select(page(Some(b"again"), &TEXT, &int(0))).await;
    assert!(endless.is_err_and(|why| why.to_string().contains("more than 1000 pages")));
}

#[tokio::test]
async fn an_object_that_exists_already_has_its_own_error() {
    let (opcode, body) = error(0x2400, "Cannot add existing keyspace");
    let answer = select((opcode, [body, string("shop"), string("")].concat())).await;

    assert!(matches!(answer, Err(CqlFailure::Refused { code: ErrorType::AlreadyExists(_), .. })));
}

#[tokio::test]
async fn an_error_with_a_long_or_unfinished_string_is_reported() {
    let long = select(error(0x2200, &"x".repeat(40_000))).await;
    assert!(matches!(long, Err(CqlFailure::Refused { code: ErrorType::Invalid, .. })));
    for length in [[0, 9], [0xff, 0xff]] {
        let (opcode, body) = error(0x1100, "late");
        let cut = select((opcode, [&body[..], &[0, 1], &int(0), &int(1), &length].concat())).await;
        assert!(matches!(cut, Err(CqlFailure::Refused { message, .. }) if message == "late"));
    }
}

#[tokio::test]
async fn an_answer_beyond_a_limit_is_refused() {
    let nested = [[0, 0x20].repeat(500_000), TEXT.to_vec()].concat();
    let many = [int(1_000_000), cell(b"6").repeat(1_000_000)].concat();
    let map = [int(1), cell(&[int(500_000), int(-1).repeat(1_000_000)].concat())].concat();
    let no_columns = [int(2), int(1), int(0), string("k"), string("t"), int(i32::MAX)].concat();
    for (answer, words) in [
        (page(None, &nested, &int(0)), "nested too deeply"),
        ((RESULT, no_columns), "more rows than it has"),
        ((RESULT, [int(2), int(1), int(i32::MAX)].concat()), "too many columns"),
        (page(None, &TEXT, &int(-5)), "negative"),
        (page(None, &TEXT, &[int(1), int(i32::MAX)].concat()), "ends too early"),
        (page(None, &TEXT, &many), "more than any cluster has"),
        (page(None, &[0, 0x21, 0, 0x0d, 0, 0x0d], &map), "more than any cluster has"),
        ((RESULT, vec![0; BYTES_MAX + 1]), "accepts at most"),
    ] {
        let failure = select(answer).await.unwrap_err();
        assert!(failure.to_string().contains(words), "{words}: {failure}");
    }
}

proptest! {
    #[test]
    fn no_bytes_make_the_decoder_panic(
        kind in prop::collection::vec(prop_oneof![Just(0_u8), 0..0x32_u8], 0..12),
        rest in prop::collection::vec(prop_oneof![Just(0_u8), 0..5_u8, any::<u8>()], 0..64),
        code in prop_oneof![0..0x2600, any::<i32>()],
    ) {
        let frame = |(opcode, body)| {
            Frame { id: 1, flags: 0, opcode, body, _share: MEMORY.try_acquire_many(0).unwrap() }
        };
        if let Ok(page) = Page::read(frame(page(None, &kind, &rest))) {
            let rows = decode::rows(&[page], usize::MAX, &mut Budget::default());
            prop_assert!(rows.map_or(0, |rows| rows.len()) <= kind.len() + rest.len());
        }
        let refusal = [error(code, "no").1, rest].concat();
        prop_assert!(Page::read(frame((ERROR, refusal))).is_err());
    }
}
