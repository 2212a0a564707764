//! Simulates failures that other Kubernetes operators have had. Each scenario is a cluster without
//! random faults, in which something goes wrong at a certain moment.

use crate::{
    events::Events,
    injector::Injection,
    kubernetes::api::ManualChange,
    maintenance::{ENTER, LEAVE},
    network::REFUSED,
    report, runner,
    setup::{Fault, Setup},
    world::{After, COMMIT_KNOWN_TO_LOST, Outcome, Step, StepAction, World},
};
use group0_operator::testing::crd::{ClusterRef, Group0UpgradeSpec};
use std::{collections::BTreeSet, process::ExitCode, time::Duration};

/// The first operator in a world with three nodes. The nodes and their clients have lower numbers.
const OPERATOR: usize = 7;
/// An action that waits for a timer may happen this much later.
const TOLERANCE: Duration = Duration::from_secs(5);
/// The name under which the simulator counts the recoveries that a `Group0Upgrade` reports.
const RECOVERED: &str = "recovered by the operator";

/// A change that no simulated client makes.
const ANOTHER_KEYSPACE: &str = "CREATE KEYSPACE apart WITH replication = {'class': \
                                'NetworkTopologyStrategy', 'datacenter1': 3}";

type Judge = fn(&Outcome) -> Result<(), String>;

struct Scenario {
    name: &'static str,
    setup: Setup,
    script: Vec<Step>,
    /// The extra delays to try before each step of the scenario, one delay per run. The simulated
    /// failure matters only at a certain moment, which depends on the speed of the cluster. So only
    /// some of the runs hit this moment.
    later: Vec<Duration>,
    judge: Judge,
}

/// Returns a scenario with three nodes and without random faults.
fn upgrade(
    name: &'static str,
    operators: usize,
    unusual: &[Fault],
    script: Vec<Step>,
    judge: Judge,
) -> Scenario {
    scenario(name, Setup::quiet(1, operators, unusual, None), script, judge)
}

fn scenario(name: &'static str, setup: Setup, script: Vec<Step>, judge: Judge) -> Scenario {
    Scenario { name, setup, script, later: vec![Duration::ZERO], judge }
}

fn fault(after: After, delay: Duration, action: Injection) -> Step {
    Step { after, delay, action: StepAction::Fault(action) }
}

fn person(after: After, delay: Duration, change: ManualChange) -> Step {
    Step { after, delay, action: StepAction::Person(change) }
}

/// The moment at which this event is counted for the first time.
const fn first(event: &'static str) -> After {
    After::Count(event, 1)
}

