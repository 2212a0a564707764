//! Runs a script on a machine. The script travels as the input of `sh`. So the user's login shell
//! never reads it, and neither `ps` nor the log of sudo shows it.

use super::error::{Cause, last_line};
use group0_api::file;
use std::{
    io,
    process::{self, Stdio},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _},
    process::{Child, Command},
};

/// The first line of a script's output. A login shell may print other lines before it.
const BEGUN: &str = "group0-script-has-begun\n";

/// The end of that output. A login shell may print more when it exits.
const ENDED: &str = "group0-script-has-ended\n";

/// The exit code of ssh after a failure of its own.
const SSH_FAILED: i32 = 255;

/// Runs the first line of its input as a script, in which `\n` and `\\` are escapes. The script reads
/// the rest of the input.
pub(crate) const READS_SCRIPT: &str = r#"read -r line && eval "$(printf %b "$line")""#;

/// The user that runs a script.
#[derive(Clone, Copy)]
pub(crate) enum User {
    Own,
    Root,
}

/// The limit in bytes for each of the two outputs of a command.
pub(crate) const OUTPUT_BYTES_MAX: u64 = 32 << 20;

/// The result of a command that has run to its end.
pub(crate) struct Output {
    pub is_success: bool,
    pub bytes: Vec<u8>,
    pub errors: String,
}

impl Output {
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }
}

/// Returns a script that first sets these variables. A value may have any byte but NUL.
pub(crate) fn with_variables(variables: &[(&str, &[u8])], script: &str) -> Vec<u8> {
    let set = |(name, value): &(&str, &[u8])| {
        let parts: Vec<_> = value.split(|byte| *byte == b'\'').collect();
        [name.as_bytes(), b"='", &parts.join(&br"'\''"[..]), b"'\n"].concat()
    };
    variables.iter().flat_map(set).chain(script.bytes()).collect()
}

/// Starts [`READS_SCRIPT`] as root. `command` runs its next argument in a shell of the machine.
pub(super) fn start_as_root(mut command: Command) -> Result<Child, Cause> {
    const AS_ROOT: &str =
        r#"test $(id -u) = 0 && exec sh -c "$0"; LC_ALL=C exec sudo -n sh -c "$0""#;

    command.arg(format!("sh -c '{AS_ROOT}' '{READS_SCRIPT}'"));
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    command.spawn().map_err(|why| Cause::Client(why.to_string()))
}

/// Waits for the end of a process. Fails, and ends it, if it prints too much.
async fn output(mut child: Child) -> io::Result<process::Output> {
    async fn all(stream: Option<impl AsyncRead + Unpin>) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        if let Some(stream) = stream
            && stream.take(OUTPUT_BYTES_MAX + 1).read_to_end(&mut bytes).await? as u64
                > OUTPUT_BYTES_MAX
        {
            let why = file::too_large(OUTPUT_BYTES_MAX);
            return Err(io::Error::other(format!(
                "the output of the command cannot be read: {why}"
            )));
        }
        Ok(bytes)
    }

    let (stdout, stderr) = (all(child.stdout.take()), all(child.stderr.take()));
    let (stdout, stderr, status) = tokio::try_join!(stdout, stderr, child.wait())?;
    Ok(process::Output { status, stdout, stderr })
}

/// `command` runs its next argument in a shell of the machine.
pub(super) async fn run(mut command: Command, user: User, script: &[u8]) -> Result<Output, Cause> {
    command.arg(match user {
        User::Own => "sh",
        User::Root => "sh -c 'test $(id -u) = 0 && exec sh; LC_ALL=C exec sudo -n sh'",
    });
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    let mut child = command.spawn().map_err(|why| Cause::Client(why.to_string()))?;
    // The shell runs the braces only if they arrive whole, and goes on if the connection breaks.
    let whole = [
        b"{ trap '' HUP PIPE; echo ",
        BEGUN.as_bytes(),
        b"(\n",
        script,
        b"\n); code=$?; echo ",
        ENDED.as_bytes(),
        b"exit $code\n} </dev/null\n",
    ]
    .concat();
    let input = child.stdin.take();
    let send = async move { input?.write_all(&whole).await.ok() };
    let (_, ended) = tokio::join!(send, output(child));
    let ended = ended.map_err(|why| Cause::Broken(why.to_string()))?;
    let errors = String::from_utf8_lossy(&ended.stderr).into_owned();
    let start = ended.stdout.windows(BEGUN.len()).position(|it| it == BEGUN.as_bytes());
    let end = ended.stdout.windows(ENDED.len()).rposition(|it| it == ENDED.as_bytes());
    match (ended.status.code(), start) {
        (None | Some(SSH_FAILED), _) => Err(Cause::Broken(last_line(&errors))),
        (Some(code), Some(at)) => Ok(Output {
            is_success: code == 0,
            bytes: ended
                .stdout
                .get(at + BEGUN.len()..end.unwrap_or(ended.stdout.len()))
                .unwrap_or_default()
                .into(),
            errors,
        }),
        // The second wording is that of sudo-rs.
        _ if ["password is required", "authentication is required"]
            .iter()
            .any(|it| errors.contains(it)) =>
        {
            Err(Cause::SudoPassword)
        }
        _ => Err(Cause::NotRun(last_line(
            &(String::from_utf8_lossy(&ended.stdout) + errors.as_str()),
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_value_stays_text_and_a_greeting_is_left_out() {
        let value = b"'; exit 3 #\n} $(exit 4) `id` \\n %s \"\xFC\r\n\n";
        let mut login = Command::new("sh");
        login.args(["-c", "echo Welcome; $0; echo Bye"]);
        let script = with_variables(&[("text", value)], r#"printf %s "$text""#);
        let output = run(login, User::Own, &script).await.unwrap();
        assert_eq!((output.is_success, &output.bytes[..]), (true, &value[..]));
    }
}
