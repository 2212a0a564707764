//! Reads `cassandra-rackdc.properties`, from which `GossipingPropertyFileSnitch` takes a node's place.

/// A value is `None` if the file lacks it, or was not read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SnitchFile {
    pub data_center: Option<String>,
    pub rack: Option<String>,
}

impl SnitchFile {
    pub fn read(text: &str) -> Self {
        let lines = text.trim_start_matches('\u{feff}').split(['\n', '\r']);
        let pairs = lines.filter_map(|line| line.split_once('='));
        let value = |name: &str| {
            let (_, value) = pairs.clone().find(|(key, _)| key.trim() == name)?;
            Some(value.trim().to_owned())
        };

        Self { data_center: value("dc"), rack: value("rack") }
    }
}

#[cfg(test)]
proptest::proptest! {
    #[test]
    fn comments_blanks_and_line_ends_do_not_matter(
        rack in "[a-zA-Z0-9-]{1,9}", mark in "\u{feff}?", blank in "[ \t]{0,2}", end in "\n|\r\n|\r",
    ) {
        let text = format!("{mark}dc=one{end}# rack=example{end}{blank}rack{blank}={blank}{rack}{blank}{end}");
        let expected = SnitchFile { data_center: Some("one".into()), rack: Some(rack) };
        proptest::prop_assert_eq!(SnitchFile::read(&text), expected);
    }
}
