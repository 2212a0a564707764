//! The requests that a client sends.

use super::{AuthToken, Header, Malformed, Reader, VERSION, Writer, flags, opcodes};
use std::collections::BTreeMap;

/// A request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Asks for the supported options.
    Options,
    /// Starts the connection with these options.
    Startup(BTreeMap<String, String>),
    /// Registers for events of these kinds.
    Register(Vec<String>),
    /// Logs in with these credentials.
    AuthResponse(AuthToken),
    /// Runs a statement.
    Query {
        /// The CQL text.
        text: String,
        /// The values and options of the statement.
        parameters: Parameters,
    },
    /// Prepares a statement.
    Prepare {
        /// The CQL text.
        text: String,
    },
    /// Runs a prepared statement.
    Execute {
        /// The id of the prepared statement.
        id: Vec<u8>,
        /// The values and options of the statement.
        parameters: Parameters,
    },
    /// A batch of writes. Their text is not read, because the node refuses every write.
    Batch {
        /// The number of writes.
        writes: u16,
    },
}

/// The values and options that a client sends with a statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parameters {
    /// The consistency level, as a number from 0 to [`CONSISTENCY_MAX`].
    pub consistency: u16,
    /// The bound values. Each has a name if the client sends names.
    pub values: Vec<(Option<String>, Bound)>,
    /// Whether the response should omit the columns, because the client knows them already.
    pub skip_metadata: bool,
    /// The maximum number of rows in a page.
    pub page_size: Option<i32>,
    /// The position at which the page starts.
    pub paging_state: Option<Vec<u8>>,
}

impl Default for Parameters {
    /// No values, and the consistency level ONE.
    fn default() -> Self {
        Self {
            consistency: 1,
            values: Vec::new(),
            skip_metadata: false,
            page_size: None,
            paging_state: None,
        }
    }
}

/// A bound value that is not decoded yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Bound {
    /// null
    Null,
    /// The client left the value unset.
    Unset,
    /// The encoded value.
    Bytes(Vec<u8>),
}

/// The highest number of a consistency level: `LOCAL_ONE`.
const CONSISTENCY_MAX: u16 = 0x0A;

/// The highest type of a BATCH: counters.
const BATCH_TYPE_MAX: u8 = 2;

/// The bits of the flags in [`Parameters`].
mod has {
    pub const VALUES: u8 = 0x01;
    pub const SKIP_METADATA: u8 = 0x02;
    pub const PAGE_SIZE: u8 = 0x04;
    pub const PAGING_STATE: u8 = 0x08;
    pub const SERIAL_CONSISTENCY: u8 = 0x10;
    pub const TIMESTAMP: u8 = 0x20;
    pub const NAMES: u8 = 0x40;
}

impl Request {
    /// Reads the body that follows `header`.
    pub fn read(header: &Header, body: &[u8]) -> Result<Self, Malformed> {
        if header.from_server {
            return Err(Malformed("it is a response"));
        }
        let mut reader = Reader::new(body);
        if header.flags & flags::CUSTOM_PAYLOAD != 0 {
            reader.many(|reader| Ok((reader.string()?, reader.bytes()?)))?;
        }
        Self::read_body(header, &mut reader)
    }

    fn read_body(header: &Header, reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(match header.opcode {
            opcodes::OPTIONS => Self::Options,
            opcodes::STARTUP => {
                let pairs = reader.many(|reader| {
                    Ok((reader.string()?.to_owned(), reader.string()?.to_owned()))
                })?;
                Self::Startup(pairs.into_iter().collect())
            }
            opcodes::REGISTER => Self::Register(reader.string_list()?),
            opcodes::AUTH_RESPONSE => {
                Self::AuthResponse(AuthToken(reader.bytes()?.unwrap_or_default().to_vec()))
            }
            opcodes::QUERY => Self::Query {
                text: reader.long_string()?.to_owned(),
                parameters: Parameters::read(reader, header.version)?,
            },
            opcodes::PREPARE => Self::Prepare { text: reader.long_string()?.to_owned() },
            opcodes::EXECUTE => Self::Execute {
                id: reader.short_bytes()?.to_vec(),
                parameters: Parameters::read(reader, header.version)?,
            },
            opcodes::BATCH => {
                if reader.byte()? > BATCH_TYPE_MAX {
                    return Err(Malformed("no such type of BATCH"));
                }
                Self::Batch { writes: reader.short()? }
            }
            _ => return Err(Malformed("no such opcode")),
        })
    }

