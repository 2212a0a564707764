//! A frame that a client sends to a node.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    group0_core::fuzzed::frame(bytes);
});
