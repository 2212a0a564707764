//! The keyspace and the name of a table. Journals and saved facts join them with a dot.

/// Alternator gives each table a keyspace of its own, and only its names can have dots.
const ALTERNATOR: &str = "alternator_";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TableName<'a> {
    pub keyspace: &'a str,
    /// Empty if the whole keyspace is meant.
    pub table: &'a str,
}

impl<'a> TableName<'a> {
    /// Reads `KEYSPACE.TABLE`, `KEYSPACE.*` or `KEYSPACE`.
    pub fn read(joined: &'a str) -> Self {
        if let Some(keyspace) = joined.strip_suffix(".*") {
            return Self { keyspace, table: "*" };
        }

        let mut splits = joined
            .match_indices('.')
            .map(|(dot, _)| Self { keyspace: &joined[..dot], table: &joined[dot + 1..] });

        let of_alternator = splits.clone().rfind(|name| name.is_of_alternator());
        of_alternator.or(splits.next()).unwrap_or(Self { keyspace: joined, table: "" })
    }

    /// The name of such a keyspace ends with that of its table. The table's indexes and its log
    /// begin with that name.
    fn is_of_alternator(self) -> bool {
        self.keyspace.strip_prefix(ALTERNATOR).is_some_and(|base| self.table.starts_with(base))
    }
}

#[test]
fn each_kind_of_name_is_divided_at_the_right_dot() {
    for (keyspace, table) in [
        ("shop", "orders"),
        ("shop", "orders,carts"),
        ("alternator_users", "users"),
        ("alternator_of_mine", "orders"),
        ("alternator_prod.users", "prod.users"),
        ("alternator_prod.users", "prod.users:by.mail"),
        ("alternator_prod.users", "prod.users_scylla_cdc_log"),
        ("alternator_prod.users", "*"),
        ("alternator_a.a", "a.a"),
    ] {
        assert_eq!(TableName::read(&format!("{keyspace}.{table}")), TableName { keyspace, table });
    }

    assert_eq!(TableName::read("system_auth"), TableName { keyspace: "system_auth", table: "" });
}
