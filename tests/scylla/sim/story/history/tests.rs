//! Plays drawn histories, and the short ones that have once broken a rule.

use super::{
    play,
    rules::{Rule, Violation},
    script::{Event, History, Start},
};
use std::{collections::BTreeMap, env, fmt::Write as _};

/// The lines of a log that a report shows.
const LOG_LINES: usize = 40;

fn broken_rule(history: &History, is_in_pods: bool) -> Option<Rule> {
    play(history, is_in_pods).story.violation.map(|violation| violation.rule)
}

/// Tells a history, with the end of its log and the rule that it breaks.
fn told(history: &History, is_in_pods: bool) -> String {
    let team = play(history, is_in_pods).story;

    let mut text = format!("{history}{}\n", serde_json::json!(history));
    for (second, line) in &team.log[team.log.len().saturating_sub(LOG_LINES)..] {
        writeln!(text, "  {second:6} {line}").unwrap();
    }
    if let Some(violation) = team.violation {
        writeln!(text, "breaks {:?}: {}", violation.rule, violation.evidence).unwrap();
    }
    text
}

fn assert_drawn_histories_hold(is_in_pods: bool) {
    let number = |name, usual: u64| env::var(name).map_or(usual, |text| text.parse().unwrap());
    let first = number("GROUP0_SCYLLA_FIRST_SEED", 0);
    let count = number("GROUP0_SCYLLA_SEEDS", 150);
    // A report shrinks so many histories for each broken rule.
    let examples = number("GROUP0_SCYLLA_EXAMPLES", 3).try_into().unwrap();

    let mut failures = BTreeMap::<Rule, Vec<u64>>::new();
    for seed in first..first + count {
        if let Some(Violation { rule, evidence }) =
            play(&History::draw(seed), is_in_pods).story.violation
        {
            println!("{seed} breaks {rule:?}: {evidence}");
            failures.entry(rule).or_default().push(seed);
        }
    }

    for (rule, seeds) in &failures {
        for seed in seeds.iter().take(examples) {
            let fails = |history: &History| broken_rule(history, is_in_pods) == Some(*rule);
            println!("{}", told(&History::draw(*seed).shrunk(fails), is_in_pods));
        }
    }
    assert!(failures.is_empty(), "of {count} histories, these break a rule: {failures:?}");
}

#[test]
fn named_histories_hold() {
    for line in include_str!("../../../histories/named.jsonl").lines() {
        let history = serde_json::from_str(line).unwrap();
        for is_in_pods in [true, false] {
            assert_eq!(broken_rule(&history, is_in_pods), None, "{}", told(&history, is_in_pods));
        }
    }
}

#[test]
fn the_real_controllers_get_the_first_drawn_histories() {
    let mut lines = String::new();
    for seed in 0..30 {
        writeln!(lines, "{}", serde_json::to_string(&History::draw(seed)).unwrap()).unwrap();
    }

    expect_test::expect_file!["../../../histories/drawn.jsonl"].assert_eq(&lines);
}

/// Tells the history in `GROUP0_SCYLLA_HISTORY`, as a report prints it.
#[test]
#[ignore = "a tool"]
fn tell_one_history() {
    let history = serde_json::from_str(&env::var("GROUP0_SCYLLA_HISTORY").unwrap()).unwrap();
    for is_in_pods in [true, false] {
        println!("{}", told(&history, is_in_pods));
    }
}

#[test]
fn without_the_volumes_and_the_places_of_the_members_rules_break() {
    let blind = |events: &[(i64, Event)]| {
        let start = Start { has_clients: true, ..Start::default() };
        let history = History {
            seed: 0,
            start,
            events: events.into(),
            hides_volumes: true,
            loses_replacement: false,
        };
        broken_rule(&history, true)
    };

    for event in [Event::Shrink(1), Event::LoseVolume(1), Event::AddRack] {
        assert_eq!(blind(&[(0, event), (120, Event::EndFaults)]), Some(Rule::NamesMembers));
    }
    assert_eq!(blind(&[(0, Event::DeleteClaim(1)), (5, Event::Drain(1))]), Some(Rule::KeepsData));
}

#[test]
fn only_the_mode_automatic_replaces_a_node_without_a_person_and_only_one_whose_volume_is_gone() {
    // Returns whether the first node was replaced before the faults ended.
    let is_replaced = |is_automatic, faults: &[Event]| {
        let mut events: Vec<_> = faults.iter().map(|fault| (0, *fault)).collect();
        events.push((900, Event::ClientsCome));
        let start = Start { has_clients: true, is_automatic, ..Start::default() };
        let history =
            History { seed: 0, start, events, hides_volumes: false, loses_replacement: false };

        let team = play(&history, true).story;
        assert!(team.violation.is_none(), "{}", told(&history, true));
        let mut early = team.log.iter().take_while(|(_, line)| line != "ClientsCome");
        early.any(|(_, line)| line.contains("takes the place"))
    };

    assert!(is_replaced(true, &[Event::LoseVolume(0)]));
    assert!(!is_replaced(false, &[Event::LoseVolume(0)]));
    assert!(!is_replaced(true, &[Event::Starve(0)]));
    assert!(!is_replaced(true, &[Event::Starve(1), Event::LoseVolume(0)]));
}

#[test]
fn a_replacement_whose_requests_are_lost_is_repeated_without_a_person() {
    let start = Start { is_automatic: true, ..Start::default() };
    let events = vec![(0, Event::LoseVolume(0)), (400, Event::EndFaults)];
    let history = History { seed: 0, start, events, hides_volumes: false, loses_replacement: true };

    let team = play(&history, true).story;
    let needs_person = team.log.iter().any(|(_, line)| line.contains("RecoveryStepFailed"));
    assert!(!team.history.loses_replacement, "no replacement was requested");
    assert!(team.violation.is_none() && !needs_person, "{}", told(&history, true));
}

#[test]
fn drawn_histories_hold_in_pods() {
    assert_drawn_histories_hold(true);
}

#[test]
fn drawn_histories_hold_on_machines() {
    assert_drawn_histories_hold(false);
}
