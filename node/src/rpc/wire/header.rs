//! Converts the parts that all messages have: header, path, and the state of the upgrade.

use super::{WireError, address, group, host, id};
use group0_api::v1;
use group0_core::{
    ids::Incarnation,
    io::{Header, StateReply},
    status::Path,
};

/// Converts to the gRPC message.
pub fn header_to(header: &Header) -> v1::Header {
    v1::Header {
        cluster: header.cluster.clone(),
        from: id(header.from.0),
        from_address: header.from_address.to_string(),
        to: header.to.map(|to| id(to.0)),
        incarnation: header.incarnation.0,
        path: Some(path_to(header.path)),
    }
}

/// Converts from the gRPC message.
pub fn header_from(header: Option<v1::Header>) -> Result<Header, WireError> {
    let header = header.ok_or(WireError::Missing("its header"))?;
    Ok(Header {
        from: host(&header.from)?,
        from_address: address(&header.from_address)?,
        to: header.to.as_deref().map(host).transpose()?,
        incarnation: Incarnation(header.incarnation),
        path: path_from(header.path),
        cluster: header.cluster,
    })
}

/// Converts to the gRPC message.
pub const fn path_to(path: Path) -> v1::Path {
    v1::Path { hops: path.hops, fsyncs: path.fsyncs }
}

/// Converts from the gRPC message. A missing path counts as zero, since it is only used for
/// statistics.
pub fn path_from(path: Option<v1::Path>) -> Path {
    path.map_or_default(|path| Path { hops: path.hops, fsyncs: path.fsyncs })
}

/// Converts to the gRPC message.
pub fn state_to(state: StateReply, path: Path) -> v1::State {
    v1::State {
        path: Some(path_to(path)),
        stage: v1::Stage::from(state.upgrade_state).into(),
        host: id(state.host.0),
        group: state.group.map(|group| id(group.0)),
        incarnation: state.incarnation.0,
    }
}

/// Converts from the gRPC message.
pub fn state_from(state: &v1::State) -> Result<(StateReply, Path), WireError> {
    let reply = StateReply {
        upgrade_state: state
            .stage()
            .try_into()
            .map_err(|_| WireError::Missing("the upgrade state"))?,
        host: host(&state.host)?,
        group: state.group.as_deref().map(group).transpose()?,
        incarnation: Incarnation(state.incarnation),
    };
    Ok((reply, path_from(state.path)))
}
