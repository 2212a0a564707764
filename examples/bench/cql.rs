//! A CQL connection without a driver.

use crate::Why;
use group0_core::{
    cql::frame::{
        HEADER_LEN, Header, Parameters, Reader, Request, Response, opcodes, read_response,
    },
    value::Value,
};
use std::{fmt::Display, io, net::SocketAddr, time::Duration};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpStream,
    time::timeout,
};

/// The time limit of an answer.
const ANSWER_MAX: Duration = Duration::from_mins(1);

/// The bit in the flags of a result which says that a paging state follows.
const HAS_MORE_PAGES: i32 = 0x02;

/// The rows of a result.
pub type Rows = Vec<Vec<Option<Value>>>;

/// A session with one node. After a connection error, the next statement connects again.
pub struct Session {
    address: SocketAddr,
    socket: Option<BufReader<TcpStream>>,
}

/// A response that is not decoded yet.
struct Frame {
    header: Header,
    body: Vec<u8>,
}

impl Session {
    /// Connects to a node.
    pub async fn open(address: SocketAddr) -> Result<Self, Why> {
        let socket = Some(connect(address).await?);
        Ok(Self { address, socket })
    }

    /// Runs a statement and waits for its result.
    pub async fn run(&mut self, statement: &str) -> Result<(), Why> {
        self.ask(statement).await.map(drop)
    }

    /// Runs a SELECT and returns all rows.
    pub async fn rows(&mut self, statement: &str) -> Result<Rows, Why> {
        match self.ask(statement).await?.response()? {
            Response::Rows(rows) => Ok(rows.set.rows),
            other => Err(format!("{statement}: unexpected response {other:?}")),
        }
    }

    /// Runs several SELECTs and reads all their rows in pages of `page_rows` rows. Requests the
    /// first pages of all statements together, and then the remaining pages one by one.
    pub async fn read_pages(&mut self, statements: &[&str], page_rows: i32) -> Result<(), Why> {
        let mut socket = match self.socket.take() {
            Some(socket) => socket,
            None => connect(self.address).await?,
        };
        let request = |statement: usize, paging_state| {
            let parameters =
                Parameters { page_size: Some(page_rows), paging_state, ..Parameters::default() };
            let text = statements.get(statement).copied().unwrap_or_default().to_owned();
            // The stream id of a request is the index of its statement.
            let stream = i16::try_from(statement).unwrap_or(i16::MAX);
            Request::Query { text, parameters }.write(stream)
        };
        for statement in 0..statements.len() {
            socket.write_all(&request(statement, None)).await.map_err(text)?;
        }
        let mut first_pages = Vec::new();
        for _ in statements {
            first_pages.push(receive(&mut socket).await.map_err(text)?.succeeded()?);
        }
        for mut page in first_pages {
            while let Some(state) = page.paging_state()? {
                let statement = usize::try_from(page.header.stream).unwrap_or_default();
                let request = request(statement, Some(state));
                socket.write_all(&request).await.map_err(text)?;
                page = receive(&mut socket).await.map_err(text)?.succeeded()?;
            }
        }
        self.socket = Some(socket);
        Ok(())
    }

    async fn ask(&mut self, statement: &str) -> Result<Frame, Why> {
        let mut socket = match self.socket.take() {
            Some(socket) => socket,
            None => connect(self.address).await?,
        };
        let parameters = Parameters::default();
        let request = Request::Query { text: statement.to_owned(), parameters };
        let frame = timeout(ANSWER_MAX, exchange(&mut socket, &request)).await;
        let frame = frame.map_err(|_| format!("no answer within {} s", ANSWER_MAX.as_secs()))??;
        self.socket = Some(socket);
        frame.succeeded()
    }
}

impl Frame {
    /// Returns an error if the server answered with one.
    fn succeeded(self) -> Result<Self, Why> {
        if self.header.opcode != opcodes::ERROR {
            return Ok(self);
        }
        match self.response()? {
            Response::Error(error) => Err(error.message()),
            other => Err(format!("unexpected response {other:?}")),
        }
    }

    /// Returns the paging state, if there is another page. Does not decode the rows.
    fn paging_state(&self) -> Result<Option<Vec<u8>>, Why> {
        let mut reader = Reader::new(&self.body);
        let (_kind, flags, _columns) = (reader.int(), reader.int().map_err(text)?, reader.int());
        if flags & HAS_MORE_PAGES == 0 {
            return Ok(None);
        }
        Ok(reader.bytes().map_err(text)?.map(<[u8]>::to_vec))
    }

    fn response(&self) -> Result<Response, Why> {
        read_response(&self.header, &self.body).map_err(text)
    }
}

async fn connect(address: SocketAddr) -> Result<BufReader<TcpStream>, Why> {
    let socket = TcpStream::connect(address).await.map_err(text)?;
    socket.set_nodelay(true).map_err(text)?;
    let mut socket = BufReader::new(socket);
    let options = [("CQL_VERSION".to_owned(), "3.0.0".to_owned())];
    exchange(&mut socket, &Request::Startup(options.into())).await?.succeeded()?;
    Ok(socket)
}

async fn exchange(socket: &mut BufReader<TcpStream>, request: &Request) -> Result<Frame, Why> {
    socket.write_all(&request.write(0)).await.map_err(text)?;
    receive(socket).await.map_err(text)
}

async fn receive(socket: &mut BufReader<TcpStream>) -> io::Result<Frame> {
    let mut header = [0; HEADER_LEN];
    socket.read_exact(&mut header).await?;
    let header = Header::read(&header).map_err(io::Error::other)?;
    let mut body = vec![0; header.length];
    socket.read_exact(&mut body).await?;
    Ok(Frame { header, body })
}

fn text(error: impl Display) -> Why {
    error.to_string()
}
