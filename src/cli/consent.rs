//! The question before a step that cannot be undone, and the options that answer it.

use super::terminal;
use clap::Args;
use std::io::{self, IsTerminal as _};

/// How a person confirms a step.
#[derive(Args, Clone, Debug, Default)]
pub struct Consent {
    /// Go on without a question.
    #[arg(short, long, conflicts_with = "confirm")]
    pub yes: bool,
    /// The name that the question asks for.
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<String>,
}

impl Consent {
    /// Asks for the `name` of this `subject`, unless an option answers. Says why the step is not confirmed.
    pub(super) fn require(&self, subject: &str, name: &str) -> Result<(), String> {
        if self.yes {
            return Ok(());
        }
        if let Some(answer) = &self.confirm {
            if answer.trim() == name {
                return Ok(());
            }
            return Err(format!("--confirm {answer} is not the name of the {subject}, {name}"));
        }
        if !io::stdin().is_terminal() {
            return Err(format!(
                "cannot ask for confirmation, because standard input is not a terminal: add \
                 --confirm {name}, or --yes"
            ));
        }

        terminal::write(&format!("\nTo confirm, type the name of the {subject} ({name}): "));
        let mut answer = String::new();
        match io::stdin().read_line(&mut answer) {
            Ok(_) if answer.trim() == name => Ok(()),
            _ => Err("the name was not confirmed".into()),
        }
    }
}
