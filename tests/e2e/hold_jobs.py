"""`lease hold` without a terminal: watchers that are killed or stopped, signals, cron."""

import contextlib
import json
import os
import subprocess
import sys
import time
from signal import (
    SIGCONT,
    SIGHUP,
    SIGINT,
    SIGKILL,
    SIGSTOP,
    SIGTERM,
    SIGURG,
    SIGUSR1,
    SIGWINCH,
)

from holding import APM2, PATIENCE_S, children, is_alive, is_stopped, main, stat, until

# A job is ended when its renewal is late by about a third of this.
TTL = "--ttl=10s"

# Every process inherits the lock on the file `alive`, which is therefore free exactly when the
# whole job has ended. The processes ignore TERM and HUP, and leave the group in different ways.
SPRAWLING_JOB = """
exec 9>alive; flock 9
trap '' TERM HUP
stay='trap "" TERM HUP; echo >>up; exec sleep 600'
timeout 600 bash -c "$stay" &
setsid bash -c "$stay" &
(setsid bash -c "$stay" &)
setsid bash -c 'echo >>up; kill -STOP $$; echo >woke; exec sleep 600' &
hop() { sleep 0.05; [ -e alive ] && setsid bash -c hop & }; export -f hop; hop
"""
SUCCESSOR = "flock --nonblock alive true"


def start_sprawling(case):
    """Returns the wrapper, and the pids of the keeper and the guard."""
    wrapper = case.start(SPRAWLING_JOB + "exec sleep 600", TTL)
    case.await_text("up", "\n" * 4)
    (keeper,) = children(wrapper.pid)
    (guard,) = children(keeper)
    return wrapper, keeper, guard


def kill_in_turn(first, *others):
    """The others notice the first one's death, and may have ended before their turn."""
    os.kill(first, SIGKILL)
    for pid in others:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, SIGKILL)


def succeed(case):
    code, said = case.run(SUCCESSOR, "--wait")
    assert code == 0, f"the next holder met the old job: {code} {said}"


def command_exits(case):
    script = SPRAWLING_JOB + "until (($(wc -l <up) == 4)); do sleep 0.1; done; exit 7"
    assert case.start(script).wait(PATIENCE_S) == 7
    assert case.run(SUCCESSOR) == (0, "")


def wrapper_killed(case):
    wrapper, _, _ = start_sprawling(case)
    wrapper.kill()
    succeed(case)


def group_killed(case):
    wrapper, _, _ = start_sprawling(case)
    os.killpg(wrapper.pid, SIGKILL)
    succeed(case)


def keeper_killed(case):
    wrapper, keeper, _ = start_sprawling(case)
    os.kill(keeper, SIGKILL)
    succeed(case)
    assert wrapper.wait(PATIENCE_S) == 75


def keeper_stopped(case):
    wrapper, keeper, _ = start_sprawling(case)
    os.kill(keeper, SIGSTOP)
    succeed(case)
    assert wrapper.wait(PATIENCE_S) == 75


def only_the_wrapper_survives(case):
    wrapper, keeper, guard = start_sprawling(case)
    kill_in_turn(keeper, guard)
    succeed(case)
    assert wrapper.wait(PATIENCE_S) in (75, -SIGKILL)


def all_named_apm2_killed(case):
    wrapper, keeper, guard = start_sprawling(case)
    for name in ("comm", "cmdline"):
        assert "apm2" not in case.read(f"/proc/{guard}/{name}")
    os.kill(keeper, SIGKILL)
    wrapper.kill()
    succeed(case)


def all_watchers_stopped(case):
    wrapper, keeper, guard = start_sprawling(case)
    for pid in (guard, keeper, wrapper.pid):
        os.kill(pid, SIGSTOP)
    succeed(case)
    wrapper.send_signal(SIGCONT)
    assert wrapper.wait(PATIENCE_S) == 75


def group_stopped(case):
    wrapper, _, _ = start_sprawling(case)
    os.killpg(wrapper.pid, SIGSTOP)
    succeed(case)
    assert case.read("woke") == "", "a stopped process ran again"
    os.killpg(wrapper.pid, SIGCONT)
    assert wrapper.wait(PATIENCE_S) == 75
    assert "stopped for longer than --ttl" in case.read("stderr")


