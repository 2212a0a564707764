//! `kubectl group0 status`: prints the view of an upgrade, once or whenever it changes.

use super::{
    args::{Format, StatusArguments},
    place::Cluster,
    presence, screen,
    view::View,
};
use crate::{
    cli::terminal::{self, Layout, Screen},
    crd::Group0Upgrade,
    error::Error,
    kubernetes::api::upgrades,
    text::{printable_json, yaml},
};
use futures::{StreamExt as _, stream};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use serde::Serialize;
use std::{
    io::{self, IsTerminal as _},
    time::Duration,
};
use tokio::time::sleep;

/// The time between two requests while a person watches.
const EVERY: Duration = Duration::from_secs(1);

/// The number of Leases that are read at the same time.
const AT_ONCE: usize = 32;

/// Prints the status.
pub async fn run(cluster: &Cluster, arguments: &StatusArguments) -> Result<(), Error> {
    let now = Timestamp::now();
    if arguments.all_namespaces {
        let listed = upgrades::list(&cluster.client, None).await;
        let mut found = Vec::new();
        for listed in listed.map_err(|error| cluster.failure(&error))? {
            match listed.object {
                Ok(object) => found.push(object),
                Err(message) => eprintln!("{message}"),
            }
        }

        let views: Vec<_> = stream::iter(&found)
            .map(|object| presence::view(cluster, object))
            .buffered(AT_ONCE)
            .collect()
            .await;
        terminal::write(&match arguments.output {
            Format::Text if views.is_empty() => "no namespace has a Group0Upgrade\n".into(),
            Format::Text => screen::table(&views, now),
            format => data(&views, format)?,
        });
        return Ok(());
    }
    let object = cluster.find(&arguments.target).await?;
    if arguments.watch {
        return watch(cluster, object, arguments.output).await;
    }
    let view = presence::view(cluster, &object).await;
    terminal::write(&formatted(&view, now, arguments.output)?);
    Ok(())
}

fn formatted(view: &View, now: Timestamp, format: Format) -> Result<String, Error> {
    if format != Format::Text {
        return data(view, format);
    }

    let layout = Layout::of_stdout();
    let mut text = screen::text(view, now, layout);
    if !view.protection.is_empty() {
        text += "\n";
        text += &terminal::protection(&view.protection, layout.width);
    }
    Ok(text)
}

fn data(value: &impl Serialize, format: Format) -> Result<String, Error> {
    let text = match format {
        Format::Yaml => yaml::written(value),
        _ => serde_json::to_string_pretty(value)
            .map(|text| printable_json(&text) + "\n")
            .map_err(|error| error.to_string()),
    };
    text.map_err(|error| Error::failure(format!("the status cannot be written: {error}")))
}

/// Shows each change until the upgrade is deleted. Redraws the screen in place if the output is a
/// terminal. Otherwise appends each change to the output.
async fn watch(cluster: &Cluster, mut object: Group0Upgrade, format: Format) -> Result<(), Error> {
    let (name, uid) = (object.name_any(), object.uid());
    let is_live = io::stdout().is_terminal() && format == Format::Text;
    let (mut screen, mut shown) = (Screen::default(), None);
    let mut problem = String::new();
    loop {
        let now = Timestamp::now();
        let view = presence::view(cluster, &object).await;
        if is_live {
            screen.draw(&(formatted(&view, now, format)? + &problem));
        } else if shown.as_ref() != Some(&view) {
            terminal::write(&match format {
                // One line a change, for programs that read lines.
                Format::Json => {
                    printable_json(&serde_json::to_string(&view).unwrap_or_default()) + "\n"
                }
                Format::Yaml => data(&view, format)? + "---\n",
                Format::Text => formatted(&view, now, format)? + "\n",
            });
            shown = Some(view);
        }
        sleep(EVERY).await;
        problem.clear();
        match cluster.upgrades().get_opt(&name).await {
            Ok(Some(found)) if found.uid() == uid => object = found,
            Ok(_) => {
                return Err(Error::failure(format!("{name} was deleted while it was watched")));
            }
            Err(error) => problem = format!("\nout of date: {}\n", cluster.failure(&error)),
        }
    }
}
