//! A stored journal.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    group0_operator::testing::fuzzed::journal(bytes);
});
