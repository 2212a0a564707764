//! Works on the SSTables of a node: through ssh with sudo, or in the container of its pod.

use super::{
    Transfer,
    progress::{Progress, unless_stalled},
    sstables::{Listing, SsTableFile, is_plain_name},
};
use crate::{
    client::{
        route::Route,
        scylla::read::volume::free_in_table,
        ssh::{
            error::last_line,
            shell::{READS_SCRIPT, with_variables},
        },
        wire,
    },
    error::api_error_text,
};
use kube::api::AttachParams;
use std::{
    any::Any,
    io,
    path::Path,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::Duration,
};
use tokio::{
    fs::File,
    io::{
        AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _,
        BufReader, copy_buf,
    },
};
use tokio_util::io::{InspectReader, InspectWriter};

/// A login shell may print lines before the first mark, and after the second.
const BEGUN: &str = "group0-script-has-begun\n";
const ENDED: &str = "group0-script-has-ended ";

/// The most bytes of text that a script may print: the names of about 300,000 SSTables.
const TEXT_MAX: u64 = 256 << 20;
/// A script fails if no byte moves for this time, or for a longer timeout that the user has given.
const STALL_MAX: Duration = Duration::from_mins(1);
const BUFFER_BYTES: usize = 1 << 20;

/// The folder of one table on a node, or the folder with all its keyspaces.
pub(super) struct Disk<'a> {
    pub route: &'a Route,
    pub transfer: &'a Transfer,
    pub folder: String,
}