def all_watchers_killed(case):
    wrapper = case.start("trap '' TERM; echo $$ >up; exec sleep 600", TTL)
    command = int(case.await_text("up"))
    (keeper,) = children(wrapper.pid)
    kill_in_turn(*children(keeper), keeper, wrapper.pid)
    until("the command's end", lambda: not is_alive(command))


def all_watchers_killed_after_a_change_of_user(case):
    change = "--reuid=65534" if os.geteuid() == 0 else "--pdeathsig=clear"
    wrapper = case.start(f"trap '' TERM; exec setpriv {change} sh -c 'echo $$; exec sleep 600' >up")
    command = int(case.await_text("up"))
    (keeper,) = children(wrapper.pid)
    watchers = (wrapper.pid, keeper, *children(keeper))
    until("the guard sleeps", lambda: stat(watchers[2])[0] == "S")
    for pid in watchers:
        os.kill(pid, SIGSTOP)
    kill_in_turn(*reversed(watchers))
    until("the command's end", lambda: not is_alive(command))


def forks_faster_than_a_scan(case):
    """One process at a time, each with a new pid and session."""
    (case.dir / "hop.py").write_text(
        "import os\n"
        "while os.path.exists('alive') and os.fork() == 0:\n"
        "    os.setsid()\n"
        "os._exit(0)\n"
    )
    script = f"exec 9>alive; flock 9; trap '' TERM; nice {sys.executable} -S hop.py"
    assert case.start(script).wait(PATIENCE_S) == 0
    assert case.run(SUCCESSOR) == (0, "")


def another_users_process(case):
    """Root without CAP_KILL may not signal it, like a user whose job ran sudo."""
    script = "setpriv --reuid=65534 sleep 600 & until [ ! -O /proc/$! ]; do :; done; echo $! >up"
    wrapper = case.start(script, TTL, before=["setpriv", "--bounding-set=-kill"])
    survivor = int(case.await_text("up"))
    case.await_text("stderr", f"process {survivor} of bash belongs to another user")
    wrapper.terminate()
    assert wrapper.wait(PATIENCE_S) == -SIGTERM
    first = case.lease()
    until("three more renewals", lambda: case.lease()["renewals"] >= first["renewals"] + 3)
    assert case.lease()["token"] == first["token"]
    os.kill(survivor, SIGKILL)
    until("the release", lambda: case.lease() is None)


def callers_children_are_spared(case):
    before = ["bash", "-c", 'sleep 600 & echo $! >older; exec "$@"', "bash"]
    assert case.start("sleep 600 &", before=before).wait(PATIENCE_S) == 0
    assert is_alive(int(case.read("older")))


def each_signal_arrives_once(case):
    # Python's wakeup descriptor gets one byte for each delivery.
    (case.dir / "count.py").write_text(
        "import os, signal, time\n"
        "signal.set_wakeup_fd(os.open('got', os.O_WRONLY | os.O_CREAT | os.O_NONBLOCK))\n"
        "for number in (signal.SIGINT, signal.SIGUSR1, signal.SIGHUP, signal.SIGURG):\n"
        "    signal.signal(number, lambda *_: None)\n"
        "print(flush=True)\n"
        "time.sleep(600)\n"
    )
    wrapper = case.start(f"exec {sys.executable} count.py >up")
    case.await_text("up")

    def to_each_process(pid, number):
        """As systemd stops a unit. The job gets it last, so that two deliveries cannot merge."""
        (keeper,) = children(pid)
        (guard,) = children(keeper)
        for watcher in (guard, keeper, pid):
            os.kill(watcher, number)
        time.sleep(0.3)
        os.kill(*children(guard), number)

    sent = ""
    ways = [(os.killpg, SIGINT), (os.kill, SIGUSR1), (os.killpg, SIGHUP), (to_each_process, SIGURG)]
    for send, number in ways:
        send(wrapper.pid, number)
        sent += chr(number)
        case.await_text("got", chr(number))
    time.sleep(0.5)  # a second delivery would come meanwhile
    wrapper.terminate()
    assert wrapper.wait(PATIENCE_S) == -SIGTERM
    assert case.read("got") == sent
    assert case.lease() is None


