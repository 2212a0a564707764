//! `kubectl group0 health`, `ok-to-stop` and `ok-to-remove`: the commands of `group0-operator`, with
//! the login and the certificates of a `Group0Upgrade`.

use super::{
    args::{HealthTarget, Place, StopCheckTarget, Target},
    check::{object, plain_access, source},
    place::Cluster,
};
use crate::{
    cli::{
        connection::source::Source,
        health::{self, gate::Question},
    },
    error::Error,
};

pub(super) async fn show(place: &Place, arguments: &HealthTarget) -> Result<u8, Error> {
    let HealthTarget { target, options, save, from, output } = arguments;
    let shown = async {
        let source = match from {
            Some(path) => Source::of_file(path, plain_access()),
            None => live(place, target).await?.saving(save.as_deref())?,
        };
        health::show(source, options, *output).await
    };
    shown.await.map_err(as_unknown)
}

pub(super) async fn gate(
    place: &Place,
    question: Question<'_>,
    about: &StopCheckTarget,
) -> Result<u8, Error> {
    let source = live(place, &Target { name: about.upgrade.clone() }).await.map_err(as_unknown)?;
    health::gate::answer(source, question, about.output).await.map_err(as_unknown)
}

async fn live(place: &Place, target: &Target) -> Result<Source, Error> {
    let cluster = Cluster::connect(place).await?;
    source(&cluster, object(&cluster, target).await?.as_ref()).await
}

/// Exit code 1 is a verdict on the cluster, so an error has code 2.
#[expect(clippy::needless_pass_by_value, reason = "it is passed to map_err")]
fn as_unknown(error: Error) -> Error {
    Error::mistake(error.to_string())
}