/// The files on this computer that a script gets as its input, or writes as its output.
#[derive(Clone, Copy)]
enum Payload<'a> {
    None,
    From(&'a Path),
    Into(&'a Path),
}

/// A shell that waits for its script.
struct Process {
    input: Box<dyn AsyncWrite + Send + Unpin>,
    output: Box<dyn AsyncRead + Send + Unpin>,
    errors: Box<dyn AsyncRead + Send + Unpin>,
    /// Ends the shell when it is dropped.
    owner: Box<dyn Any + Send>,
}

impl Disk<'_> {
    /// Returns `KEYSPACE/TABLE-ID` for each table that has this snapshot.
    pub async fn tables(&self, snapshot: &str) -> Result<Vec<String>, String> {
        let text = self.run("tables", snapshot, &[], Payload::None).await?;
        Ok(text.lines().map(str::to_owned).collect())
    }

    pub async fn list(&self, snapshot: &str) -> Result<Listing, String> {
        let text = self.run("list", snapshot, &[], Payload::None).await?;
        Listing::read(&text).map_err(|why| format!("{}: {}: {why}", self.route, self.folder))
    }

    pub async fn free_bytes(&self) -> Result<u64, String> {
        let table = self.run("free", "", &[], Payload::None).await?;
        free_in_table(&table).ok_or_else(|| format!("{}: `df` has printed {table:?}", self.route))
    }

    /// Copies files of the snapshot into a folder of this computer.
    pub async fn download(
        &self,
        snapshot: &str,
        files: &[SsTableFile],
        folder: &Path,
    ) -> Result<(), String> {
        self.run("send", snapshot, files, Payload::Into(folder)).await.map(drop)
    }

    /// Returns the names of the files that wait in the table's folder `upload`.
    pub async fn waiting(&self) -> Result<Vec<String>, String> {
        let text = self.run("waiting", "", &[], Payload::None).await?;
        Ok(text.lines().map(str::to_owned).collect())
    }

    pub async fn remove_waiting(&self, files: &[SsTableFile]) -> Result<(), String> {
        self.run("remove", "", files, Payload::None).await.map(drop)
    }

    /// Puts files of the snapshot into `upload`. Returns the text with their keys.
    pub async fn link(&self, snapshot: &str, files: &[SsTableFile]) -> Result<String, String> {
        self.run("link", snapshot, files, Payload::None).await
    }

    /// The same for files in a folder of this computer.
    pub async fn upload(&self, folder: &Path, files: &[SsTableFile]) -> Result<String, String> {
        self.run("receive", "", files, Payload::From(folder)).await
    }

    pub async fn rename(&self, snapshot: &str, name: &str) -> Result<(), String> {
        let variables = [("snapshot", snapshot), ("new_name", name)];
        self.run_script("rename", &variables, &[], Payload::None).await.map(drop)
    }

    async fn run(
        &self,
        task: &str,
        snapshot: &str,
        files: &[SsTableFile],
        payload: Payload<'_>,
    ) -> Result<String, String> {
        if let Some(file) = files.iter().find(|file| !is_plain_name(&file.name)) {
            return Err(format!("{:?} is not the name of an SSTable", file.name));
        }

        let words: Vec<_> =
            files.iter().map(|file| format!("{}:{}", file.bytes, file.name)).collect();
        let names: Vec<_> = files.iter().map(|file| file.name.as_str()).collect();
        let (words, names) = (words.join(" "), names.join(" "));

        let variables = [("snapshot", snapshot), ("files", &words), ("names", &names)];
        self.run_script(task, &variables, files, payload).await
    }

    async fn run_script(
        &self,
        task: &str,
        variables: &[(&str, &str)],
        files: &[SsTableFile],
        payload: Payload<'_>,
    ) -> Result<String, String> {
        wire::log(self.route, format!("shell: {task} in {}", self.folder));

        let mut all = vec![("task", task.as_bytes()), ("folder", self.folder.as_bytes())];
        all.extend(variables.iter().map(|(name, value)| (*name, value.as_bytes())));
        let script = with_variables(&all, include_str!("disk.sh"));

        let script = String::from_utf8_lossy(&script);
        let moved = AtomicU64::new(0);
        let work = async {
            let process = self.start().await?;
            process.run(&script, (files, payload), &moved, &self.transfer.progress).await
        };

        let limit = STALL_MAX.max(self.transfer.access.limit);
        match unless_stalled(work, || async { moved.load(Relaxed) }, limit).await {
            Some(outcome) => outcome.map_err(|why| format!("{}: {why}", self.route)),
            None => Err(format!(
                "{}: no data has moved for {} s in {}. Check the disk of that node and the \
                 network. If they are only slow, give a longer --timeout",
                self.route,
                limit.as_secs(),
                self.folder
            )),
        }
    }

    async fn start(&self) -> Result<Process, String> {
        const NO_PIPE: &str = "its shell has no input or no output";

        match self.route {
            Route::Ssh { machine, .. } => {
                let mut child = machine.root_shell().await.map_err(|why| why.to_string())?;
                Ok(Process {
                    input: Box::new(child.stdin.take().ok_or(NO_PIPE)?),
                    output: Box::new(child.stdout.take().ok_or(NO_PIPE)?),
                    errors: Box::new(child.stderr.take().ok_or(NO_PIPE)?),
                    owner: Box::new(child),
                })
            }
            Route::Pod { pods, name, .. } => {
                let parameters = AttachParams::default()
                    .container(&self.transfer.container)
                    .stdin(true)
                    .max_stdin_buf_size(BUFFER_BYTES)
                    .max_stdout_buf_size(BUFFER_BYTES);
                let started = pods.exec(name, ["sh", "-c", READS_SCRIPT], &parameters).await;
                let mut process = started.map_err(|error| {
                    format!(
                        "no command runs in its container: {}. That needs a running container, \
                         and the permission for pods/exec",
                        api_error_text(&error)
                    )
                })?;

                Ok(Process {
                    input: Box::new(process.stdin().ok_or(NO_PIPE)?),
                    output: Box::new(process.stdout().ok_or(NO_PIPE)?),
                    errors: Box::new(process.stderr().ok_or(NO_PIPE)?),
                    owner: Box::new(process),
                })
            }
            Route::Direct(_) | Route::Port { .. } | Route::Former { .. } => {
                Err("only ssh reaches its files, so add --ssh".into())
            }
        }
    }
}

