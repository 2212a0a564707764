//! The token of a partition key: the first half of its 128-bit Murmur3 hash, as the Murmur3
//! partitioner of Cassandra and ScyllaDB computes it.

const C1: u64 = 0x87c3_7b91_1142_53d5;
const C2: u64 = 0x4cf5_ad43_2745_937f;

/// The token of a partition key, whose columns have these encoded values.
pub fn token(parts: &[Vec<u8>]) -> i64 {
    let hash = match parts {
        [part] => murmur3(part),
        parts => murmur3(&parts.iter().flat_map(|part| component(part)).collect::<Vec<u8>>()),
    };
    // The smallest number marks the start of the ring, so no key has it.
    if hash == i64::MIN { i64::MAX } else { hash }
}

/// A value within a partition key of several columns: its length, its bytes, and a zero.
fn component(part: &[u8]) -> Vec<u8> {
    let length = u16::try_from(part.len()).unwrap_or(u16::MAX);
    [&length.to_be_bytes(), part, &[0]].concat()
}

fn murmur3(bytes: &[u8]) -> i64 {
    let (mut h1, mut h2) = (0_u64, 0_u64);
    let (blocks, tail) = bytes.as_chunks::<16>();
    for block in blocks {
        let (k1, k2) = block.split_at(8);
        h1 = (h1 ^ first(little_endian(k1))).rotate_left(27).wrapping_add(h2);
        h1 = h1.wrapping_mul(5).wrapping_add(0x52dc_e729);
        h2 = (h2 ^ second(little_endian(k2))).rotate_left(31).wrapping_add(h1);
        h2 = h2.wrapping_mul(5).wrapping_add(0x3849_5ab5);
    }
    let (k1, k2) = tail.split_at(tail.len().min(8));
    h2 ^= second(signed(k2));
    h1 ^= first(signed(k1));
    let length = bytes.len() as u64;
    (h1, h2) = (h1 ^ length, h2 ^ length);
    h1 = h1.wrapping_add(h2);
    h2 = h2.wrapping_add(h1);
    mix(h1).wrapping_add(mix(h2)).cast_signed()
}

const fn first(k: u64) -> u64 {
    k.wrapping_mul(C1).rotate_left(31).wrapping_mul(C2)
}

const fn second(k: u64) -> u64 {
    k.wrapping_mul(C2).rotate_left(33).wrapping_mul(C1)
}

fn little_endian(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// Combines the last bytes of the key into a number. Each byte is treated as signed. Cassandra does
/// so by mistake, and every compatible implementation must reproduce the bug.
fn signed(bytes: &[u8]) -> u64 {
    let extended = |byte: &u8| i64::from(byte.cast_signed()).cast_unsigned();
    (0_u32..).zip(bytes).fold(0, |number, (i, byte)| number ^ extended(byte) << (8 * i))
}

const fn mix(mut k: u64) -> u64 {
    k = (k ^ k >> 33).wrapping_mul(0xff51_afd7_ed55_8ccd);
    k = (k ^ k >> 33).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
    k ^ k >> 33
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The numbers are those that CQL drivers test their own hash with.
    #[test]
    fn tokens_are_those_of_drivers() {
        let cases = [
            (b"123".to_vec(), -7_468_325_962_851_647_638),
            (b"\x00\xff\x10\xfa\x99".repeat(10), 5_837_342_703_291_459_765),
            (vec![0xfe; 8], -8_927_430_733_708_461_935),
            (vec![0x10; 8], 1_446_172_840_243_228_796),
            (b"9223372036854775807".to_vec(), 7_162_290_910_810_015_547),
        ];
        for (key, expected) in cases {
            assert_eq!(token(&[key]), expected);
        }
    }
}