const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// Scenarios with operators that are replaced, are paused, or have to wait.
fn of_operators() -> Vec<Scenario> {
    let crash =
        |after, delay, operator| fault(After::Taken(after), delay, Injection::Crash(operator));
    let mut timed = upgrade(
        "the operator restarts just before a timer fires: the timer continues",
        1,
        &[],
        vec![crash(1, seconds(18), OPERATOR), crash(2, seconds(19), OPERATOR)],
        |outcome| {
            let pairs = outcome.evictions.windows(2);
            let times = pairs.map(|pair| pair[1].0.saturating_sub(pair[0].0));
            each_once(outcome)?;
            match times
                .into_iter()
                .find(|time| *time < seconds(20) || *time > seconds(20) + TOLERANCE)
            {
                Some(time) => Err(format!("{time:?} between two restarts")),
                None => Ok(()),
            }
        },
    );
    timed.setup.between = 20;
    let mut supervised = upgrade(
        "the third pod restarts before a person approves the upgrade: it returns with flag and \
         hold",
        1,
        &[Fault::Supervised],
        vec![person(After::Taken(2), seconds(5), ManualChange::DeletePod(0))],
        |outcome| {
            let taken = outcome.evictions.len();
            if taken != 2 {
                return Err(format!("{taken} pods were taken, two of them needed it"));
            }
            came(outcome, "waits for AwaitingApproval")
        },
    );
    supervised.setup.between = 30;
    // The flag goes between two restarts. A pod that is made at that moment must restart twice.
    let mut unflagged = upgrade(
        "helm upgrade removes the flag from the template, during the rolling restart and after \
         the upgrade: no pod restarts twice",
        1,
        &[],
        vec![
            person(After::Taken(1), seconds(3), ManualChange::Unflag),
            person(first("phase Complete"), seconds(1), ManualChange::Unflag),
        ],
        each_once,
    );
    unflagged.setup.between = 5;
    vec![
        timed,
        supervised,
        upgrade(
            "an operator is paused until another one takes over, and then continues: no pod \
             restarts twice",
            2,
            &[],
            vec![
                fault(After::Taken(1), Duration::ZERO, Injection::Pause(OPERATOR, seconds(9))),
                fault(
                    After::Taken(2),
                    Duration::from_millis(300),
                    Injection::Pause(OPERATOR + 1, seconds(9)),
                ),
            ],
            |outcome| each_once(outcome).and_then(|()| came(outcome, "lease taken over")),
        ),
        upgrade(
            "both operators restart during the rolling restart: no pod restarts twice",
            2,
            &[],
            vec![
                crash(1, seconds(1), OPERATOR),
                crash(1, seconds(2), OPERATOR + 1),
                crash(2, seconds(1), OPERATOR),
                crash(3, seconds(1), OPERATOR + 1),
            ],
            each_once,
        ),
        upgrade(
            "another Group0Upgrade owns the StatefulSets: this one is Failed until the other one \
             is deleted",
            1,
            &[],
            vec![
                person(After::Start, Duration::ZERO, ManualChange::OtherUpgrade { exists: true }),
                person(
                    first("phase Failed"),
                    seconds(3),
                    ManualChange::OtherUpgrade { exists: false },
                ),
            ],
            each_once,
        ),
        upgrade(
            "two disruption budgets select the pods, so none can be evicted: the operator reports \
             it, and continues when one is deleted",
            1,
            &[],
            vec![
                person(After::Taken(1), Duration::ZERO, ManualChange::Budgets(2)),
                person(first("waits for BudgetsOverlap"), seconds(20), ManualChange::Budgets(1)),
            ],
            |outcome| each_once(outcome).and_then(|()| apart(outcome, seconds(20))),
        ),
        upgrade(
            "a node reports a state that the operator does not know: no further pod restarts \
             meanwhile",
            1,
            &[],
            vec![Step {
                after: After::Taken(1),
                delay: Duration::ZERO,
                action: StepAction::Newer(2, seconds(30)),
            }],
            |outcome| {
                each_once(outcome)?;
                apart(outcome, seconds(30))?;
                came(outcome, "stall UnknownNodeState")
            },
        ),
        unflagged,
    ]
}

/// Scenarios with nodes that are slow or down, and have lost no data.
fn of_nodes() -> Vec<Scenario> {
    let pause = |after, delay, node| fault(after, delay, Injection::Pause(node, seconds(60)));
    let complete = first("phase Complete");
    // The ring is founded after three seconds, and the rolling restart begins at once.
    let mut still = upgrade(
        "a node is paused before the rolling restart begins: it restarts first",
        1,
        &[],
        vec![pause(After::Start, seconds(3), 1)],
        |outcome| match outcome.evictions.first() {
            Some((_, 1)) => each_once(outcome),
            first => Err(format!("the first was {first:?}")),
        },
    );
    still.later = (0..12).map(|count| Duration::from_millis(5) * count).collect();
    let mut unrelated = upgrade(
        "another node is paused while a pod restarts: no further pod restarts until it is back",
        1,
        &[],
        vec![fault(After::Taken(1), Duration::from_millis(200), Injection::Pause(0, seconds(14)))],
        |outcome| each_once(outcome).and_then(|()| apart(outcome, seconds(14))),
    );
    // Make the operator wait five seconds between two restarts. That is long enough for it to
    // notice the paused node, after which it must not restart any other node. The wait must not be
    // longer, or the paused node would miss the `podReady` deadline, and the operator would rightly
    // restart that node first.
    unrelated.setup.between = 5;
    vec![
        unrelated,
        still,
        upgrade(
            "slow nodes do not count as dead",
            1,
            &[Fault::Sites, Fault::SlowDisk],
            vec![],
            |outcome| {
                each_once(outcome)?;
                match outcome.events.all().find(|(name, _)| name.starts_with("stall ")) {
                    Some((name, _)) => Err(name.into()),
                    None => nobody_is_given_up(outcome),
                }
            },
        ),
        upgrade(
            "a node is paused for a minute during the upgrade: the operator waits for it",
            1,
            &[],
            vec![pause(After::Taken(3), Duration::from_millis(300), 0)],
            |outcome| only_stalls(outcome, "stall NodeDownRestartable"),
        ),
        upgrade(
            "a majority is paused for a minute after the upgrade: the operator waits for it",
            1,
            &[],
            vec![pause(complete, seconds(1), 0), pause(complete, seconds(1), 1)],
            |outcome| only_stalls(outcome, "stall NodeDownRestartable"),
        ),
        upgrade(
            "the state recovery is left on one node after the upgrade: the operator reports it, \
             and removes no host",
            1,
            &[],
            vec![
                Step { after: complete, delay: seconds(1), action: StepAction::Cql(1, ENTER) },
                person(complete, seconds(2), ManualChange::DeletePod(1)),
            ],
            |outcome| only_stalls(outcome, "stall StrayRecovery"),
        ),
    ]
}

