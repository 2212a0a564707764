#!/usr/bin/env -S PYTHONPATH=tests python3 -B
"""Measures `health` and `ok-to-stop` on generated clusters: scale.py PROGRAM

Each cluster is a recorded scene with more nodes and tablets. A tenth of its nodes accept connections and stay
silent, and a tablet moves. Each command runs twice, and the second run counts: the replay then has its answers ready.
"""
import json
import multiprocessing
import os
import subprocess
import sys
import time
from multiprocessing.synchronize import Event

from support.fake_scylla.scaled import ScaledReplay, scaled

TIMEOUT, GAP = 5, 5
SIZES = [(20, 20_000), (200, 20_000), (20, 200_000), (200, 200_000)]


def serve(net: str, count: int, tablets: int, ready: Event) -> None:
    ScaledReplay(scaled("2026.1.11/tablet-stuck-a", net, count, tablets, down=range(count - count // 10, count)))
    ready.set()
    time.sleep(600)


def measure(*command: str) -> tuple[float, float, float, str]:
    """Returns the seconds, the seconds of processor time, the megabytes and the output of a command."""
    began = time.monotonic()
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
    assert process.stdout
    text, (_, _, usage) = process.stdout.read(), os.wait4(process.pid, 0)
    return time.monotonic() - began, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, text


def main() -> None:
    print(f"floor: {TIMEOUT + GAP} s, which is one time-out and one gap\nnodes  tablets  command     time      processor  memory")
    for number, (count, tablets) in enumerate(SIZES):
        net, ready = f"127.{91 + os.getpid() % 100}.{200 + number}", multiprocessing.Event()
        server = multiprocessing.Process(target=serve, args=(net, count, tablets, ready), daemon=True)
        server.start()
        assert ready.wait(300), "the replay has not started"
        options = ["--hosts", f"{net}.1", "--gap", str(GAP), "-o", "json", "--timeout"]
        for command in [["health"], ["ok-to-stop", f"{net}.2"]]:
            measure(sys.argv[1], *command, *options, "20")
            seconds, processor, memory, text = measure(sys.argv[1], *command, *options, str(TIMEOUT))
            if command == ["health"]:
                report = json.loads(text)
                assert len(report["findings"][0]["hosts"]) == count // 10 and "1 tablet" in text, [(it["code"], len(it["hosts"]), it["evidence"]) for it in report["findings"]]
            else:
                assert {it["code"] for it in json.loads(text)["reasons"]} <= {"Replicas"}, text
            print(f"{count:5}  {tablets:7}  {command[0]:10}  {seconds:5.1f} s   {processor:5.2f} s    {memory:3.0f} MB", flush=True)
        server.kill()


if __name__ == "__main__":
    main()
