//! Reads facts from one ScyllaDB node through CQL. Also uses the node's REST API if it is
//! reachable. Changes nothing on the node.

use super::{
    cql::{Connection, Failure, Login},
    rest,
    route::Route,
    tls::Tls,
};
use crate::readiness::{
    facts::{Answers, Facts, Progress, QUESTIONS, Question, Table},
    verdict::{Api, Node, Unanswered, quoted},
};
use cassandra_protocol::frame::message_error::ErrorType;
use serde_json::Value;
use std::time::Duration;
use uuid::Uuid;

/// The settings for connections to the nodes of a cluster.
pub struct Access {
    /// The role and its password, if the nodes ask for a login.
    pub login: Option<Login>,
    /// The TLS settings, if the CQL port is encrypted.
    pub tls: Option<Tls>,
    /// The port of CQL.
    pub cql_port: u16,
    /// The port of REST.
    pub api_port: u16,
    /// The timeout for each connection and for each answer.
    pub limit: Duration,
}

/// The connections to one node.
pub struct Session {
    pub(super) cql: Connection,
    /// The connection to the REST API, or the reason why there is none. Many nodes offer this API
    /// only on their loopback address.
    pub(super) rest: Result<rest::Connection, String>,
    user: String,
}

impl Access {
    /// Connects to the node on this route and reads its facts.
    pub async fn ask(&self, route: &Route) -> Node {
        let asked = async {
            let mut session = self.open(route).await?;
            let facts = session.facts().await?;
            let api = session.api(&facts).await;
            Ok((facts, api))
        };
        let (answer, api) = match asked.await {
            Ok((facts, api)) => (Ok(facts), api),
            Err(why) => (Err(why), Api::default()),
        };
        Node {
            name: route.to_string(),
            host_id: answer.as_ref().ok().map(|facts: &Facts| facts.host_id),
            answer,
            api,
        }
    }

    /// Connects and logs in.
    pub async fn open(&self, route: &Route) -> Result<Session, Unanswered> {
        let mut stream =
            route.connect(self.cql_port, self.limit).await.map_err(Unanswered::Other)?;
        if let Some(tls) = &self.tls {
            stream = tls
                .encrypt(stream, &route.names(self.limit).await, self.limit)
                .await
                .map_err(Unanswered::Other)?;
        }
        let cql = Connection::open(stream, self.login.as_ref(), self.limit).await;
        let cql = cql.map_err(|failure| Unanswered::Other(failure.to_string()))?;
        let rest = match route.connect(self.api_port, self.limit).await {
            Ok(stream) => rest::Connection::open(stream, self.limit).await,
            Err(why) => Err(why),
        };
        Ok(Session {
            cql,
            rest,
            user: self.login.as_ref().map_or("anonymous", |login| &login.user).to_owned(),
        })
    }
}

impl Session {
    /// Reads the system tables of the node.
    pub async fn facts(&mut self) -> Result<Facts, Unanswered> {
        Facts::read(&self.answers(&QUESTIONS).await?).map_err(Unanswered::Other)
    }

    /// Runs these statements and returns their rows by table. If an optional statement reads a
    /// table that the node's release does not have, the result omits that table.
    pub async fn answers(&mut self, questions: &[Question]) -> Result<Answers, Unanswered> {
        let mut answers = Answers::new();
        for question in questions {
            match self.cql.select(question.statement).await {
                Ok(rows) => drop(answers.insert(question.table, rows)),
                Err(Failure::Refused { code: ErrorType::Invalid, .. }) if question.optional => {}
                Err(failure) => return Err(self.unanswered(question.table, &failure)),
            }
        }
        Ok(answers)
    }

    fn unanswered(&self, table: Table, failure: &Failure) -> Unanswered {
        match failure {
            Failure::Refused { code: ErrorType::Unauthorized, .. }
                if table == Table::Permission =>
            {
                Unanswered::Other(format!(
                    "the role {user} may not write to the keyspace system; a superuser can permit \
                     it in cqlsh: GRANT MODIFY ON KEYSPACE system TO {role};",
                    user = self.user,
                    role = quoted(&self.user)
                ))
            }
            Failure::Refused { code: ErrorType::Unauthorized, .. } => {
                Unanswered::NoRights(self.user.clone())
            }
            Failure::Refused { code: ErrorType::Invalid, message } if table == Table::Versions => {
                Unanswered::Other(format!("it speaks CQL but is no ScyllaDB ({message})"))
            }
            other => Unanswered::Other(format!("{table:?}: {other}")),
        }
    }

    /// Reads facts from the REST API of the node. Asks for the leader of group 0 only if the node
    /// has started and is not in recovery mode. Otherwise, this request would make the node log an
    /// error.
    pub async fn api(&mut self, facts: &Facts) -> Api {
        let Ok(rest) = &mut self.rest else { return Api::default() };
        let mode = match rest.get("/storage_service/operation_mode").await {
            Ok(Value::String(mode)) => mode,
            Ok(other) => return odd(&format!("operation_mode is {other}")),
            Err(why) => return odd(&why),
        };
        let is_up = mode == "NORMAL" && facts.schema != Progress::Recovery;
        let leader = if is_up { rest.get("/raft/leader_host").await.ok() } else { None };
        let leader =
            leader.and_then(|leader| leader.as_str().and_then(|id| id.parse::<Uuid>().ok()));
        Api { mode: Some(mode), leader, complaint: None }
    }
}

fn odd(why: &str) -> Api {
    Api { complaint: Some(format!("its REST API gives no usable answer: {why}")), ..Api::default() }
}
