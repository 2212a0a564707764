//! The program `group0-operator`, which is also the plugin `kubectl group0`.

fn main() -> std::process::ExitCode {
    group0_operator::main()
}
