"""Contenders of every kind compete for one lock, whose holders are ended in every way."""

import argparse
import contextlib
import json
import math
import os
import pathlib
import random
import select
import signal
import subprocess
import sys
import time

import machine
import plan
from checker import Failure, Tenure, check, check_fence
from machine import NODES, PATIENCE_S, PREFIX, apm2

ETCD_LOCK = "prod"
LOCK = PREFIX + ETCD_LOCK
CONTAINER = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
# The shortest ttl that outlasts a stall of the machine, and one that outlasts the test.
BRIEF_TTL_S, LONG_TTL_S = 8, 900
now = time.monotonic


class Contender:
    """One process, which asks for the lock once."""

    def __init__(self, name, kind, ending, node):
        self.name, self.kind, self.ending, self.node = name, kind, ending, node
        self.process = self.tenure = None
        self.has_asked = kind == "command"  # which does not say so
        self.may_fail = False  # its gateway or the cluster has gone away while it waited
        self.n_passed = 0  # grants to others since it asked
        self.back_at = -math.inf  # after a restart, it has until then to ask again
        self.unsure = -math.inf  # when the last renewal without a definite answer was sent
        self.is_revoked = False

    def argv(self, ttl_s):
        python = [sys.executable, "-S", str(pathlib.Path(__file__).with_name("contender.py"))]
        if self.kind == "command":
            hold = ["lease", "hold", LOCK, "--wait", "--holder", self.name, "--ttl", f"{ttl_s}s"]
            return [machine.APM2, "--timeout", "1h", *hold, "--", *python, self.kind]
        if self.kind == "c":
            return [os.environ["CONTENDER_BIN"]]
        if self.kind in plan.GO:
            go = [os.environ["ETCD_GO_BIN"], "-limit", "1h"]
            return [*go, f"contend_{self.kind}", machine.gateway_url(self.node)]
        return [*python, self.kind]

    def start(self, ttl_s, identity, reports):
        settings = {"CONTENDER": self.name, "LOCK": LOCK, "ETCD_LOCK": ETCD_LOCK, **identity}
        settings |= {"TTL_S": str(ttl_s), "GATEWAY": machine.gateway_url(self.node)}
        with open(f"{self.name}.log", "w") as log:
            self.process = subprocess.Popen(
                CONTAINER * (self.ending == "container") + self.argv(ttl_s),
                env=os.environ | settings | {"APM2_FIRST_NODE": self.node},
                stdin=subprocess.PIPE,
                stdout=reports,
                stderr=log,
                bufsize=0,
                start_new_session=True,
            )

    def order(self, letter):
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(letter.encode())

    def is_running(self):
        return self.process.poll() is None

    def signal_group(self, number):
        if self.is_running():
            os.killpg(self.process.pid, number)

    def last_words(self):
        return " ".join(pathlib.Path(f"{self.name}.log").read_text().splitlines()[-2:])


