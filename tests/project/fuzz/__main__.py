"""Runs the targets of cargo fuzz, one after the other. A later run goes on from the inputs of the last."""
import argparse
import hashlib
import shutil
import subprocess
import sys
from pathlib import Path

from project.fuzz import seeds

CRATE = Path(__file__).resolve().parent


def fuzz(target: str, folder: Path, seconds: int) -> bool:
    corpus, findings = folder / "corpus" / target, folder / "findings" / target
    corpus.mkdir(parents=True, exist_ok=True)
    findings.mkdir(parents=True, exist_ok=True)
    for seed in seeds.OF_TARGET[target]():
        (corpus / hashlib.sha1(seed).hexdigest()).write_bytes(seed)

    # Our code has no `unsafe`, so a sanitizer would only slow it down.
    cargo = ["cargo", "fuzz", "run", "--fuzz-dir", str(CRATE), "--target-dir", str(folder), "--sanitizer", "none", "--codegen-units", "16"]
    limits = [f"-max_total_time={seconds}", "-timeout=10", "-rss_limit_mb=512", f"-artifact_prefix={findings}/"]
    return subprocess.run([*cargo, target, str(corpus), "--", *limits], check=False).returncode == 0


def main() -> None:
    parser = argparse.ArgumentParser(prog="make fuzz", description=__doc__)
    parser.add_argument("folder", type=Path, help="gets the build, the inputs and the findings")
    parser.add_argument("--only", choices=seeds.OF_TARGET)
    parser.add_argument("--seconds", type=int, default=1200, help="for each target")
    options = parser.parse_args()
    if not shutil.which("cargo-fuzz"):
        sys.exit("cargo-fuzz is not installed: cargo install cargo-fuzz --locked")

    # The targets get the releases of the libraries that the programs have.
    shutil.copy(seeds.ROOT / "Cargo.lock", CRATE)

    targets = [options.only] if options.only else list(seeds.OF_TARGET)
    failed = [target for target in targets if not fuzz(target, options.folder.resolve(), options.seconds)]
    if failed:
        sys.exit(f"These targets have failed: {', '.join(failed)}. Their inputs are in {options.folder}/findings.")


main()
