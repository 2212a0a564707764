//! Parses configuration values into Rust types. Numbers and booleans may also be written as text,
//! because values from environment variables are always text, and some people write `'True'`.

use super::yaml;
use group0_core::ids::HostId;
use serde_json::Value;
use std::{
    net::{IpAddr, ToSocketAddrs as _},
    str::FromStr,
};

/// A type of values of the configuration.
pub trait Setting: Sized {
    /// The expected value, as the error describes it.
    const EXPECTED: &'static str;

    /// Converts a value. Returns `None` if that is impossible.
    fn parse(value: &Value) -> Option<Self>;
}

impl Setting for String {
    const EXPECTED: &'static str = "text";

    fn parse(value: &Value) -> Option<Self> {
        match value {
            Value::String(text) => Some(text.clone()),
            Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
            _ => None,
        }
    }
}

impl Setting for bool {
    const EXPECTED: &'static str = "true or false";

    fn parse(value: &Value) -> Option<Self> {
        let text = text(value)?;
        match yaml::reinterpreted(&text).unwrap_or(text).to_ascii_lowercase().as_str() {
            "true" | "yes" | "on" | "1" => Some(true),
            "false" | "no" | "off" | "0" => Some(false),
            _ => None,
        }
    }
}

impl Setting for u16 {
    const EXPECTED: &'static str = "a number from 0 to 65535";

    fn parse(value: &Value) -> Option<Self> {
        number(value)
    }
}

impl Setting for u64 {
    const EXPECTED: &'static str = "a number";

    fn parse(value: &Value) -> Option<Self> {
        number(value)
    }
}

impl Setting for IpAddr {
    const EXPECTED: &'static str = "an IP address, or a host name that resolves";

    fn parse(value: &Value) -> Option<Self> {
        match text(value)?.as_str() {
            "localhost" => Some(Self::from([127, 0, 0, 1])),
            address => address.parse().ok().or_else(|| resolve(address)),
        }
    }
}

impl Setting for HostId {
    const EXPECTED: &'static str = "a host id";

    fn parse(value: &Value) -> Option<Self> {
        text(value)?.parse().ok()
    }
}

/// The first address of a host name. An IPv4 address is preferred, as in ScyllaDB.
fn resolve(name: &str) -> Option<IpAddr> {
    // The resolver would complete a mistyped address such as `10.1.2`.
    let last = name.trim_end_matches('.').rsplit('.').next()?;
    if last.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    (name, 0).to_socket_addrs().ok()?.map(|address| address.ip()).min_by_key(IpAddr::is_ipv6)
}

/// A number in any spelling of YAML, such as `7000`, `7_000` or `0x1b58`.
fn number<T: FromStr>(value: &Value) -> Option<T> {
    let text = text(value)?;
    text.parse().ok().or_else(|| yaml::reinterpreted(&text)?.parse().ok())
}

fn text(value: &Value) -> Option<String> {
    String::parse(value).map(|text| text.trim().to_owned())
}