def job_inherits_everything(case):
    look = ["sh", "-c", "exec >$0; ls /proc/self/fd; cut -d' ' -f5,6 /proc/self/stat"]
    signals = ["grep", "^Sig[BI]", "/proc/self/status"]
    odd = ["env", "--ignore-signal=HUP,CHLD,PIPE", "--block-signal=USR2"]
    hold = case.command("")[:-3]
    plain, held = (subprocess.check_output(odd + way + signals) for way in ([], hold))
    assert held == plain, (held, plain)
    for way, name in (([], "plain"), (hold, "held")):
        closing = ["bash", "-c", 'exec "$@" <&- 7</dev/null', "bash"]
        subprocess.run([*closing, *way, *look, name], cwd=case.dir, check=True)
    assert case.read("held") == case.read("plain")


def closed_output_is_seen(case):
    wrapper = case.start("echo last; exec sleep 600 >&-", stdout=subprocess.PIPE)
    reader = subprocess.run(["cat"], stdin=wrapper.stdout, capture_output=True, timeout=PATIENCE_S)
    assert reader.stdout == b"last\n" and wrapper.poll() is None


def exit_codes(case):
    assert case.run("exit 143") == (143, "")
    assert case.run("kill -USR1 $$") == (-SIGUSR1, "")
    hold = case.command("")[:-3]
    for program, code in (("/nowhere", 127), ("/", 126)):
        assert subprocess.run([*hold, program], capture_output=True).returncode == code


def waiter_outlives_harmless_signals(case):
    case.occupy()
    waiter = case.start("exit 7", "--wait", before=["nohup"], stdout=subprocess.DEVNULL)
    case.await_text("stderr", "which is leased to rival")
    for number in (SIGWINCH, SIGURG, SIGCONT, SIGHUP):
        waiter.send_signal(number)
        os.killpg(waiter.pid, number)
    case.vacate()
    assert waiter.wait(PATIENCE_S) == 7


def waiter_dies_of_others(case):
    case.occupy()
    waiter = case.start("echo >ran", "--wait")
    case.await_text("stderr", "rival")
    (keeper,) = children(waiter.pid)
    waiter.send_signal(SIGUSR1)
    assert waiter.wait(PATIENCE_S) == -SIGUSR1
    until("the keeper's end", lambda: not is_alive(keeper))
    case.vacate()
    assert case.run("test ! -e ran") == (0, "")


def stopped_waiter_lets_others_pass(case):
    case.occupy()
    waiter = case.start("echo waiter >>order", "--wait", "--holder=sleeper")
    case.await_text("stderr", "rival")
    os.killpg(waiter.pid, SIGSTOP)
    until("the stop", lambda: is_stopped(waiter.pid))
    case.vacate()
    until("its turn", lambda: (case.lease() or {}).get("holder") == "sleeper")
    assert case.run("echo other >>order", "--wait") == (0, "")
    os.killpg(waiter.pid, SIGCONT)
    assert waiter.wait(PATIENCE_S) == 0
    assert case.read("order") == "other\nwaiter\n"


def conflict_exit_code(case):
    assert case.run("exit 1", "--conflict-exit-code=9") == (1, "")
    assert case.run("true", "--conflict-exit-code=256")[0] == 64
    code, said = case.run("true", "--conflict-exit-code=0", "--namespace=none")
    assert code != 0 and "none" in said
    case.occupy()
    assert case.run("exit 1", "--conflict-exit-code=0") == (0, "")
    assert case.run("true", "--conflict-exit-code=9", "--wait", "--timeout=4s") == (9, "")
    code, said = case.run("true")
    assert code == 1 and "LEASE_CONFLICT" in said and "rival" in said


def wait_spoils_no_output(case):
    case.occupy()
    code, said = case.run("true", "--wait", "--timeout=4s", "--json", "--verbose")
    assert code == 1 and json.loads(said)["code"] == "REJECTED"
    assert "waiting for" in case.run("true", "--wait", "--timeout=4s", "--verbose")[1]


def at_least_beyond_the_ttl(case):
    began_ms = time.time() * 1000
    assert case.run("exit 3", TTL, "--at-least=10m") == (3, "")
    until("the extension", lambda: case.lease()["expires_ms"] > began_ms + 599_000)
    assert case.lease()["expires_ms"] < time.time() * 1000 + 601_000


