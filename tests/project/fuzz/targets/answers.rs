//! The frames that a server sends to our CQL client.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    group0_operator::testing::fuzzed::answers(bytes);
});
