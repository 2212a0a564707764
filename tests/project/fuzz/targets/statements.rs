//! CQL statements, one a line, on the schema of a node.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    group0_core::fuzzed::statements(bytes);
});
