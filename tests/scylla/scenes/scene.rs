//! Loads a recorded scene, changes it, and serves it with `tests/support/fake_scylla`.

use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use group0_testkit::subnet::Subnet;
use serde_json::{Value, json};
use std::{
    fs::File,
    io::{BufRead as _, BufReader, Write as _},
    path::Path,
    process::{Child, Command, Stdio},
    thread::{self, JoinHandle},
};
use tempfile::NamedTempFile;

pub const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/scylla/scenes");

/// The answers of a cluster, in the format that `record.py` describes.
pub struct Scene(Value);

impl Scene {
    /// `name` is `RELEASE/SCENE`.
    pub fn load(name: &str) -> Self {
        let file = File::open(Path::new(FOLDER).join(format!("{name}.json.gz"))).unwrap();
        Self(serde_json::from_reader(BufReader::new(GzDecoder::new(file))).unwrap())
    }

    /// Changes the answer of each of these nodes to a question about this table.
    pub fn answer(mut self, table: &str, nodes: &[u8], change: impl Fn(&mut Value)) -> Self {
        for (address, samples) in self.0["tables"][table].as_object_mut().unwrap() {
            let is_meant = nodes.iter().any(|node| address.ends_with(&format!(".{node}")));
            let samples = samples.as_array_mut().unwrap().iter_mut();
            samples.filter(|it| is_meant && it.is_object()).for_each(&change);
        }
        self
    }

    /// Sets a column in every row of a table.
    pub fn set(self, table: &str, nodes: &[u8], column: &str, value: &Value) -> Self {
        self.answer(table, nodes, |answer| {
            let columns = answer["columns"].as_array().unwrap();
            let place = columns.iter().position(|it| it[0] == column).unwrap();
            for row in answer["rows"].as_array_mut().unwrap() {
                row[place] = value.clone();
            }
        })
    }

    pub fn on_release(self, nodes: &[u8], release: &str) -> Self {
        self.set("system.versions", nodes, "version", &json!(release))
    }

    /// Sets a key of `system.config`, which must exist.
    pub fn setting(self, nodes: &[u8], key: &str, value: &str) -> Self {
        self.answer("system.config", nodes, |answer| {
            let place =
                answer["columns"].as_array().unwrap().iter().position(|it| it[0] == "value");
            let row = answer["rows"].as_array_mut().unwrap().iter_mut().find(|row| row[0] == key);
            row.unwrap()[place.unwrap()] = json!(value);
        })
    }

    /// Makes every node report that this one has announced its stop, some seconds before the scene.
    pub fn stopped(mut self, node: u8, seconds: i64) -> Self {
        let at = (self.0["times"][0].as_i64().unwrap() - seconds * 1000) * 1_000_000;
        let answers = self.0["rest"]["GET /failure_detector/endpoints/"].as_object_mut().unwrap();
        let samples = answers.values_mut().flat_map(|samples| samples.as_array_mut().unwrap());
        let endpoints = samples.filter_map(|it| it.get_mut("body")?.as_array_mut()).flatten();
        for it in
            endpoints.filter(|it| it["addrs"].as_str().unwrap().ends_with(&format!(".{node}")))
        {
            it["update_time"] = json!(at);
            let states = it["application_state"].as_array_mut().unwrap();
            let own = states.iter_mut().find(|state| state["application_state"] == 0);
            own.unwrap()["value"] = json!("shutdown,true");
        }
        self
    }

    /// Sets a key of `system.scylla_local`, or deletes it.
    pub fn marker(self, nodes: &[u8], key: &str, value: Option<&str>) -> Self {
        self.answer("system.scylla_local", nodes, |answer| {
            let rows = answer["rows"].as_array_mut().unwrap();
            rows.retain(|row| row[0] != key);
            rows.extend(value.map(|value| json!([key, value])));
        })
    }

    /// Closes the CQL port of these nodes, which their peers do not notice. `how` is `refused` or `hangs`.
    pub fn closed(mut self, nodes: &[u8], how: &str) -> Self {
        for (address, states) in self.0["ports"]["cql"].as_object_mut().unwrap() {
            if nodes.iter().any(|node| address.ends_with(&format!(".{node}"))) {
                *states = json!([how, how]);
            }
        }
        self
    }

    /// Lets this node see no other one up.
    pub fn isolated(mut self, node: u8) -> Self {
        let own = self.0["nodes"][usize::from(node - 1)].clone();
        let answers =
            &mut self.0["rest"]["GET /failure_detector/endpoints/"][own.as_str().unwrap()];
        for peer in answers
            .as_array_mut()
            .unwrap()
            .iter_mut()
            .flat_map(|it| it["body"].as_array_mut().unwrap())
        {
            peer["is_alive"] = json!(peer["addrs"] == own);
        }
        self.set("system.cluster_status", &[node], "up", &json!(false))
    }

