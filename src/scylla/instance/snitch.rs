//! Reads `cassandra-rackdc.properties`, from which `GossipingPropertyFileSnitch` takes a node's place.

const KEYS: [&str; 4] = ["dc", "rack", "prefer_local", "dc_suffix"];

/// A value is `None` if the file lacks it, or was not read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SnitchFile {
    pub data_center: Option<String>,
    pub rack: Option<String>,
    /// Why the server would refuse the file.
    pub defect: Option<String>,
}

/// Applies the rules of the server's parser to the lines that are neither empty nor comments.
fn defect<'a>(lines: impl Iterator<Item = &'a str>) -> Option<String> {
    let mut keys = Vec::new();

    for line in lines {
        let parts: Vec<_> = line.split('=').map(str::trim_ascii).collect();
        let (key, value) = match parts[..] {
            [key, value] if KEYS.contains(&key) && !value.is_empty() => (key, value),
            _ => return Some(format!("has the invalid line {line:?}")),
        };

        if keys.contains(&key) {
            return Some(format!("sets {key} twice"));
        }
        if key == "prefer_local" && !["true", "false"].contains(&value) {
            return Some(format!("sets prefer_local to {value:?}, which must be true or false"));
        }
        keys.push(key);
    }

    // A file without any line may only be unreadable for this user.
    let missing = ["dc", "rack"].into_iter().find(|key| !keys.is_empty() && !keys.contains(key))?;
    Some(format!("lacks the key {missing}"))
}

impl SnitchFile {
    pub fn read(text: &str) -> Self {
        let lines = text.trim_start_matches('\u{feff}').split(['\n', '\r']);
        let pairs = lines.filter_map(|line| line.split_once('='));
        let value = |name: &str| {
            let (_, value) = pairs.clone().find(|(key, _)| key.trim() == name)?;
            Some(value.trim().to_owned())
        };

        let lines = text.split(['\n', '\r']).map(str::trim_ascii);
        let defect = defect(lines.filter(|line| !line.is_empty() && !line.starts_with('#')));
        Self { data_center: value("dc"), rack: value("rack"), defect }
    }
}

#[cfg(test)]
proptest::proptest! {
    #[test]
    fn comments_blanks_and_line_ends_do_not_matter(
        rack in "[a-zA-Z0-9-]{1,9}", mark in "\u{feff}?", blank in "[ \t]{0,2}", end in "\n|\r\n|\r",
    ) {
        let text = format!("{mark}dc=one{end}# rack=example{end}{blank}rack{blank}={blank}{rack}{blank}{end}");
        let file = SnitchFile::read(&text);
        proptest::prop_assert_eq!((file.data_center, file.rack), (Some("one".into()), Some(rack)));
        proptest::prop_assert_eq!(file.defect.is_some(), !mark.is_empty(), "the server knows no byte order mark");
    }
}

#[test]
fn each_file_that_the_server_refuses_has_a_defect() {
    for (rest, words) in [
        ("rack=r\nprefer_local=True", "true or false"),
        ("rack=r\ndc=two", "dc twice"),
        ("rack=r\nzone=a", "invalid line"),
        ("rack=a=b", "invalid line"),
        ("rack=", "invalid line"),
        ("", "lacks the key rack"),
    ] {
        let defect = SnitchFile::read(&format!("dc=one\n{rest}")).defect;
        assert!(defect.is_some_and(|text| text.contains(words)), "{rest}");
    }
}
