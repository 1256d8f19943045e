"""What an operator does with the advice: type its command, and read its section of the runbook."""

import re

from cluster import ROOT, attempt

RUNBOOK = ROOT / "docs/runbook.md"
# These look at what only an installed host has. scripts/runbook types them on such hosts.
OF_A_HOST = "systemctl", "journalctl", "chronyc", "iostat"
# A command that looks for a fault may report one by its exit code. The other codes mean that it
# was not found, that it was used wrongly, or that it crashed.
REPORTING_PROGRAMS = "apm2", "nc", "getent", "ping"
REPORTING_CODES = 0, 1, 2


def without_comment(command):
    return re.split(r"(?:^|\s)#", command)[0].strip()


def section(anchor):
    """The text below that heading in one line, or None if there is no such heading."""
    parts = re.split(r"(?m)^##+ (.*)\n", RUNBOOK.read_text())
    for heading, text in zip(parts[1::2], parts[2::2], strict=True):
        if re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") == anchor:
            return " ".join(text.split())
    return None


def describes(text, cause, cure):
    """The cure may be in another section, to which the words about the cause link."""
    passages = [each for each in re.split(r"\| \||\. ", text) if re.search(cause, each)]
    linked = [section(it) or "" for each in passages for it in re.findall(r"\]\(#(.+?)\)", each)]
    return any(re.search(cure, each) for each in (text, *linked))


def is_of_a_host(command):
    return command.split()[0] in OF_A_HOST


def node_of(command, shown_by):
    """The node on whose host the command belongs."""
    named = re.search(r"--node (n\d)|#.* on (?:the database (?:server )?of )?(n\d)\b", command)
    return shown_by if named is None else named[1] or named[2]


def type_command(cluster, command, node):
    """Returns what is wrong with the command, or None, and its output.

    As on that node's host, `apm2` asks the node, and `psql` its database. A command with a
    placeholder is asked for its help instead, which shows that it exists. Advice that is only a
    comment is an instruction, which the row's cure follows.
    """
    line = without_comment(command)
    if not line:
        return None if command else "there is no advice", ""
    if is_of_a_host(line):
        is_known = " ".join(line.split()[:2]) in RUNBOOK.read_text()
        return None if is_known else f"the runbook never types `{line}`", ""
    if line.startswith("apm2 ") and "--node" not in line and not line.startswith("apm2 dev "):
        line = line.replace("apm2 ", f"apm2 --node {node} ", 1)
    if re.search(r" (FILE|ID|CARD|PATH)\b", line):
        line += " --help"
    database = f"PGHOST={cluster.dir / node}/pgsock", "PGUSER=postgres", "PGDATABASE=apm2"
    code, output = attempt("env", *database, "bash", "-c", line)
    if code is None:
        return f"`{line}` hangs", output
    if code not in (REPORTING_CODES if line.startswith(REPORTING_PROGRAMS) else (0,)):
        return f"`{line}` exits with {code}: {output.strip()[-300:]}", output
    return None, output


def doctors_findings(output):
    """The lines of `apm2 doctor` that are not ok, each with its advice, in the form of reasons."""
    findings = []
    for level, text in re.findall(r"(?ms)^(ok|warn|bad) +(.*?)(?=^\S|\Z)", output):
        text, _, command = " ".join(text.split()).partition(" next: ")
        # The machine that runs the drill need not have NTP.
        if level != "ok" and "no NTP service" not in text:
            findings.append({"text": text, "command": command})
    return findings
