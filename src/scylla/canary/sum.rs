//! Adds up the requests and the errors of several nodes.

use super::share::{Share, real};
use crate::stored::traffic::Traffic;
use std::collections::BTreeMap;

/// The coordinator alone decides on these errors. A changed replica causes all others on untouched
/// nodes, too.
const STATEMENT_ERRORS: [&str; 6] =
    ["invalid", "syntax_error", "unauthorized", "authentication", "already_exists", "config_error"];

#[derive(Clone, Default)]
pub(super) struct Sum<'a> {
    pub requests: f64,
    /// The failed requests, by the kind of their error.
    pub errors: BTreeMap<&'a str, f64>,
    /// A node that has missed a count has its mean rate here.
    pub per_minute: f64,
    /// The number of nodes that were counted.
    pub nodes: usize,
}

impl<'a> Sum<'a> {
    pub fn of(nodes: impl IntoIterator<Item = &'a Traffic>) -> Self {
        let mut sum = Self::default();

        for traffic in nodes {
            sum.nodes += 1;
            sum.requests += real(traffic.requests);
            sum.per_minute += real(traffic.requests) * 60_000.0 / real(traffic.millis.max(1));
            for (kind, count) in &traffic.errors {
                *sum.errors.entry(kind).or_default() += real(*count);
            }
        }

        sum
    }

    /// Returns the share of the requests that have failed with these kinds of errors.
    pub fn failed_with(&self, is_counted: impl Fn(&str) -> bool) -> Share {
        let mut failed = 0.0;
        for (kind, count) in &self.errors {
            if is_counted(kind) {
                failed += count;
            }
        }

        Share::new(failed, self.requests)
    }

    pub fn failed(&self) -> Share {
        self.failed_with(|_| true)
    }

    pub fn statement_errors(&self) -> Share {
        self.failed_with(|kind| STATEMENT_ERRORS.contains(&kind))
    }

    pub fn server_errors(&self) -> Share {
        self.failed_with(|kind| !STATEMENT_ERRORS.contains(&kind))
    }

    pub fn successes_per_minute(&self) -> f64 {
        self.per_minute * (1.0 - self.failed().ratio())
    }
}
