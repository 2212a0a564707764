//! A `scylla.yaml` that is edited.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    group0_operator::testing::fuzzed::scylla_yaml(bytes);
});
