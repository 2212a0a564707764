//! Prints each figure as soon as it is known, with another one beside it and their ratio.

use crate::{Why, load::Outcome};
use std::{
    cmp::Reverse,
    fmt, fs,
    io::{self, Write as _},
    process::Command,
    thread,
    time::Duration,
};

/// The width of the column that names the figures.
const LABEL: usize = 58;

/// The number of different errors that are printed for one load.
const ERRORS_MAX: usize = 5;

/// A figure with its unit.
#[derive(Clone, Copy, Debug)]
pub enum Figure {
    /// A duration. A lower one is better.
    Time(Duration),
    /// Changes in a second. A higher one is better.
    Rate(f64),
    /// Memory in MB.
    Megabytes(u64),
}

/// The name of a figure to compare with, and the figure.
pub type Beside<'a, F> = Option<(&'a str, F)>;

/// How many processes ran on average in the last minute. Other programs disturb the measurements.
pub fn load_average() -> String {
    let averages = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    averages.split_whitespace().next().unwrap_or("unknown").to_owned()
}

/// Prints what the columns mean.
pub fn begin() -> Result<(), Why> {
    print("Three nodes, and three members of etcd, on loopback.")?;
    print("The clients share the processor cores with them.")?;
    print("ratio: the figure divided by the one beside it")
}

/// Begins a new group of figures.
pub fn title(title: &str) -> Result<(), Why> {
    print(&format!("\n{title:<LABEL$}{:>10}{:>25}{:>8}", "figure", "beside it", "ratio"))
}

/// Prints a line that is no figure.
pub fn note(text: &str) -> Result<(), Why> {
    print(&format!("  {text}"))
}

/// Prints a figure, with another one beside it if there is one.
pub fn row(what: &str, figure: Figure, beside: Beside<Figure>) -> Result<(), Why> {
    let beside = beside.map_or_else(String::new, |(name, other)| {
        let ratio = (other.value() > 0.0).then(|| figure.value() / other.value());
        let ratio = ratio.map_or_else(|| "-".to_owned(), |ratio| format!("{ratio:.2}"));
        format!("{name:>15}{:>10}{ratio:>8}", other.to_string())
    });
    print(&format!("{:<LABEL$}{:>10}{beside}", format!("  {what}"), figure.to_string()))
}

/// Prints a duration.
pub fn time(what: &str, time: Duration, beside: Beside<Duration>) -> Result<(), Why> {
    row(what, Figure::Time(time), beside.map(|(name, time)| (name, Figure::Time(time))))
}

/// Prints the median and the 99th percentile of a load, and its errors.
pub fn times(what: &str, load: &Outcome, beside: Beside<&Outcome>) -> Result<(), Why> {
    for percent in [50, 99] {
        let other = beside.map(|(name, other)| (name, other.percentile(percent)));
        time(&format!("{what}, p{percent}"), load.percentile(percent), other)?;
    }
    errors(load)
}

/// Prints the rate of a load, and then the same as [`times`].
pub fn rate(what: &str, load: &Outcome, beside: Beside<&Outcome>) -> Result<(), Why> {
    let other = beside.map(|(name, other)| (name, Figure::Rate(other.rate())));
    row(what, Figure::Rate(load.rate()), other)?;
    times(what, load, beside)
}

/// Prints the most frequent errors of a load.
pub fn errors(load: &Outcome) -> Result<(), Why> {
    let mut errors: Vec<_> = load.errors.iter().collect();
    errors.sort_by_key(|(_, count)| Reverse(**count));
    errors
        .iter()
        .take(ERRORS_MAX)
        .try_for_each(|(text, count)| note(&format!("  {count} errors: {text}")))
}

/// Prints a description of the machine and the build that produced the figures. `load_average` is
/// the system load before the first measurement.
pub fn end(load_average: &str) -> Result<(), Why> {
    let cores = thread::available_parallelism().map_or(0, usize::from);
    let build = if cfg!(debug_assertions) { "debug" } else { "optimised" };
    print(&format!(
        "\n{cores} cores, load average {load_average} before the start; {build} build, {}",
        commit().unwrap_or_else(|| format!("version {}", env!("CARGO_PKG_VERSION")))
    ))
}

impl Figure {
    #[expect(clippy::cast_precision_loss, reason = "the memory of a machine is below 2^52 MB")]
    fn value(self) -> f64 {
        match self {
            Self::Time(time) => time.as_secs_f64(),
            Self::Rate(rate) => rate,
            Self::Megabytes(size) => size as f64,
        }
    }
}

impl fmt::Display for Figure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (value, unit) = match self {
            Self::Rate(rate) => (*rate, "/s"),
            Self::Megabytes(size) => return f.pad(&format!("{size} MB")),
            Self::Time(Duration::ZERO) => return f.pad("0 ms"),
            Self::Time(time) if time.as_millis() >= 10_000 => (time.as_secs_f64(), " s"),
            Self::Time(time) => (time.as_secs_f64() * 1000.0, " ms"),
        };
        // Three digits are more than these measurements are worth.
        let digits = match value {
            100.0.. => 0,
            10.0.. => 1,
            1.0.. => 2,
            _ => 3,
        };
        write!(f, "{value:.digits$}{unit}")
    }
}

/// `println!` would end this program, and leave its servers, if the reader of the output is gone.
fn print(line: &str) -> Result<(), Why> {
    writeln!(io::stdout(), "{line}").map_err(|error| format!("standard output: {error}"))
}

/// The commit of the sources, if they are in a Git checkout.
fn commit() -> Option<String> {
    let mut git = Command::new("git");
    git.args(["-C", env!("CARGO_MANIFEST_DIR"), "describe", "--always", "--dirty"]);
    let output = git.output().ok().filter(|output| output.status.success())?;
    Some(format!("commit {}", String::from_utf8(output.stdout).ok()?.trim()))
}
