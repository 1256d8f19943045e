#!/usr/bin/env python3
"""Types both runbooks on the hosts of scripts/accept, command by command, and makes the fault of
each alert before its section.

    run.py DIR [SECTION...]     all sections, or only these

Prints a line for each command, and what became of each alert. DIR/runbook.json has it all. Exits 1
if anything is not as the texts say.
"""
import json
import pathlib
import signal
import subprocess
import sys
import time

import expected
import texts
from faults import FAULTS
from hosts import booted
from incident import Incident
from watch import Watch

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
GIVEN = HERE / "given.md"
OURS = [ROOT / f"docs/{name}.md"
        for name in ("runbook", "backup", "membership", "upgrade", "security")]
HOLDS_WITHIN_S = 45
SHOWN_LINES = 12
LOAD = ("rm -f /run/load.stop; until [ -e /run/load.stop ]; do i=$((i+1)); apm2 --timeout 20s "
        "lease issue load/$i --holder x --ttl 60s --key ~/operator.pem; sleep 1.5; done")
# Its conflicts count for an hour, so this section comes first.
FIRST = "AntiEntropyDivergence"


def in_order(order):
    """The sections with their commands: ours stands behind the given one of the same name. Each
    section builds on those before it in `order`, whichever page it is on."""
    commands = list(texts.commands_of(GIVEN, "given"))
    for page in OURS:
        commands += texts.commands_of(page, page.stem)
    sections = {}
    for command in commands:
        sections.setdefault(command.section, []).append(command)
    place = {name: i for i, name in enumerate(order)}
    return dict(sorted(sections.items(), key=lambda item: place.get(item[0], -1)))


class Typist:
    def __init__(self, hosts, directory):
        self.hosts, self.lines = hosts, []
        self.transcript = open(directory / "transcript.txt", "a")
        self.token = ""

    def type_once(self, row, line):
        line = line.replace("TOKEN", self.token).replace("<invitation_token>", self.token)
        code, output = self.hosts[row.host].type(line, row.is_interrupted())
        if output.startswith("apm2-"):
            self.token = output.split()[0]
        complaint = row.complaint(code, output)
        print(f"# {complaint or 'held'}, exit {code}\n{row.host} $ {line}\n{output}",
              file=self.transcript, flush=True)
        return complaint, output

    def type(self, row, line, command=None):
        until = time.time() + HOLDS_WITHIN_S
        complaint, output = self.type_once(row, line)
        while complaint and row.kind == "~" and time.time() < until:
            time.sleep(1)
            complaint, output = self.type_once(row, line)
        self.note(row.host, line, complaint, output, command)

    def note(self, host, line, complaint, output="", command=None):
        where = f"{command.text}:{command.number}" if command else ""
        self.lines.append({"where": where, "host": host, "line": command.line if command else line,
                           "typed": line, "held": not complaint, "complaint": complaint})
        if command or complaint:
            shown = line.replace("\n", " ")
            print(f"{'✗' if complaint else '✓'} {where:<14} {host} $ {shown}", flush=True)
        if complaint:
            print("    " + "\n    ".join([complaint, *output.strip().split("\n")[:SHOWN_LINES]]))

    def type_section(self, commands, section):
        for host in self.hosts.values():
            host.forget_environment()
        for command in commands:
            before, row = section.take(command.line)
            for other in before:
                self.type(other, section.fill_in(other.line))
            self.type(row, section.fill_in(command.line), command)
        for row in section.rows:
            if row.kind:
                self.type(row, section.fill_in(row.line))
            else:
                self.note(row.host, row.line, "it stands in expected.txt, and in no text")


def begin(alert, hosts, watch):
    incident = Incident(alert, hosts, watch)
    print(f"\n   {alert}: {incident.what}", flush=True)
    try:
        incident.begin()
    except (RuntimeError, subprocess.SubprocessError) as error:
        print(f"✗ the fault cannot be made: {error}")
    return incident


def run(typist, watch, only):
    hosts, incidents = typist.hosts, {}
    rows, common = expected.read(HERE / "expected.txt")
    sections = in_order(rows)
    for name in sorted(sections, key=lambda name: name != FIRST):
        commands, section = sections[name], rows.pop(name, common)
        if only and name not in only:
            continue
        if name in FAULTS:
            incidents[name] = begin(name, hosts, watch)
        try:
            if name in FAULTS:
                incidents[name].await_message()
            print(f"\n== {name} ({time.strftime('%H:%M:%S', time.gmtime())})", flush=True)
            typist.type_section(commands, section)
        finally:
            if name in FAULTS:
                incidents[name].mend()
    for name in rows:
        typist.note("", f"[{name}]", "it stands in expected.txt, and in no text")
    return list(incidents.values())


def report(directory, typist, incidents):
    print()
    for incident in sorted(incidents, key=lambda incident: incident.alert == FIRST):
        incident.await_quiet()
        print("\n".join(incident.log()), flush=True)
    commands = [line for line in typist.lines if line["where"]]
    failed = [line for line in typist.lines if not line["held"]]
    with open(directory / "runbook.json", "w") as file:
        alerts = [incident.as_json() for incident in incidents]
        json.dump({"lines": typist.lines, "alerts": alerts}, file, indent=1)
    print(f"{len(commands)} commands, {len(failed)} lines not as expected; "
          f"{sum(i.held() for i in incidents)} of {len(incidents)} alerts there and back")
    return not failed and all(i.held() for i in incidents)


def main():
    directory = pathlib.Path(sys.argv[1]).resolve()
    hosts = booted(directory)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    watch = Watch(ROOT, directory)
    typist = Typist(hosts, directory)
    load = hosts["n1"].start(LOAD)
    try:
        is_good = report(directory, typist, run(typist, watch, sys.argv[2:]))
    finally:
        hosts["n1"].do("touch /run/load.stop")
        load.wait()
        watch.stop()
    sys.exit(0 if is_good else 1)


if __name__ == "__main__":
    main()