    /// The complete frame, as a client of the newest version sends it.
    pub fn write(&self, stream: i16) -> Vec<u8> {
        let mut body = Writer::default();
        let opcode = match self {
            Self::Options => opcodes::OPTIONS,
            Self::Startup(options) => {
                body.short_count(options.len());
                for (key, value) in options {
                    body.string(key).string(value);
                }
                opcodes::STARTUP
            }
            Self::Register(kinds) => {
                body.string_list(kinds);
                opcodes::REGISTER
            }
            Self::AuthResponse(token) => {
                body.bytes(Some(&token.0));
                opcodes::AUTH_RESPONSE
            }
            Self::Query { text, parameters } => {
                parameters.write(body.long_string(text));
                opcodes::QUERY
            }
            Self::Prepare { text } => {
                body.long_string(text);
                opcodes::PREPARE
            }
            Self::Execute { id, parameters } => {
                parameters.write(body.short_bytes(id));
                opcodes::EXECUTE
            }
            Self::Batch { writes } => {
                body.byte(0).short(*writes);
                opcodes::BATCH
            }
        };
        let body = body.finish();
        let mut frame = Writer::default();
        frame.byte(VERSION).byte(0).short(stream.cast_unsigned()).byte(opcode);
        frame.count(body.len()).raw(&body);
        frame.finish()
    }
}

impl Parameters {
    fn read(reader: &mut Reader<'_>, version: u8) -> Result<Self, Malformed> {
        let consistency = read_consistency(reader)?;
        let flags = reader.byte()?;
        let is = |flag: u8| flags & flag != 0;
        let values = if is(has::VALUES) {
            reader.many(|reader| bound(reader, version, is(has::NAMES)))?
        } else {
            Vec::new()
        };
        let page_size = if is(has::PAGE_SIZE) { Some(reader.int()?) } else { None };
        let paging_state =
            if is(has::PAGING_STATE) { reader.bytes()?.map(<[u8]>::to_vec) } else { None };
        if is(has::SERIAL_CONSISTENCY) {
            read_consistency(reader)?;
        }
        if is(has::TIMESTAMP) {
            reader.long()?;
        }
        Ok(Self {
            consistency,
            values,
            skip_metadata: is(has::SKIP_METADATA),
            page_size,
            paging_state,
        })
    }

    fn write(&self, writer: &mut Writer) {
        let named = self.values.iter().any(|(name, _)| name.is_some());
        let flags = [
            (has::VALUES, !self.values.is_empty()),
            (has::SKIP_METADATA, self.skip_metadata),
            (has::PAGE_SIZE, self.page_size.is_some()),
            (has::PAGING_STATE, self.paging_state.is_some()),
            (has::NAMES, named),
        ];
        writer
            .short(self.consistency)
            .byte(flags.into_iter().filter(|(_, set)| *set).fold(0, |all, (flag, _)| all | flag));
        if !self.values.is_empty() {
            writer.short_count(self.values.len());
        }
        for (name, value) in &self.values {
            if named {
                writer.string(name.as_deref().unwrap_or_default());
            }
            match value {
                Bound::Null => writer.int(-1),
                Bound::Unset => writer.int(-2),
                Bound::Bytes(bytes) => writer.bytes(Some(bytes)),
            };
        }
        if let Some(page_size) = self.page_size {
            writer.int(page_size);
        }
        if let Some(state) = &self.paging_state {
            writer.bytes(Some(state));
        }
    }
}

fn read_consistency(reader: &mut Reader<'_>) -> Result<u16, Malformed> {
    let known = Some(reader.short()?).filter(|level| *level <= CONSISTENCY_MAX);
    known.ok_or(Malformed("no such consistency level"))
}

/// Reads a bound value. In version 3, every negative length is null.
fn bound(
    reader: &mut Reader<'_>,
    version: u8,
    named: bool,
) -> Result<(Option<String>, Bound), Malformed> {
    let name = if named { Some(reader.string()?.to_owned()) } else { None };
    let value = match reader.int()? {
        -1 => Bound::Null,
        ..0 if version < 4 => Bound::Null,
        -2 => Bound::Unset,
        len => {
            let len = usize::try_from(len).map_err(|_| Malformed("a value of negative length"))?;
            Bound::Bytes(reader.take(len)?.to_vec())
        }
    };
    Ok((name, value))
}
