"""`lease hold` typed into an interactive bash on a pseudo-terminal."""

import fcntl
import os
import select
import struct
import subprocess
import termios

from holding import APM2, is_alive, is_stopped, main, stat, until

CTRL_C, CTRL_Z = "\x03", "\x1a"
PROMPT = "ready> "
SHELL = ["bash", "--norc", "--noprofile", "--noediting", "-i"]


class Terminal:
    """Scripts go into files, so that the echo of what is typed is never mistaken for output."""

    def __init__(self, case, program=SHELL):
        self.case = case
        self.master, slave = os.openpty()
        self.unread = ""
        self.process = subprocess.Popen(
            ["env", "--default-signal", "setsid", "--ctty", *program],
            stdin=slave,
            stdout=slave,
            stderr=slave,
            cwd=case.dir,
            env={**case.env, "PS1": PROMPT, "HISTFILE": "", "LC_ALL": "C"},
        )
        os.close(slave)
        if program is SHELL:
            self.expect(PROMPT)

    def hold(self, script, options=""):
        (self.case.dir / "job").write_text(script)
        return f"{APM2} lease hold {self.case.resource} {options} -- bash job"

    def type(self, keys):
        os.write(self.master, keys.encode())

    def expect(self, text):
        """Returns what came before the text."""

        def has_come():
            while text not in self.unread and select.select([self.master], [], [], 0)[0]:
                self.unread += os.read(self.master, 4096).decode(errors="replace")
            return text in self.unread

        try:
            until(text, has_come)
        except AssertionError as error:
            raise AssertionError(f"{text!r} is not in {self.unread!r}") from error
        before, _, self.unread = self.unread.partition(text)
        return before

    def status(self):
        self.expect(PROMPT)
        self.type("echo status=$?.\n")
        self.expect("status=$?.")
        self.expect("status=")
        code = int(self.expect("."))
        self.expect(PROMPT)
        return code


ASKS = 'echo $$ >pid; echo asks >/dev/tty; read -r word </dev/tty; echo "got $word"'


def prompt_behind_a_pipe(case):
    terminal = Terminal(case)
    terminal.type(f"echo data | {terminal.hold(ASKS + '; cat')}\n")
    terminal.expect("asks")
    terminal.type("secret\n")
    terminal.expect("got secret\r\ndata")
    assert terminal.status() == 0


def pager_keeps_the_terminal(case):
    terminal = Terminal(case)
    (case.dir / "pager").write_text(f"read -r line; {ASKS}; touch done")
    terminal.type(f"{terminal.hold('echo; until [ -e done ]; do sleep 0.1; done')} | bash pager\n")
    terminal.expect("asks")
    terminal.type("q\n")
    terminal.expect("got q")
    assert terminal.status() == 0


def ctrl_c_ends_a_script(case):
    terminal = Terminal(case)
    (case.dir / "steps").write_text(f"{terminal.hold(ASKS)}\ntouch second\n")
    terminal.type("bash steps\n")
    terminal.expect("asks")
    terminal.type(CTRL_C)
    assert terminal.status() == 130
    assert not (case.dir / "second").exists() and case.lease() is None


def ctrl_c_may_be_handled(case):
    terminal = Terminal(case)
    terminal.type(terminal.hold("trap 'exit 5' INT; echo runs; while :; do sleep 0.1; done") + "\n")
    terminal.expect("runs")
    terminal.type(CTRL_C)
    assert terminal.status() == 5


def ctrl_c_reaches_a_command_that_left_the_group(case):
    terminal = Terminal(case)
    terminal.type(terminal.hold("exec timeout 600 sh -c 'echo runs; exec sleep 600'") + "\n")
    terminal.expect("runs")
    terminal.type(CTRL_C)
    assert terminal.status() == 130


def ctrl_z_bg_and_fg(case):
    terminal = Terminal(case)
    terminal.type(terminal.hold(ASKS) + "\n")
    terminal.expect("asks")
    terminal.type(CTRL_Z)
    assert terminal.status() == 148
    assert is_stopped(int(case.read("pid")))
    # The wrapper may stop, be woken for the command's short run, and stop again.
    terminal.type("bg; until jobs -l | grep 'Stopped .tty input'; do sleep 0.1; done\n")
    terminal.expect("Stopped (tty input)")
    terminal.expect(PROMPT)
    terminal.type("fg\nagain\n")
    terminal.expect("got again")
    assert terminal.status() == 0