/// Scenarios with networks that lose some kinds of messages, or that connect only some of the
/// nodes.
fn of_networks() -> Vec<Scenario> {
    let cut =
        |from, to| fault(After::Taken(3), Duration::ZERO, Injection::Cut(from, to, seconds(90)));
    let complete = first("phase Complete");
    // There is a critical interval in which a node has already pulled the schema for the last time,
    // but still accepts changes through gossip. Here the nodes are far apart, and their slow
    // messages prolong this interval. A client can therefore change the node's schema within it.
    let late_change = |node| Step {
        after: first("phase Forming"),
        delay: Duration::from_millis(400),
        action: StepAction::Cql(node, ANOTHER_KEYSPACE),
    };
    let mut disagreeing = upgrade(
        "schemas reach no other node, so they stay different: nodes restart at most once each, and \
         no host is removed",
        1,
        &[Fault::Sites],
        vec![
            fault(
                first("phase Forming"),
                Duration::from_millis(400),
                Injection::LoseSchemas(seconds(150)),
            ),
            late_change(0),
            late_change(1),
            late_change(2),
        ],
        |outcome| {
            nobody_is_given_up(outcome)?;
            came(outcome, "stall SchemaDisagreement")?;
            let restarted: BTreeSet<_> = outcome.restarts.iter().collect();
            let once = !restarted.is_empty() && restarted.len() == outcome.restarts.len();
            if once { Ok(()) } else { Err(format!("restarted were {:?}", outcome.restarts)) }
        },
    );
    disagreeing.later = (0..24).map(|count| Duration::from_millis(20) * count).collect();
    let mut parted = upgrade(
        "a majority is behind a partition, and its Node objects are deleted: this does not prove \
         that the hosts are dead",
        1,
        &[],
        vec![
            fault(complete, seconds(1), Injection::Part(2, seconds(90))),
            person(complete, seconds(3), ManualChange::DeleteKubernetesNodes(vec![2, 3, 4])),
            person(complete, seconds(95), ManualChange::RegisterKubernetesNodes(vec![2, 3, 4])),
        ],
        |outcome| only_stalls(outcome, "stall NodeDownRestartable"),
    );
    parted.setup.nodes = 5;
    vec![
        upgrade(
            "two nodes reach all others, but not each other: the operator reports a partition, and \
             removes no host",
            1,
            &[],
            vec![cut(0, 1), cut(1, 0)],
            |outcome| only_stalls(outcome, "stall Partitioned"),
        ),
        disagreeing,
        parted,
    ]
}

/// A scenario in which people change the schema on a node in recovery mode.
fn of_recovery_mode() -> Scenario {
    let upgraded = first("final by comparison");
    let cql = |delay, text| Step {
        after: upgraded,
        delay: seconds(delay),
        action: StepAction::Cql(1, text),
    };
    let restart = |delay| fault(upgraded, seconds(delay), Injection::Restart(1));
    let mut script =
        vec![cql(2, ENTER), restart(3), cql(8, ANOTHER_KEYSPACE), cql(13, LEAVE), restart(14)];
    script.extend(
        [(0, 1), (1, 0), (1, 2), (2, 1)]
            .map(|(from, to)| fault(upgraded, seconds(3), Injection::Cut(from, to, seconds(15)))),
    );
    upgrade(
        "a node takes a change in recovery mode, while it is cut off: it submits the rows to \
         group 0 afterwards",
        0,
        &[],
        script,
        |outcome| came(outcome, "rows missing from group 0 merged"),
    )
}

