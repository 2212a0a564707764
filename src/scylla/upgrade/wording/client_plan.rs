//! Describes the watch of clients for a plan.

use super::audience::Audience;
use crate::{
    scylla::upgrade::{checks::clients, context::ActiveRoll},
    stored::{journal::ClientPresence, request::Risk},
    text::outline::{Entry, Section, Short},
};

pub(crate) fn section(active: ActiveRoll<'_>) -> Option<Section> {
    let context = active.context;
    if !clients::are_wanted(context) {
        return None;
    }

    let mut section = if clients::are_watched(active) {
        let text = format!(
            "CQL clients must use the first changed node of each data centre for {:#}. The run \
             halts if they keep getting more errors on any node, or stay away from a changed one.",
            context.request.bake_time
        );
        let short = "The run halts if clients get more errors, or avoid a changed node.";
        Section::new(text, []).in_short(Short::As(short.into()))
    } else {
        let why = absence(&context.run.clients, Audience::Terminal)
            .unwrap_or("no request was counted before the first node had the change".into());
        Section::new(format!("The errors of clients are not covered: {why}."), [])
            .in_short(Short::Gap(format!("The errors of clients: {why}.")))
    };

    if context.accepts(Risk::ClientErrors) {
        section.entries.push(Entry::item(
            "--accept client-errors covers only what a halt has shown. --watch 0 ignores clients.",
        ));
    }

    Some(section)
}

pub(super) fn absence(presence: &ClientPresence, audience: Audience<'_>) -> Option<String> {
    match presence {
        ClientPresence::Uncounted | ClientPresence::Present => None,
        ClientPresence::Idle => Some(ClientPresence::IDLE.into()),
        ClientPresence::Unreadable(error) => Some(format!("{error}. {}", audience.open_metrics())),
    }
}