def ctrl_z_may_be_ignored(case):
    terminal = Terminal(case)
    terminal.type(terminal.hold(f"trap '' TSTP; {ASKS}") + "\n")
    terminal.expect("asks")
    terminal.type(CTRL_Z + "still\n")
    terminal.expect("got still")
    assert terminal.status() == 0


def command_suspends_itself(case):
    terminal = Terminal(case)
    terminal.type(terminal.hold("kill -STOP $$; exit 4") + "\n")
    terminal.expect("Stopped")
    terminal.expect(PROMPT)
    terminal.type("fg\n")
    assert terminal.status() == 4


def stopped_past_the_lease(case):
    terminal = Terminal(case)
    terminal.type(terminal.hold(f"trap 'touch woke' TERM CONT HUP; {ASKS}", "--ttl=10s") + "\n")
    terminal.expect("asks")
    terminal.type(CTRL_Z)
    assert terminal.status() == 148
    assert case.run(f"test ! -e /proc/{int(case.read('pid'))}", "--wait") == (0, "")
    terminal.type("fg\n")
    terminal.expect("stopped for longer than --ttl")
    assert terminal.status() == 75
    assert not (case.dir / "woke").exists()


def waiter_on_a_terminal(case):
    case.occupy()
    terminal = Terminal(case)
    terminal.type(terminal.hold("echo runs", "--wait") + "\n")
    terminal.expect("which is leased to rival")
    fcntl.ioctl(terminal.master, termios.TIOCSWINSZ, struct.pack("4H", 50, 132, 0, 0))
    terminal.type(CTRL_Z)
    assert terminal.status() == 148
    terminal.type("fg\n")
    case.vacate()
    terminal.expect("runs")
    assert terminal.status() == 0


def hangup_reaches_the_job_of_a_session_leader(case):
    """As under `ssh -t HOST apm2 lease hold`, where no shell could continue a stopped job."""
    terminal = Terminal(case, case.command("echo $$ >pid; echo runs; exec sleep 600"))
    terminal.expect("runs")
    command = int(case.read("pid"))
    terminal.type(CTRL_Z)
    terminal.expect("^Z")
    assert stat(command)[0] in "RS"
    os.close(terminal.master)
    until("the job's end", lambda: not is_alive(command))
    assert terminal.process.wait() == -1


def nohup_survives_the_terminal(case):
    terminal = Terminal(case)
    job = terminal.hold("echo >up; until [ -e go ]; do sleep 0.1; done; echo >done")
    terminal.type(f"nohup {job} &\n")
    case.await_text("up")
    os.close(terminal.master)
    until("the shell's end", lambda: terminal.process.poll() is not None)
    assert case.lease() is not None
    (case.dir / "go").touch()
    case.await_text("done")


def passphrase_is_asked(case):
    key = str(case.dir / "key.pem")
    subprocess.run([APM2, "key", "new", "--encrypt", "-o", key], check=True, capture_output=True)
    grant = [APM2, "capability", "grant", "typed", "--grantee", key, "--right", "lease/*"]
    subprocess.run(grant, check=True, capture_output=True)
    passphrase = case.read(case.env.pop("APM2_PASSPHRASE_FILE"))
    terminal = Terminal(case)
    terminal.type(terminal.hold("exit 6", f"--key {key}") + "\n")
    terminal.expect("Passphrase of")
    terminal.type(passphrase)
    assert terminal.status() == 6


main(
    [
        stopped_past_the_lease,
        prompt_behind_a_pipe,
        pager_keeps_the_terminal,
        ctrl_c_ends_a_script,
        ctrl_c_may_be_handled,
        ctrl_c_reaches_a_command_that_left_the_group,
        ctrl_z_bg_and_fg,
        ctrl_z_may_be_ignored,
        command_suspends_itself,
        waiter_on_a_terminal,
        hangup_reaches_the_job_of_a_session_leader,
        nohup_survives_the_terminal,
        passphrase_is_asked,
    ]
)
