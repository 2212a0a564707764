"""Starts each job as soon as its builds are done and its slots are free, in the order of the list."""
import signal
import time
from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait

from support.runner.execute import Executor
from support.runner.job import Job, Result


def schedule(jobs: Sequence[Job], executor: Executor, show: Callable[[Result], None]) -> tuple[list[Result], float]:
    """Returns a result for each job, also after an interrupt, and the seconds of the whole run."""
    began, waiting = time.monotonic(), list(jobs)
    running: dict[Future[Result], Job] = {}
    results: dict[str, Result] = {}

    def may_start(job: Job) -> bool:
        taken = [slot for other in running.values() for slot in other.slots]
        if job.is_last and (running or job is not waiting[0]):
            return False
        return all(name in results for name in job.after) and all(taken.count(slot) < slot.count for slot in job.slots)

    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda *_: executor.interrupt())
    with ThreadPoolExecutor(len(jobs)) as pool:
        while waiting or running:
            while job := next(filter(may_start, waiting), None):
                waiting.remove(job)
                running[pool.submit(executor.run, job, [results[name] for name in job.after])] = job
            assert running, f"{waiting[0].name} depends on a job that does not stand above it"
            for done in wait(running, return_when=FIRST_COMPLETED).done:
                results[running.pop(done).name] = done.result()
                if not executor.is_interrupted:
                    show(done.result())
    return [results[job.name] for job in jobs], time.monotonic() - began