/// A scenario in which people cancel too late. Slow links keep the upgrade from ending first.
fn of_late_cancel() -> Scenario {
    let spec = Group0UpgradeSpec::new_for(ClusterRef::new(vec!["rack0".into()]));
    let cancel = ManualChange::Edit(Box::new(Group0UpgradeSpec { cancel: true, ..spec }));
    let mut scenario = upgrade(
        "people cancel after the point of no return: the operator says so, and continues",
        1,
        &[Fault::Sites],
        vec![person(first("point of no return"), Duration::ZERO, cancel)],
        |outcome| each_once(outcome).and_then(|()| came(outcome, "waits for CancelRefused")),
    );
    scenario.later = (0..4).map(|count| Duration::from_millis(300) * count).collect();
    scenario
}

/// Scenarios with lost nodes.
fn of_losses() -> Vec<Scenario> {
    let destroy = |after, delay, machines: &[usize], with_disks| {
        person(after, delay, ManualChange::Destroy { machines: machines.to_vec(), with_disks })
    };
    let complete = first("phase Complete");
    let quorum = || Setup::with_loss(1, 4, vec![0, 2], false);
    // Nodes are lost only by the script, and people must approve the recovery.
    let four = || {
        let mut setup = quorum();
        setup.planned_loss = None;
        setup
    };
    let away = || destroy(complete, seconds(1), &[0, 2], false);
    let returned = |after| person(first(after), Duration::ZERO, ManualChange::Return(vec![0, 2]));
    let change = After::Count("schema change through group 0", 12);
    let mut far = Setup::quiet(1, 1, &[Fault::Sites], None);
    (far.nodes, far.changes) = (4, 25);
    let mut behind = Setup::quiet(1, 1, &[], None);
    behind.changes = 25;
    vec![
        scenario(
            "a minority is lost after the upgrade: it is replaced without a recovery",
            Setup::with_loss(1, 5, vec![1], false),
            vec![],
            |outcome| not_recovered(outcome).and_then(|()| came(outcome, "stall MinorityLost")),
        ),
        scenario(
            "the survivor whose log is kept is lost during the recovery: another plan needs its \
             own approval",
            Setup::with_loss(1, 5, vec![0, 2, 4], false),
            vec![destroy(first("planned RollForward"), Duration::ZERO, &[1], true)],
            |outcome| recovered_after(outcome, "waits for DonorLost"),
        ),
        scenario(
            "the only survivor lacks committed changes: no recovery begins before a person accepts \
             their loss",
            behind,
            vec![
                fault(complete, seconds(1), Injection::Isolate(2, seconds(20))),
                destroy(complete, seconds(8), &[0, 1], true),
            ],
            |outcome| recovered_after(outcome, "waits for DonorBehindKnownCommit"),
        ),
        Scenario {
            name: "a survivor has an acknowledged change in its log, and does not know that it is \
                   committed: the change is kept",
            setup: far,
            script: vec![
                fault(change, Duration::ZERO, Injection::Isolate(1, seconds(20))),
                fault(change, Duration::ZERO, Injection::Isolate(3, seconds(20))),
                destroy(change, seconds(1), &[0, 2], true),
            ],
            later: (0..12).map(|count| Duration::from_millis(60) * count).collect(),
            judge: |outcome| recovered_after(outcome, COMMIT_KNOWN_TO_LOST),
        },
        scenario(
            "the lost nodes return before group 0 is reset: the recovery plan is withdrawn",
            four(),
            vec![away(), returned("planned Fence")],
            |outcome| not_recovered(outcome).and_then(|()| came(outcome, "planned LiftFence")),
        ),
        scenario(
            "the lost nodes return after group 0 was reset: their requests are refused",
            four(),
            vec![away(), returned("planned LeaveRecovery")],
            |outcome| {
                came(outcome, "lost node returned")?;
                came(outcome, REFUSED)?;
                came(outcome, RECOVERED)
            },
        ),
        scenario(
            "a survivor is unreachable when the recovery begins: the prepared plan is withdrawn",
            quorum(),
            vec![fault(first("stall QuorumLost"), seconds(4), Injection::Pause(3, seconds(60)))],
            |outcome| recovered_after(outcome, "waits for Withdrawing"),
        ),
        scenario(
            "the Group0Upgrade is deleted during a recovery and created again: the operator adopts \
             the plan of the nodes",
            quorum(),
            vec![person(
                first("planned ResetGroup0"),
                Duration::from_millis(100),
                ManualChange::Delete,
            )],
            |outcome| {
                came(outcome, RECOVERED)?;
                // Once on each of the two survivors. Another plan would prepare its fences again.
                let prepared = outcome.events.of("planned PrepareFence");
                if prepared == 2 {
                    Ok(())
                } else {
                    Err(format!("fences were prepared {prepared} times"))
                }
            },
        ),
    ]
}