    /// Lets these nodes answer a GET of this path.
    pub fn rest(mut self, nodes: &[u8], path: &str, body: &Value) -> Self {
        for address in
            self.0["nodes"].clone().as_array().unwrap().iter().map(|it| it.as_str().unwrap())
        {
            let answers = &mut self.0["rest"][format!("GET {path}")][address];
            if nodes.iter().any(|node| address.ends_with(&format!(".{node}"))) {
                *answers = json!(vec![json!({"status": 200, "body": body}); 2]);
                self.0["ports"]["rest"][address] = json!(["open", "open"]);
            } else if answers.is_null() {
                *answers = json!(vec![json!({"status": 404, "body": null}); 2]);
            }
        }
        self
    }

    /// Gives gossip the cache hit rates of 2,000 tables.
    pub fn with_many_tables(mut self) -> Self {
        let rates = json!({"application_state": 15, "value": "tenant.events_by_user:0.912345;".repeat(2_000)});
        let answers = self.0["rest"]["GET /failure_detector/endpoints/"].as_object_mut().unwrap();
        let samples = answers.values_mut().flat_map(|it| it.as_array_mut().unwrap());
        let endpoints = samples.filter_map(|it| it.get_mut("body")?.as_array_mut()).flatten();
        for states in endpoints.filter_map(|it| it["application_state"].as_array_mut()) {
            states.push(rates.clone());
        }
        self
    }

    /// Lets every node fail this request, which is a table or `METHOD /path`.
    pub fn failing(mut self, request: &str) -> Self {
        let kind = if request.contains('/') { "rest" } else { "tables" };
        for samples in self.0[kind][request].as_object_mut().unwrap().values_mut() {
            *samples =
                json!(vec![json!({"status": 500, "body": null, "code": 0, "error": "broken"}); 2]);
        }
        self
    }

    /// Returns the tables and routes that were recorded.
    pub fn recorded(&self) -> Vec<String> {
        ["tables", "rest"]
            .iter()
            .flat_map(|it| self.0[it].as_object().unwrap().keys().cloned())
            .collect()
    }

    /// Moves everything that has happened into the past.
    pub fn older(mut self, seconds: i64) -> Self {
        for time in self.0["times"].as_array_mut().unwrap() {
            *time = json!(time.as_i64().unwrap() + seconds * 1000);
        }
        self
    }

    /// Replaces a text in all answers.
    pub fn renamed(self, from: &str, to: &str) -> Self {
        Self(
            serde_json::from_str(
                &self.0.to_string().replace(&json!(from).to_string(), &json!(to).to_string()),
            )
            .unwrap(),
        )
    }

    /// Accepts the statement that tests the right to write. Its condition never holds.
    pub fn with_superuser(mut self) -> Self {
        self.0["superuser"] = json!(true);
        self
    }

    /// Gives each node these snapshots of one table, with the bytes that only they take.
    pub fn with_snapshots(mut self, snapshots: &[(&str, u64)]) -> Self {
        let columns = json!([["snapshot_name", "text"], ["live", "bigint"]]);
        let table = json!({"columns": columns, "rows": snapshots});
        for node in self.0["nodes"].as_array().unwrap().clone() {
            self.0["tables"]["system.snapshots"][node.as_str().unwrap()] = json!([table, table]);
        }
        self
    }

    /// Asks each client for a password.
    pub fn with_login(mut self) -> Self {
        self.0["login"] = json!(true);
        self
    }

    /// Serves the second sample.
    pub fn serve(self) -> Replay {
        self.serve_with("--sample=2")
    }

    /// Serves the first sample on the first connection to each port, and then the second.
    pub fn serve_both(self) -> Replay {
        self.serve_with("--by-connection")
    }

    fn serve_with(self, option: &str) -> Replay {
        let file = NamedTempFile::new().unwrap();
        let mut packed = GzEncoder::new(&file, Compression::fast());
        packed.write_all(self.0.to_string().as_bytes()).unwrap();
        packed.finish().unwrap();
        Replay::start("replay", &[option, file.path().to_str().unwrap()])
    }
}