impl Process {
    /// Returns the text that the script prints. The exit code follows that text, because not every
    /// route has one. `moved` counts the bytes in both directions.
    async fn run(
        self,
        script: &str,
        (files, payload): (&[SsTableFile], Payload<'_>),
        moved: &AtomicU64,
        progress: &Progress,
    ) -> Result<String, String> {
        let Self { input, output, errors, owner } = self;
        let count = |bytes: &[u8]| {
            moved.fetch_add(bytes.len() as u64, Relaxed);
            if !matches!(payload, Payload::None) {
                progress.add(bytes.len() as u64);
            }
        };
        let mut input = InspectWriter::new(input, count);
        let output = InspectReader::new(output, count);

        let whole = format!(
            "printf '{BEGUN}'; exec 3>&1; errors=$(exec 2>&1 >&3\n{script}\n)\n\
             printf '{ENDED}%s %s\\n' $? \"$(printf %s \"$errors\" | tail -n 1)\""
        );
        let line = whole.replace('\\', r"\\").replace('\n', r"\n") + "\n";

        // The input stays open after a success: in a pod, its end can cut the output off.
        let feeding = async {
            let sent = send(&mut input, &line, files, payload).await;
            if sent.is_err() { (None, sent) } else { (Some(input), sent) }
        };
        let mut complaints = Vec::new();
        let mut errors = errors.take(TEXT_MAX);
        let ((_input, sent), received, _) = tokio::join!(
            feeding,
            receive(output, files, payload),
            errors.read_to_end(&mut complaints)
        );
        drop(owner);

        let text = received.map_err(|why| {
            format!("a copy has ended early: {why}: {}", last_line(&text_of(&complaints)))
        })?;
        let Some((printed, ending)) = text.rsplit_once(ENDED) else {
            return Err(format!("its shell has failed: {}", last_line(&text_of(&complaints))));
        };

        match (ending.lines().next().and_then(|line| line.split_once(' ')), sent) {
            (Some(("0", _)), _) => Ok(printed.to_owned()),
            (_, Err(why)) if why.kind() != io::ErrorKind::BrokenPipe => Err(why.to_string()),
            (Some((_, error)), _) => Err(last_line(error)),
            (None, _) => Err("its shell has ended without a result".into()),
        }
    }
}

fn text_of(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn about(path: &Path) -> impl Fn(io::Error) -> io::Error {
    move |error| io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

async fn send(
    input: &mut (impl AsyncWrite + Unpin),
    script: &str,
    files: &[SsTableFile],
    payload: Payload<'_>,
) -> io::Result<()> {
    input.write_all(script.as_bytes()).await?;

    if let Payload::From(folder) = payload {
        for file in files {
            let path = folder.join(&file.name);
            let source = File::open(&path).await.map_err(about(&path))?;
            let mut source = BufReader::with_capacity(BUFFER_BYTES, source).take(file.bytes);

            if copy_buf(&mut source, input).await? < file.bytes {
                return Err(about(&path)(io::ErrorKind::UnexpectedEof.into()));
            }
        }
    }

    input.flush().await
}

/// Stores the files that the script sends, and returns the text after them.
async fn receive(
    output: impl AsyncRead + Unpin,
    files: &[SsTableFile],
    payload: Payload<'_>,
) -> io::Result<String> {
    let mut output = BufReader::with_capacity(BUFFER_BYTES, output);

    let mut greeting = Vec::new();
    while !greeting.ends_with(BEGUN.as_bytes()) {
        let room = TEXT_MAX.saturating_sub(greeting.len() as u64);
        if (&mut output).take(room).read_until(b'\n', &mut greeting).await? == 0 {
            return Ok(String::new());
        }
    }

    if let Payload::Into(folder) = payload {
        for file in files {
            let path = folder.join(&file.name);
            let mut target = File::create(&path).await.map_err(about(&path))?;

            let copied = copy_buf(&mut (&mut output).take(file.bytes), &mut target).await;
            if copied.map_err(about(&path))? < file.bytes {
                return Err(about(&path)(io::ErrorKind::UnexpectedEof.into()));
            }
            target.flush().await.map_err(about(&path))?;
        }
    }

    let mut text = Vec::new();
    output.take(TEXT_MAX).read_to_end(&mut text).await?;
    Ok(text_of(&text))
}
