"""The hosts that scripts/accept has booted, and what happens to real machines."""
import os
import shlex
import subprocess
import tempfile

LINE_LIMIT_S = 75
KEY_PRESSED_AFTER_S = 4  # Ctrl-C, where a command goes on for ever
LOGIN = ["env", "-i", "HOME=/root", "TERM=dumb", "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
         "bash", "-lc"]
# To whoever asks for a passphrase, and for the same again.
ANSWERS = b"correct horse\n" * 2
# What a line exports is there for the next one, as in one terminal.
KEPT = "/run/typed-environment"


class Host:
    def __init__(self, name, pid, tree):
        self.name, self.pid, self.tree = name, pid, tree

    def enter(self, *command):
        return ["nsenter", "-t", self.pid, "-m", "-u", "-i", "-n", "-p", "-C", "--", *command]

    def type(self, line, is_interrupted=False):
        """Exit code and output of a line, typed by root in a login shell."""
        script = f"cd; [ ! -e {KEPT} ] || . {KEPT}\n{line}\ncode=$?; export -p >{KEPT}; exit $code"
        limit = ["-s", "INT", str(KEY_PRESSED_AFTER_S)] if is_interrupted else [str(LINE_LIMIT_S)]
        # A file: who stays in the background may keep it open.
        with tempfile.TemporaryFile("w+", errors="replace") as output:
            code = subprocess.run(
                self.enter("timeout", "-k", "5", *limit, *LOGIN, script),
                input=ANSWERS, stdout=output, stderr=subprocess.STDOUT,
                start_new_session=True).returncode
            output.seek(0)
            return code, output.read()

    def forget_environment(self):
        self.path(KEPT).unlink(missing_ok=True)

    def path(self, name):
        """A file of this host, as seen from here."""
        return self.tree / name.lstrip("/")

    def do(self, line):
        """Part of a fault: it has to work."""
        code, output = self.type(line)
        if code != 0:
            raise RuntimeError(f"{self.name}: {line}: exit {code}: {output.strip()[-500:]}")
        return output.strip()

    def start(self, line):
        """In the background, until the line ends by itself."""
        return subprocess.Popen(self.enter(*LOGIN, line), stdin=subprocess.DEVNULL,
                                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def set_link(self, state):
        """Pulls its network cable, or puts it back: at the other end, as it keeps its addresses."""
        subprocess.run(["ip", "link", "set", f"vb-{self.name}", state], check=True)

    def write(self, name, text):
        self.do(f"printf %s {shlex.quote(text)} >{name}")


def booted(directory):
    """By their names, from "n1=PID n2=PID ..."."""
    pairs = (pair.split("=") for pair in sorted(os.environ["APM2_HOSTS"].split()))
    return {name: Host(name, pid, directory / "hosts" / name / "tree") for name, pid in pairs}