/// Runs `group0-operator`. Returns its exit code, its output and its errors.
pub fn run(arguments: &[&str]) -> (i32, String, String) {
    let output =
        Command::new(env!("CARGO_BIN_EXE_group0-operator")).args(arguments).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

/// A scene that is being served, until this value is dropped.
pub struct Replay {
    subnet: Subnet,
    process: Child,
    requests: Option<JoinHandle<Vec<String>>>,
}

impl Replay {
    /// Runs a module of the fake ScyllaDB, whose last argument is its subnet.
    pub fn start(module: &str, arguments: &[&str]) -> Self {
        let subnet = Subnet::take();
        let first = subnet.host(0).to_string();
        let mut process = Command::new("python3")
            .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests"))
            .args(["-B", "-m", &format!("support.fake_scylla.{module}")])
            .args(arguments)
            .arg(first.rsplit_once('.').unwrap().0)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("python3 runs");
        // The test harness shows these lines only after a failure.
        let errors = BufReader::new(process.stderr.take().unwrap());
        thread::spawn(|| errors.lines().map_while(Result::ok).for_each(|it| eprintln!("{it}")));
        let mut lines =
            BufReader::new(process.stdout.take().unwrap()).lines().map_while(Result::ok);
        assert_eq!(lines.next().as_deref(), Some("ready"));
        Self { subnet, process, requests: Some(thread::spawn(|| lines.collect())) }
    }

    /// The address of the node that was recorded at x.y.z.`node`.
    pub fn address(&self, node: u8) -> String {
        self.subnet.host(usize::from(node) - 1).to_string()
    }

    /// Runs `group0-operator` against one node. Returns its exit code and its output.
    pub fn run(&self, command: &str, node: u8, more: &[&str]) -> (i32, String) {
        let (code, out, _) =
            run(&[&[command, "--hosts", &self.address(node), "--gap", "0.2"], more].concat());
        (code, out)
    }

    /// Runs a command line in which `.N` stands for a node. Returns its exit code and its output, on one line.
    pub fn says(&self, line: &str) -> String {
        let word = |word: &str| {
            word.strip_prefix('.')
                .map_or_else(|| word.to_owned(), |node| self.address(node.parse().unwrap()))
        };
        let words: Vec<_> = line.split(' ').map(word).collect();
        let (code, text) =
            self.run(&words[0], 1, &words[1..].iter().map(String::as_str).collect::<Vec<_>>());
        format!("{code} {}", text.split_whitespace().collect::<Vec<_>>().join(" "))
    }

    /// Demands this exit code and these words. One that begins with `!` must be missing.
    #[track_caller]
    pub fn expect(&self, line: &str, code: char, words: &[&str]) {
        let text = self.says(line);
        assert!(text.starts_with(code), "{line}: {text}");
        for word in words {
            assert_eq!(
                text.contains(word.trim_start_matches('!')),
                !word.starts_with('!'),
                "{line}: {word}: {text}"
            );
        }
    }

    /// The same, with the report on the cluster as JSON.
    pub fn report(&self, command: &str, node: u8, more: &[&str]) -> (i32, Value) {
        let (code, text) = self.run(command, node, &[more, &["-o", "json"]].concat());
        (code, serde_json::from_str::<Value>(&text).unwrap()["clusters"][0].take())
    }

    /// Returns the exit code of `check`, the codes of its findings and notes, and `request` if it
    /// prints the request for the move.
    pub fn verdict(&self, node: u8, more: &[&str]) -> String {
        let (code, report) = self.report("check", node, more);
        let all = ["findings", "notes"].iter().flat_map(|list| report[list].as_array().unwrap());
        let mut words: Vec<_> = all.map(|finding| finding["code"].as_str().unwrap()).collect();
        words.sort_unstable();
        words.dedup();
        words.extend(report["next"].is_string().then_some("request"));
        format!("{code} {}", words.join(" ")).trim_end().into()
    }

    /// Returns the ids of the hosts that do not answer, with commas.
    pub fn lost(&self) -> String {
        self.lost_as_seen_by(1)
    }

    pub fn lost_as_seen_by(&self, node: u8) -> String {
        let (_, report) = self.report("check", node, &[]);
        let lost = report["nodes"].as_array().unwrap().iter().filter(|it| it["release"].is_null());
        lost.map(|node| node["hostId"].as_str().unwrap()).collect::<Vec<_>>().join(",")
    }

    /// Ends the replay, and returns each request that it has got, after the node's address.
    pub fn requests(mut self) -> Vec<String> {
        self.process.kill().unwrap();
        self.requests.take().unwrap().join().unwrap()
    }
}

impl Drop for Replay {
    fn drop(&mut self) {
        drop(self.process.kill());
        drop(self.process.wait());
    }
}
