"""Runs the drill: drill.py FORM SEED [OPERATION...]. See README.md.

Figures go to standard output. After a failure, the last line of standard error names the operation
and the program, and the exit code is 1.
"""

import contextlib
import dataclasses
import os
import random
import sys
import time
import traceback

from consortium import Consortium, Failure, Process, require, until
from etcd_programs import EtcdKeys, EtcdLease
from gateway_pair import GatewayPair
from native_programs import LOCK, Leader, Login, Observer, Standby, Watcher, Worker
from operations import OPERATIONS
from program import Hold
from targets import scraped

STALL_MAX_S = 5
# A victim notices its fate at its next renewal, so this is as short as a stall allows.
VICTIM_TTL_S = 10


@dataclasses.dataclass(frozen=True)
class Form:
    is_short: bool = False
    n_validators: int = 4
    n_absent: int = 0


FORMS = {"short": Form(is_short=True), "full": Form(), "seven": Form(n_validators=7, n_absent=1)}


def note(text):
    print("note", os.environ["E2E_NAME"], text, flush=True)


class Drill:
    """What an operation works with."""

    def __init__(self, form, seed):
        self.form, self.seed = form, seed
        self.site = Consortium(random.Random(seed))
        # The short form has to pass on a machine that stalls.
        self.ttl_s = 40 if form.is_short else 15
        self.stage = "set-up"
        self.programs = []
        self.is_restarting_gateways = self.is_in_outage = False
        self.outage_ended = 0
        self.longest = {}  # for each stage: seconds, and who waited for what

    # ---- for programs ----

    def note_wait(self, began, what):
        if not self.is_in_outage and began > self.outage_ended:
            wait = time.monotonic() - began, what
            self.longest[self.stage] = max(wait, self.longest.get(self.stage, wait))

    # ---- for operations ----

    def await_rounds(self, programs):
        now = time.monotonic()
        for program in programs:
            what = f"{program.name} goes on"
            until(what, lambda program=program: program.has_worked_since(now), 0.02)

    def settle(self, programs=None):
        """Each program completes a round that begins after this moment."""
        self.await_rounds(programs or self.programs)
        for program in self.programs:
            program.require_well()

    def holder(self, actor, resource, *options):
        """One more `lease hold`, for an operation that has to stop it or to leave it alone."""
        hold = Hold(self.site, actor, resource, VICTIM_TTL_S, *options)
        hold.await_token()
        return hold

    @contextlib.contextmanager
    def restarting_gateways(self):
        self.is_restarting_gateways = True
        yield
        self.settle()
        self.is_restarting_gateways = False

    @contextlib.contextmanager
    def outage(self):
        """Programs wait in it, and it is meant so."""
        self.is_in_outage = True
        yield
        self.await_rounds(self.programs)
        self.is_in_outage, self.outage_ended = False, time.monotonic()

    @contextlib.contextmanager
    def recovery(self):
        """An outage that leases need not survive. The standby waits through it, and takes over."""
        for program in self.worker, self.standby, self.login:
            program.halt()
            program.require_well()
            self.programs.remove(program)
        with self.outage():
            yield
            self.hand_over_after_recovery()
        for program in self.programs:
            if program.after_recovery and program.after_recovery in repr(program.fault):
                note(f"{self.stage} stops {program.name}: {program.fault}")
                program.start()
        self.worker.start()
        self.standby.start()
        self.login.resume()
        self.programs += self.worker, self.standby, self.login

    def hand_over_after_recovery(self):
        hold = self.worker.hold
        with self.worker.named():
            hold.release()
            if hold.await_end() != 0:
                hold.require_stopped("is lost|cannot be renewed")
                note(f"{self.stage} stops the worker with {hold.last_words()}")
                holder = "--key", f"{hold.actor}.pem", "--holder", hold.actor
                self.site.attempt(self.site.office, "lease release", LOCK, "--now", *holder)
        with self.standby.named():
            self.standby.end()

    # ---- the course of the drill ----

    def begin(self, operations):
        parameters = [each.parameter() for each in operations if each.parameter]
        self.site.found(self.form.n_validators, self.form.n_absent, parameters)
        self.gateways = GatewayPair(self.site)
        self.worker, self.login, self.etcd = Worker(self), Login(self), EtcdKeys(self)
        self.standby = Standby(self, self.worker)
        others = [kind(self) for kind in (Leader, Watcher, Observer, EtcdLease)]
        self.programs = [self.worker, self.standby, self.login, self.etcd, *others]
        for program in self.programs:
            program.start()
        self.settle()

    def apply(self, operation):
        self.stage, began = operation.name, time.monotonic()
        self.site.typed.clear()
        # An operation chooses the same nodes when it runs alone.
        self.site.random = random.Random(f"{self.seed} {operation.name}")
        operation.run(self)
        untyped = set(operation.commands) - self.site.typed
        require(not untyped, f"its row names commands that it does not run: {untyped}")
        self.settle()
        seconds, what = self.longest.get(self.stage, (0, "none"))
        took = time.monotonic() - began
        note(f"{self.stage} took {took:.1f} s; longest wait {seconds:.1f} s ({what})")

    def end(self):
        self.stage = "end"
        self.standby.halt()
        self.worker.finish()
        self.standby.finish()
        for program in self.programs:
            if program not in (self.worker, self.standby):
                program.finish()
        for gateway in self.gateways.both:
            gateway.stop()

    def judge_stalls(self):
        self.longest.pop("set-up", None)
        waits = sorted(((*wait, stage) for stage, wait in self.longest.items()), reverse=True)
        texts = [f"{seconds:.1f} s in {stage} ({what})" for seconds, what, stage in waits]
        note(f"longest waits: {'; '.join(texts[:3])}")
        n_stalls = sum(seconds > STALL_MAX_S for seconds, _, _ in waits)
        if n_stalls > 0 and not self.form.is_short:
            self.stage = waits[0][2]
            raise Failure(f"waits above {STALL_MAX_S} s: {'; '.join(texts[:n_stalls])}")


