//! Takes the addresses of lost nodes out of the seeds of a `scylla.yaml`.

use super::values;
use serde_json::Value;

const UNUSUAL: &str = "its seeds are not on a line of their own, as - seeds: \"A,B\"";

/// Returns the YAML without the `lost` seeds. If no other is left, it gets the `living` ones.
pub(crate) fn without_lost(
    text: &str,
    lost: &[String],
    living: &[String],
) -> Result<String, &'static str> {
    let mut wanted = values::keys(text).map_err(|_| "it is not valid YAML")?;
    let provider = wanted.get_mut("seed_provider");
    let Some(Value::String(seeds)) =
        provider.and_then(|it| it.pointer_mut("/0/parameters/0/seeds"))
    else {
        return Ok(text.into());
    };

    let before = seeds.clone();
    let (gone, kept): (Vec<_>, Vec<_>) =
        before.split(',').map(str::trim).partition(|seed| lost.iter().any(|it| it == seed));
    if gone.is_empty() {
        return Ok(text.into());
    }
    *seeds = if kept.is_empty() { living.join(",") } else { kept.join(",") };
    let after = seeds.clone();

    let changed = |line: &str| match line.split_once("seeds:") {
        Some((start, value)) if start.trim_matches([' ', '-']).is_empty() => {
            format!("{start}seeds:{}", value.replacen(&before, &after, 1))
        }
        _ => line.to_owned(),
    };
    let result: String = text.split_inclusive('\n').map(changed).collect();

    if values::keys(&result).is_ok_and(|keys| keys == wanted) { Ok(result) } else { Err(UNUSUAL) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(seeds: &str) -> String {
        format!(
            "# seeds: 10.0.0.1\r\nseed_provider:\r\n- parameters:\r\n  - seeds: {seeds} # ours\r\n"
        )
    }

    #[test]
    fn only_the_lost_seeds_go_and_one_always_stays() {
        let (lost, living) = (["10.0.0.1".to_owned()], ["10.0.0.2".to_owned(), "10.0.0.3".into()]);

        for (before, after) in [
            ("\"10.0.0.1, 10.0.0.11\"", "\"10.0.0.11\""),
            ("10.0.0.1", "10.0.0.2,10.0.0.3"),
            ("'db.example, 10.0.0.12'", "'db.example, 10.0.0.12'"),
        ] {
            assert_eq!(without_lost(&file(before), &lost, &living), Ok(file(after)));
        }

        let inline = "seed_provider:\n- parameters: [{seeds: 10.0.0.1}]\n";
        assert_eq!(without_lost(inline, &lost, &living), Err(UNUSUAL));
    }
}