class Drill:
    def __init__(self, options):
        self.chance = random.Random(options.seed)
        self.is_short = options.short
        self.ttl_s = LONG_TTL_S if options.short else BRIEF_TTL_S
        self.plan = plan.draw(self.chance, options.kinds, options.endings)
        self.contenders, self.identities = {}, {}
        self.waiting = []  # those that have had no turn yet
        self.former = []  # holders whose late requests are still to come
        self.reports, self.reports_in = os.pipe()
        self.unread = b""
        self.history = open("history", "w", buffering=1)

    # ---- contenders ----

    def identity_name(self, kind, ending):
        """Each revocation uses up one identity."""
        if ending in ("revoke", "expel"):
            return f"{kind}-{ending}"
        return "key" if kind not in plan.THROUGH_GATEWAY else f"caller{plan.KINDS.index(kind) % 2}"

    def prepare(self):
        os.mkdir("fenced")
        for kind, endings in self.plan.items():
            add = machine.add_caller if kind in plan.THROUGH_GATEWAY else machine.add_key
            for name in {self.identity_name(kind, ending) for ending in [*endings, "release"]}:
                self.identities[name] = self.identities.get(name) or add(name)
        if any("restore" in endings for endings in self.plan.values()):
            machine.take_snapshot()
        self.await_gateways(NODES)

    def await_gateways(self, nodes):
        callers = [each for each in self.identities.values() if "ETCDCTL_USER" in each]
        for node in nodes:
            machine.await_gateway(node, callers)

    def fill_queue(self):
        """Every kind has a waiter at all times, also after its own endings are done."""
        absent = [kind for kind in self.plan if all(c.kind != kind for c in self.waiting)]
        for kind in self.chance.sample(absent, len(absent)):
            ending = (self.plan[kind] or ["release"])[0]
            name = f"{kind}-{len(self.contenders)}"
            new = self.contenders[name] = Contender(name, kind, ending, self.chance.choice(NODES))
            identity = self.identities[self.identity_name(kind, ending)]
            new.start(self.ttl_s, identity, self.reports_in)
            self.waiting.append(new)
            self.listen_until(lambda c=new: c.has_asked or not c.is_running(), f"{name} asks")

    def tenures(self):
        return [each.tenure for each in self.contenders.values() if each.tenure]

    def end_all(self, contenders):
        for contender in contenders:
            contender.signal_group(signal.SIGKILL)
            contender.process.wait()
            contender.process.stdin.close()

    # ---- reports ----

    def take_report(self, report):
        self.history.write(f"{json.dumps(report)}\n")
        contender, event = self.contenders[report["name"]], report["event"]
        if event == "asking":
            contender.has_asked = True
        elif event == "setback" and not contender.may_fail:
            raise Failure(f"{contender.name} gets an error while it waits: {report['why']}")
        elif event == "granted":
            facts = report["holder"], report["token"], report["at"]
            contender.tenure = Tenure(contender.name, *facts)
            contender.order("r")
        elif event == "unsure":
            contender.unsure = report["at"]
        elif contender.tenure:
            contender.tenure.note(report)

    def listen(self, timeout_s=0):
        while select.select([self.reports], [], [], timeout_s)[0]:
            *lines, self.unread = (self.unread + os.read(self.reports, 65536)).split(b"\n")
            for line in lines:
                self.take_report(json.loads(line))
            check(self.tenures())
            timeout_s = 0

    def listen_until(self, condition, what):
        end = now() + PATIENCE_S
        self.listen()
        while not condition():
            if now() > end:
                raise Failure(f"not in time: {what}")
            self.listen(0.02)
        self.listen()

    def probe(self, holder):
        """Has it renew until it gets a definite answer, for one ttl at most."""
        began, tenure, orders = now(), holder.tenure, []

        def is_settled():
            if not orders or holder.unsure > orders[-1]:
                orders.append(now())
                holder.order("r")
            is_refused = holder.is_revoked and holder.unsure > began
            is_over = not holder.is_running() or now() > began + self.ttl_s
            return tenure.answered > began or is_refused or is_over

        self.listen_until(is_settled, f"{holder.name} gets an answer to its renewal")

    def successor(self):
        granted = [each for each in self.waiting if each.tenure]
        return min(granted, key=lambda each: each.tenure.began, default=None)

    def has_successor(self):
        ended = [each for each in self.waiting if not each.is_running()]
        self.listen()
        for contender in (each for each in ended if not each.tenure):
            if not contender.may_fail:
                raise Failure(f"{contender.name} stops waiting: {contender.last_words()}")
            self.waiting.remove(contender)
        if ended:
            self.fill_queue()
        return self.successor() is not None

    # ---- one turn ----

    def next_holder(self):
        self.fill_queue()
        self.listen_until(self.has_successor, "the next grant")
        holder = self.successor()
        self.waiting.remove(holder)
        for other in self.waiting:
            other.n_passed += now() > other.back_at
            if other.n_passed > 3 * len(self.plan):
                raise Failure(f"{other.name} starves: others got the lock {other.n_passed} times")
        return holder

    def hear_former_holders(self):
        """They wake up, renew and release, all of which must leave the successor alone."""
        while self.former:
            former = self.former.pop()
            former.signal_group(signal.SIGCONT)
            if former.tenure.void == math.inf or former.tenure.taken < math.inf:
                self.probe(former)
            former.order("q")
            self.listen_until(lambda c=former: not c.is_running(), f"{former.name} ends")

    def turn(self):
        holder = self.next_holder()
        self.probe(holder)
        check_fence(self.tenures(), holder.tenure, machine.is_admitted)
        self.hear_former_holders()
        self.probe(holder)
        # After a stall, it may have lost the lock by itself. Its kind then gets this ending later.
        is_fit = holder.tenure.is_current() and holder.is_running()
        ending = holder.ending if is_fit else "release"
        if is_fit and self.plan[holder.kind]:
            self.plan[holder.kind].pop(0)
        self.fill_queue()
        self.take_report({"name": holder.name, "event": "ending", "how": ending, "at": now()})
        holder.tenure.disturbed = min(holder.tenure.disturbed, now())
        getattr(self, ending)(holder)
        self.former.append(holder)

    def run(self):
        self.prepare()
        turns_max = 4 * len(self.plan) * (1 + max(map(len, self.plan.values())))
        while any(self.plan.values()):
            if len(self.tenures()) > turns_max:
                raise Failure(f"these kinds do not get or keep the lock: {self.plan}")
            self.turn()
        self.turn()  # the last ending needs a successor, too

    # ---- the endings ----

    def release(self, holder):
        holder.tenure.void = min(holder.tenure.void, now())
        holder.order("q")

    def take_away(self, holder, *words):
        apm2(*words)
        holder.tenure.taken = min(holder.tenure.taken, now())
        self.probe(holder)

    def force(self, holder):
        holder.tenure.void = now()
        self.take_away(holder, "lease", "release", LOCK, "--holder", holder.tenure.holder, "--now")

    def run_out(self, holder):
        """The short form cannot wait for that."""
        if self.is_short:
            self.force(holder)

    def recall(self, holder):
        self.take_away(holder, "lease", "release", LOCK, "--holder", holder.tenure.holder)
        self.run_out(holder)

    def revocation(self, holder):
        group = "gateway" if holder.kind in plan.THROUGH_GATEWAY else "capability"
        return group, "revoke", self.identity_name(holder.kind, holder.ending)

    def revoke(self, holder):
        apm2(*self.revocation(holder))
        self.forget_identity(holder)
        self.run_out(holder)

    def expel(self, holder):
        holder.tenure.void = now()
        apm2(*self.revocation(holder), "--release-leases")
        holder.tenure.taken = now()
        self.forget_identity(holder)

    def forget_identity(self, holder):
        holder.is_revoked = True
        del self.identities[self.identity_name(holder.kind, holder.ending)]

    def expire(self, holder):
        holder.order("s")
        self.run_out(holder)

    def kill(self, holder):
        holder.process.kill()
        holder.process.wait()
        self.run_out(holder)

    container = kill  # its process is the container's, and takes all others with it

    def freeze(self, holder):
        holder.signal_group(signal.SIGSTOP)
        self.run_out(holder)

    def nat(self, holder):
        """The holder may keep the lock or lose it."""
        with machine.connections_forgotten(holder.process.pid):
            tenure, limit = holder.tenure, now() + self.ttl_s
            self.listen_until(
                lambda: self.has_successor() or tenure.answered > limit or not holder.is_running(),
                f"{holder.name} keeps or loses the lock",
            )
        if self.successor() is None:
            self.release(holder)

    def excuse(self, waiters):
        for waiter in waiters:
            waiter.may_fail, waiter.n_passed, waiter.back_at = True, 0, now() + 2 * BRIEF_TTL_S

    def gateway(self, holder):
        near = [each for each in self.waiting if each.node == holder.node]
        self.excuse(each for each in near if each.kind in plan.THROUGH_GATEWAY)
        machine.kill_gateway(holder.node)
        self.await_gateways([holder.node])
        self.probe(holder)
        self.release(holder)

    def restore(self, holder):
        self.excuse(self.waiting)
        if self.is_short:  # with their long ttl, they would not notice it
            self.end_all(self.waiting)
        for tenure in self.tenures():
            tenure.disturbed = min(tenure.disturbed, now())
        machine.put_back_snapshot()
        self.listen()
        for tenure in self.tenures():
            tenure.disturbed = min(tenure.disturbed, now())
            tenure.void, tenure.taken = min(tenure.void, now()), min(tenure.taken, now())
        apm2("dev", "restart")
        self.await_gateways(NODES)
        self.excuse(self.waiting)


def read_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--kinds", nargs="+", choices=plan.KINDS, default=plan.KINDS)
    parser.add_argument("--endings", nargs="+", choices=plan.ENDINGS, default=plan.ENDINGS)
    parser.add_argument("--short", action="store_true", help="let no lease run out")
    return parser.parse_args()


def main():
    options = read_options()
    drill = Drill(options)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("the drill was stopped"))
    try:
        drill.run()
    except Failure as failure:
        sys.exit(f"seed {options.seed}: {failure}".replace("\n", " "))
    finally:
        drill.end_all(drill.contenders.values())
    print(f"seed={options.seed} grants={len(drill.tenures())}")


if __name__ == "__main__":
    main()
