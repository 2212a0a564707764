//! Finds the default superuser, which a node creates again if it starts and sees no role.

use crate::{
    client::{
        cql::{Cell, Login},
        route::Route,
        scylla::ask::Access,
    },
    scylla::facts::answer::ReadFailure,
    stored::journal::Failure,
};
use k8s_openapi::jiff::Timestamp;

/// The name of that role, and its password.
const DEFAULT: &str = "cassandra";

const CREATED: &str =
    "SELECT WRITETIME(is_superuser) FROM system_auth.roles WHERE role = 'cassandra'";

impl Access {
    /// Is refused if the role was created after `since`, and still has its default password.
    pub(crate) async fn check_superuser(
        &self,
        route: &Route,
        since: Timestamp,
    ) -> Result<(), Failure> {
        let mut session =
            self.open(route).await.map_err(|why| Failure::Unknown(why.to_string()))?;

        let mut created = None;
        let mut note = |[micros]: [Cell<'_>; 1]| created = micros.bigint();
        if let Err(why) = session.cql.each_row(CREATED, &mut note).await {
            return Err(Failure::Refused(format!(
                "It is unknown whether the superuser {DEFAULT} has reappeared with its default \
                 password: {why}. Check that with `LIST ROLES`."
            )));
        }
        if created < Some(since.as_microsecond()) {
            return Ok(());
        }

        let login =
            Login { user: DEFAULT.into(), password: DEFAULT.into(), is_only_for_pods: false };
        match (Self { login: Some(login), ..self.clone() }).open(route).await {
            Ok(_) => Err(Failure::Refused(format!(
                "ScyllaDB has created the superuser {DEFAULT} again, and anybody can log in with \
                 its default password. Change that now: ALTER ROLE {DEFAULT} WITH PASSWORD = '…';"
            ))),
            Err(ReadFailure::Refused(_)) => Ok(()),
            Err(why) => Err(Failure::Unknown(why.to_string())),
        }
    }
}
