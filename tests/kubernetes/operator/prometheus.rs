//! Runs a Prometheus server on an address of the test.

use crate::{control_plane::tool, operator::tail, scene::Scene};
use serde_json::{Value, json};
use std::{
    fs,
    net::SocketAddr,
    process::Stdio,
    time::{Duration, SystemTime, UNIX_EPOCH},
};
use tokio::{
    process::{Child, Command},
    time::{Instant, sleep},
};

/// The maximum time until the server answers, and until it has read all targets.
const LIMIT: Duration = Duration::from_mins(1);

/// A process with metrics.
pub struct Target {
    pub job: &'static str,
    pub pod: String,
    pub address: SocketAddr,
}

/// A running server. Its process ends when this value is dropped.
pub struct Prometheus {
    url: String,
    started: u64,
    _process: Child,
}

impl Prometheus {
    /// Starts a Prometheus server, and waits until it has scraped each target. The metrics get the
    /// same labels as they would in Kubernetes.
    pub async fn start(scene: &Scene, targets: &[Target]) -> Self {
        let scrape = |target: &Target| {
            let labels =
                json!({"namespace": scene.namespace, "job": target.job, "pod": target.pod});
            json!({"job_name": target.pod, "honor_labels": true,
                "static_configs": [{"targets": [target.address], "labels": labels}]})
        };
        let jobs: Vec<_> = targets.iter().map(scrape).collect();
        let config = json!({"global": {"scrape_interval": "500ms"}, "scrape_configs": jobs});
        // JSON is also YAML.
        let (folder, address) = (scene.folder.path(), SocketAddr::from((scene.host(), 9090)));
        let file = folder.join("prometheus.yml");
        fs::write(&file, config.to_string()).unwrap();
        let log = folder.join("prometheus.log");
        let mut command = Command::new(tool("prometheus", "prometheus"));
        command.arg(format!("--config.file={}", file.display()));
        command.arg(format!("--storage.tsdb.path={}", folder.join("prometheus").display()));
        command.arg(format!("--web.listen-address={address}"));
        command.stdin(Stdio::null()).stdout(Stdio::null()).kill_on_drop(true);
        let process = command.stderr(fs::File::create(&log).unwrap()).spawn().unwrap();
        let prometheus =
            Self { url: format!("http://{address}"), started: now(), _process: process };
        let begin = Instant::now();
        while prometheus.try_query("up == 1", true).await.unwrap_or_default() < targets.len() {
            assert!(begin.elapsed() < LIMIT, "Prometheus does not get all metrics: {}", tail(&log));
            sleep(Duration::from_millis(200)).await;
        }
        prometheus
    }

    /// Returns the number of time series in the result of a query. Ignores series that contain only
    /// NaN, such as a quantile of an empty histogram. Runs an instant query if `is_instant` is set,
    /// and otherwise a range query from the start of Prometheus until now.
    pub async fn query(&self, query: &str, is_instant: bool) -> usize {
        self.try_query(query, is_instant).await.unwrap_or_else(|why| panic!("{why}: {query}"))
    }

    async fn try_query(&self, query: &str, is_instant: bool) -> Result<usize, String> {
        let mut command = Command::new(tool("promtool", "prometheus"));
        command.args(["query", if is_instant { "instant" } else { "range" }, "--format=json"]);
        if !is_instant {
            command.arg(format!("--start={}", self.started)).arg(format!("--end={}", now()));
            command.arg("--step=1s");
        }
        let output = command.args([&self.url, query]).output().await.unwrap();
        if !output.status.success() {
            return Err(String::from_utf8_lossy(&output.stderr).into_owned());
        }
        let series: Vec<Value> =
            serde_json::from_slice(&output.stdout).map_err(|why| why.to_string())?;
        Ok(series.iter().filter(|series| has_number(series)).count())
    }
}

/// Whether a time series has a value that is a number.
fn has_number(series: &Value) -> bool {
    let values = series["values"].as_array().into_iter().flatten();
    let mut values = values.chain(series.get("value"));
    values.any(|value| value[1].as_str().is_some_and(|value| value != "NaN"))
}

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs()
}