def choose(form, seed, names):
    by_name = {each.name: each for each in OPERATIONS}
    if names == ("all",):
        return choose(FORMS["full"], seed, ())
    if unknown := set(names) - set(by_name):
        sys.exit(f"no operation {', '.join(unknown)}; there are: {' '.join(by_name)}")
    if names:
        return [by_name[name] for name in names]
    chosen = [each for each in OPERATIONS if each.is_short or not form.is_short]
    random.Random(seed).shuffle(chosen)
    return sorted(chosen, key=lambda each: not each.parameter)


def main(form_name, seed, *names):
    drill = Drill(FORMS[form_name], int(seed))
    operations = choose(drill.form, drill.seed, names)
    note(f"E2E_SEED={seed} operations={len(operations)}")
    try:
        drill.begin(operations)
        with scraped(drill, os.environ.get("ROUTINE_TARGETS")):
            for operation in operations:
                drill.apply(operation)
        drill.end()
        drill.judge_stalls()
        return 0
    except Exception as error:
        traceback.print_exc()
        stopped = [each for each in drill.programs if each.fault]
        for program in stopped:
            print(f"{program.name}: {program.fault}", file=sys.stderr)
        text = str(error) if isinstance(error, Failure) else repr(error)
        if others := [each.name for each in stopped if not text.startswith(f"{each.name}:")]:
            text += f" (also stopped: {', '.join(others)})"
        print(f"E2E_SEED={seed}, in {drill.stage}: {text}".replace("\n", " "), file=sys.stderr)
        return 1
    finally:
        Process.end_all()


if __name__ == "__main__":
    code = main(*sys.argv[1:])
    sys.stderr.flush()
    os._exit(code)  # after a failure, threads may still wait in calls
