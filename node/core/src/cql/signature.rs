//! The argument and result types of the native functions that this node cannot evaluate. The types
//! are needed when a client prepares a statement or queries a user table. User tables are always
//! empty, so such a query needs only the types, and no function is evaluated.

use crate::value::CqlType;

/// The types between which `intAsBlob`, `blobAsInt` and the like convert.
fn conversion(function: &str) -> Option<(CqlType, CqlType)> {
    match function.strip_prefix("blobas") {
        Some(to) => Some((CqlType::Blob, CqlType::native(to)?)),
        None => Some((CqlType::native(function.strip_suffix("asblob")?)?, CqlType::Blob)),
    }
}

/// The type of the only argument. For a function with overloads it is the type of the usual one.
pub(super) fn argument(function: &str) -> Option<CqlType> {
    match function {
        "mintimeuuid" | "maxtimeuuid" | "todate" => Some(CqlType::Timestamp),
        "dateof" | "unixtimestampof" | "totimestamp" | "tounixtimestamp" => Some(CqlType::Timeuuid),
        "fromjson" => Some(CqlType::Text),
        _ => conversion(function).map(|(from, _)| from),
    }
}

/// The type of the result. `None` if the function does not exist for these arguments.
pub(super) fn result(function: &str, arguments: &[&CqlType]) -> Option<CqlType> {
    match (function, arguments) {
        ("mintimeuuid" | "maxtimeuuid", [CqlType::Timestamp]) => Some(CqlType::Timeuuid),
        ("tojson", [_]) => Some(CqlType::Text),
        (_, [given]) => conversion(function)
            .filter(|(from, _)| from == *given || *from == CqlType::Blob)
            .map(|(_, to)| to),
        _ => None,
    }
}
