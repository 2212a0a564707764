//! Reads a quantity in the API server's canonical form, which is a whole number and a suffix.

/// Returns the quantity in thousandths, so that a part of a processor is whole.
pub(crate) fn millis(quantity: &str) -> Option<u128> {
    let digits = quantity.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(quantity.len());
    let (number, suffix) = quantity.split_at(digits);
    let number: u128 = number.parse().ok()?;

    let power = |units: [&str; 7]| u32::try_from(units.iter().position(|it| *it == suffix)?).ok();
    let factor = if suffix == "m" {
        return Some(number);
    } else if let Some(power) = power(["", "k", "M", "G", "T", "P", "E"]) {
        1000_u128.pow(power)
    } else if let Some(power) = power(["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]) {
        1024_u128.pow(power)
    } else {
        10_u128.checked_pow(suffix.strip_prefix('e')?.parse().ok()?)?
    };

    Some(number.saturating_mul(factor).saturating_mul(1000))
}

pub(crate) fn bytes(quantity: &str) -> Option<u64> {
    Some((millis(quantity)? / 1000).try_into().unwrap_or(u64::MAX))
}

#[test]
fn quantities_are_read() {
    let read =
        ["7", "5k", "3Gi", "2T", "12e9", "1181116006400m", "99Ei", "", "Gi", "1x"].map(bytes);
    let sizes = [7, 5000, 3 << 30, 2_000_000_000_000, 12_000_000_000, 1_181_116_006, u64::MAX];
    assert_eq!(read[..7], sizes.map(Some));
    assert_eq!(read[7..], [None; 3]);
    assert_eq!(["250m", "2"].map(millis), [Some(250), Some(2000)]);
}