/// Checks that each of the three nodes was evicted exactly once.
fn each_once(outcome: &Outcome) -> Result<(), String> {
    let mut taken: Vec<_> = outcome.evictions.iter().map(|(_, node)| *node).collect();
    taken.sort_unstable();
    if taken == [0, 1, 2] { Ok(()) } else { Err(format!("taken were {taken:?}")) }
}

/// Checks that the first two evictions were at least this far apart.
fn apart(outcome: &Outcome, least: Duration) -> Result<(), String> {
    match outcome.evictions[..] {
        [(first, _), (second, _), ..] if second.saturating_sub(first) >= least => Ok(()),
        _ => Err(format!("taken were {:?}", outcome.evictions)),
    }
}

fn came(outcome: &Outcome, event: &str) -> Result<(), String> {
    if outcome.events.of(event) > 0 { Ok(()) } else { Err(format!("'{event}' never came")) }
}

fn never(outcome: &Outcome, event: &str) -> Result<(), String> {
    if outcome.events.of(event) == 0 { Ok(()) } else { Err(format!("'{event}' came")) }
}

fn only_stalls(outcome: &Outcome, stall: &str) -> Result<(), String> {
    nobody_is_given_up(outcome).and_then(|()| came(outcome, stall))
}

fn recovered_after(outcome: &Outcome, event: &str) -> Result<(), String> {
    came(outcome, event).and_then(|()| came(outcome, RECOVERED))
}

fn not_recovered(outcome: &Outcome) -> Result<(), String> {
    never(outcome, "planned ResetGroup0")
}

fn nobody_is_given_up(outcome: &Outcome) -> Result<(), String> {
    ["planned PrepareFence", "planned RemoveHost", "planned Replace"]
        .iter()
        .try_for_each(|act| never(outcome, act))
}

/// Runs all scenarios, and adds their events to `events`.
pub fn run(events: &mut Events) -> ExitCode {
    let mut failed = 0;
    let scenarios = scenarios();
    let count = scenarios.len();
    for (number, scenario) in scenarios.into_iter().enumerate() {
        let name = scenario.name;
        if let Err((why, last)) = scenario.run(false, events) {
            failed += 1;
            println!("story {}: {name}: {why}", number + 1);
            for line in last {
                println!("    | {line}");
            }
        }
    }
    println!("stories: {count}, of which {failed} fail");
    if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs one scenario, selected by its number.
pub fn run_one(number: usize, prints: bool) -> ExitCode {
    if prints {
        report::trace();
    }
    let Some(scenario) = number.checked_sub(1).and_then(|at| scenarios().into_iter().nth(at))
    else {
        println!("there is no story {number}: they are 1 to {}", scenarios().len());
        return ExitCode::FAILURE;
    };
    println!("{}", scenario.name);
    match scenario.run(prints, &mut Events::default()) {
        Ok(()) => ExitCode::SUCCESS,
        Err((why, _)) => {
            println!("{why}");
            ExitCode::FAILURE
        }
    }
}

fn scenarios() -> Vec<Scenario> {
    [
        of_operators(),
        of_nodes(),
        of_networks(),
        of_losses(),
        vec![of_recovery_mode(), of_late_cancel()],
    ]
    .into_iter()
    .flatten()
    .collect()
}

impl Scenario {
    /// Runs the scenario once with each delay. Fails if any run violates an invariant. Also fails
    /// if no run satisfies `judge`. The error contains the reason and the last lines of the log.
    fn run(self, prints: bool, events: &mut Events) -> Result<(), (String, Vec<String>)> {
        let mut judged = None;
        for later in &self.later {
            let script = self
                .script
                .iter()
                .map(|step| Step { delay: step.delay + *later, ..step.clone() })
                .collect();
            let outcome =
                runner::outcome_of(|| World::scripted(self.setup.clone(), script, prints));
            if let Some(violation) = &outcome.violation {
                return Err((format!("{}: {}", violation.what, violation.detail), outcome.last));
            }
            events.add(&outcome.events);
            let verdict = (self.judge)(&outcome).map_err(|why| (why, outcome.last));
            judged = Some(judged.filter(Result::is_ok).unwrap_or(verdict));
        }
        judged.unwrap_or(Ok(()))
    }
}