def at_least_precedes_the_job(case):
    """The job's first act shows what is left if its container ends at that moment."""
    job = f"{APM2} lease get {case.resource} --json >lease"
    for options in [], ["--wait"], ["--wait", "--ttl=7s"]:
        if options:
            case.occupy()
        began_ms = time.time() * 1000
        wrapper = case.start(job, "--at-least=10m", "--holder=cron", *options)
        if options:
            until("the wait", lambda: json.loads(case.apm2("get").stdout).get("waiters"))
            case.vacate()
        assert wrapper.wait(PATIENCE_S) == 0
        assert json.loads(case.read("lease"))["leases"][0]["expires_ms"] > began_ms + 599_000
        assert case.lease()["holder"] == "cron"
        assert case.apm2("release", "--holder=cron", "--now").returncode == 0


def at_least_beyond_the_limit(case):
    key = f"{case.dir}/key.pem"
    grant = ["--grantee", key, "--right=lease/*", "--lease-ttl-max=20s"]
    for line in ["key", "new", "--output", key], ["capability", "grant", "limited", *grant]:
        subprocess.run([APM2, *line], capture_output=True, check=True)
    code, said = case.run("echo >ran", "--key", key, "--at-least=21s", "--conflict-exit-code=0")
    assert code == 1 and "--at-least" in said and "at most 20s" in said, said
    assert case.read("ran") == "" and case.lease() is None
    assert case.run("true", "--key", key, "--at-least=20s") == (0, "")
    assert case.lease()["ttl_ms"] == 20_000


def at_least_needs_a_start(case):
    hold = case.command("", "--at-least=10m")[:-3]
    for program, code in (("/nowhere", 127), ("/", 126)):
        assert subprocess.run([*hold, program], capture_output=True).returncode == code
        assert case.lease() is None


def recall_is_cut_short(case):
    def remainder():
        assert case.run("exit 1", TTL, "--at-least=10m", "--holder=cron") == (1, "")
        return case.lease()

    def follow_hint(*options):
        hint = json.loads(case.apm2("release", *options, "--now").stderr)["hint"]
        assert case.apm2("release", *hint.partition(case.resource)[2].split()).returncode == 0
        assert case.lease() is None

    remainder()
    follow_hint()
    for option, field in (("--token", "token"), ("--lease-id", "id")):
        named = f"{option}={remainder()[field]}"
        assert case.apm2("release", named).returncode == 0
        assert case.lease()["holder"] == "recalled:cron"
        follow_hint(named)
    remainder()
    assert case.apm2("release", "--holder=cron").returncode == 0
    assert case.apm2("release", "--holder=cron").returncode == 1
    assert case.apm2("release", "--holder=other", "--now").returncode == 1
    assert case.apm2("release", "--holder=cron", "--now").returncode == 0
    assert case.lease() is None


def at_least_within_the_ttl(case):
    began = time.monotonic()
    assert case.run("true", "--ttl=1h", "--at-least=8s") == (0, "")
    assert case.run("true", "--wait") == (0, "")
    assert time.monotonic() - began >= 8


main(
    [
        *([another_users_process] if os.geteuid() == 0 else []),
        group_stopped,
        stopped_waiter_lets_others_pass,
        keeper_killed,
        keeper_stopped,
        all_watchers_stopped,
        all_named_apm2_killed,
        only_the_wrapper_survives,
        at_least_within_the_ttl,
        wait_spoils_no_output,
        wrapper_killed,
        group_killed,
        command_exits,
        conflict_exit_code,
        forks_faster_than_a_scan,
        all_watchers_killed,
        all_watchers_killed_after_a_change_of_user,
        callers_children_are_spared,
        each_signal_arrives_once,
        job_inherits_everything,
        closed_output_is_seen,
        exit_codes,
        waiter_outlives_harmless_signals,
        waiter_dies_of_others,
        at_least_beyond_the_ttl,
        at_least_precedes_the_job,
        at_least_beyond_the_limit,
        at_least_needs_a_start,
        recall_is_cut_short,
    ]
)
