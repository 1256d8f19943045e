"""The interface of a build as a set of facts, one on each line of interface.txt.

A fact begins with its kind. One that ends in LOW..HIGH is a range, which a later build may widen.
No fact comes from text that is written for people, such as `apm2 help`.
"""

import hashlib
import json
import re
import shutil
import sys
import tempfile
import urllib.error
import urllib.request
from collections import defaultdict
from xml.etree import ElementTree

from harness import PATIENCE_S, Failure, execute, expect

# These kinds are read from a running cluster, all others from the build and its sources.
LIVE_KINDS = ("exit", "json", "environment", "route", "metric")
RANGE = re.compile(r"(.*) (-?\d+)\.\.(\d+)")


def kind_of(fact):
    return fact.split(" ", 1)[0]


def missing(promised, present):
    """The promised facts that do not hold."""
    ranges = {m[1]: (int(m[2]), int(m[3])) for m in map(RANGE.fullmatch, present) if m}

    def is_covered(fact):
        match = RANGE.fullmatch(fact)
        if not match or match[1] not in ranges:
            return False
        low, high = ranges[match[1]]
        return low <= int(match[2]) and int(match[3]) <= high

    return sorted(fact for fact in promised - present if not is_covered(fact))


# ---- the tables in *.def, expanded by the C preprocessor ----


def expand(build, includes, calls):
    """The rows of each table macro in `calls`, as lists of columns."""
    text = "".join(f'#include "{name}"\n' for name in includes)
    text += "#define ROW(...) @row __VA_ARGS__\n#define OPT(name) option_##name\n"
    text += "".join(f"@table {call}\n" for call in calls)
    output = execute(["cc", "-E", "-P", "-I", build.source, "-"], input=text).stdout
    column = re.compile(r"""(?:"(?:\\.|[^"\\])*"|'.'|[^,])+""")
    return [
        [[cell.strip() for cell in column.findall(row)] for row in table.split("@row")[1:]]
        for table in output.split("@table")[1:]
    ]


def number(expression):
    """The value of a constant C expression; None if it is none."""
    plain = re.sub(r"\b(0x[0-9a-f]+|\d+)[uUlL]+\b", r"\1", expression).replace("/", "//")
    if not re.fullmatch(r"(0x[0-9a-f]+|[\d\s()*+/<-])+", plain):
        return None
    return eval(plain, {"__builtins__": {}})  # digits and operators only


def find_source(build, name):
    folders = ("common", "schemas", "services")
    found = [path for folder in folders for path in (build.source / folder).rglob(name)]
    expect(len(found) == 1, f"expected one file {name}, found {len(found)}")
    return found[0]


def newest_rules(build):
    macros = ["cc", "-std=c23", "-E", "-P", "-I", build.source, "-I", build.source / "build", "-"]
    text = f'#include "{find_source(build, "genesis.h")}"\nGENESIS_RULES_VERSION\n'
    return number(execute(macros, input=text).stdout.splitlines()[-1])


def table_facts(build):
    names = ("limits.h", "errors.def", "outcomes.def", "events.def", "settings.def", "messages.def")
    includes = [find_source(build, name) for name in names]
    lists = re.findall(r"#define (\w+_MESSAGES|RECORDS)\(", includes[-1].read_text())
    tables = ["APM_ERRORS", "OUTCOMES", "EVENTS", "SETTINGS", *lists]
    errors, outcomes, events, settings, *messages = expand(
        build, includes, [f"{table}(ROW)" for table in tables]
    )
    facts = {f"error {row[0]} is number {i}, exits {row[1]}" for i, row in enumerate(errors)}
    facts |= {f"outcome {row[1]} is number {row[0]}" for row in outcomes}
    facts |= {f"event {row[1]} is number {row[0]}" for row in events}
    facts |= {f"message {row[1]} is number {number(row[0])}" for rows in messages for row in rows}
    for _, name, kind, _, low, high, words, *_ in settings:
        facts.add(f"setting {name} {kind} {number(low)}..{number(high)}")
        if kind == "word":
            facts |= {f"setting {name} may be {word}" for word in json.loads(words).split("|")}

    types = [row[1] for row in events]
    payloads = expand(build, includes, [f"EVENT_FIELDS_{name}(ROW, _)" for name in types])
    for name, fields in zip(types, payloads, strict=True):
        for _, kind, field, low, high, *_ in fields:
            facts.add(f"event {name} has {field} {kind} {number(low)}..{number(high)}")
        required = [row[2] for row in fields if row[5] == "REQUIRED"]
        if fields:
            facts.add(" ".join(["event", name, "requires", *required]))

    for path in (build.source / "schemas/sql").glob("[0-9]*.sql"):
        digest = hashlib.blake2b(path.read_bytes(), digest_size=32).hexdigest()
        facts.add(f"migration {path.stem} {digest}")
    return facts


# ---- commands and flags ----


def command_rows(build):
    """(words, least and most arguments, all columns). Columns are found by their form, so that the
    table can get further ones."""
    includes = [find_source(build, "limits.h"), find_source(build, "commands.def")]
    for row in expand(build, includes, ["COMMANDS(ROW)"])[0]:
        words = next(cell for cell in row if cell.startswith('"')).strip('"')
        numbers = [value for value in map(number, row) if value is not None]
        yield words, numbers[:2], row


def argument_facts(build):
    return {f"arguments {words} {n[0]}..{n[1]}" for words, n, _ in command_rows(build)}


def declared_flags(build):
    """What a release promises. Later builds are asked instead: see accepted_flags."""
    includes = [find_source(build, "commands.def")]
    options, ((common,),) = expand(build, includes, ["OPTIONS(ROW)", "ROW(COMMON_OPTIONS)"])
    spellings = {}
    for name, letter, argument, *_ in options:
        has_value = argument not in ("NULL", "nullptr")
        spellings[name] = ["--" + name.replace("_", "-") + ("=VALUE" if has_value else "")]
        if letter != "0":
            spellings[name].append("-" + letter[1] + (" VALUE" if has_value else ""))
    facts = set()
    for words, _, row in command_rows(build):
        facts.add(f"command {words}")
        for name in re.findall(r"\boption_(\w+)", " ".join([common, *row])):
            facts |= {f"flag {words}: {spelling}" for spelling in spellings[name]}
    return facts


def accepted_flags(work, build, promised):
    """Those of the promised commands and flags that the build's parser accepts.

    With --help, apm2 checks the command and its flags and then runs nothing.
    """

    def accepts(words, flags):
        argv = [build.apm2, "--help", *words.split(), *" ".join(flags).split()]
        return work.run(argv, code=None).returncode == 0

    commands = defaultdict(list)
    for fact in sorted(promised):
        if kind_of(fact) == "flag":
            words, flag = fact.removeprefix("flag ").split(": ")
            commands[words].append(flag)
    expect(not accepts("lease list", ["--no-such-flag"]), "apm2 --help accepts any flag")
    facts, tried_alone = set(), set()
    for words, flags in commands.items():
        are_all_accepted = accepts(words, flags)
        if are_all_accepted or accepts(words, []):
            facts.add(f"command {words}")
        for flag in flags:
            # Among other flags, a switch that now wants a value would take the next flag for it.
            if are_all_accepted and flag in tried_alone:
                facts.add(f"flag {words}: {flag}")
            elif accepts(words, [flag]):
                facts.add(f"flag {words}: {flag}")
                tried_alone.add(flag)
    return facts


# ---- the library ----

PYTHON_FACTS = """
import inspect
import typing

import apm2
import apm2.aio
import apm2_proof

def describe(name, function):
    if inspect.iscoroutinefunction(function):
        print(f"python {name} is awaited")
    parameters = list(inspect.signature(function).parameters.values())
    named = [p for p in parameters if p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD)]
    required = sum(p.default is p.empty for p in named)
    print(f"python {name} takes {required}..{len(named)}")
    for i, p in enumerate(parameters):
        if p.kind == p.VAR_KEYWORD:
            print(f"python {name} takes any keyword")
        elif p.kind in (p.POSITIONAL_ONLY, p.POSITIONAL_OR_KEYWORD):
            print(f"python {name} has {p.name} at position {i}")
        if p.kind in (p.KEYWORD_ONLY, p.POSITIONAL_OR_KEYWORD):
            print(f"python {name} has keyword {p.name}")
        if p.default is not p.empty and type(p.default) is not object:  # which shows its address
            print(f"python {name} has default {p.name}={p.default!r}")

PROTOCOLS = "enter exit aenter aexit iter next aiter anext await len getitem contains".split()

things = {}
for prefix, module in (("", apm2), ("aio.", apm2.aio), ("apm2_proof.", apm2_proof)):
    things |= {prefix + name: getattr(module, name) for name in module.__all__}
    if module is not apm2_proof:
        for part in ("objects", "approvals", "observations"):
            kind = typing.get_type_hints(getattr(module.Session, part).fget)["return"]
            things[f"{prefix}Session.{part}"] = typing.get_origin(kind) or kind

for name, thing in things.items():
    print(f"python {name}")
    for base in thing.__mro__[1:] if inspect.isclass(thing) else []:
        if issubclass(base, BaseException):
            print(f"python {name} is caught as {base.__name__}")
    # Only the packages make objects of the other classes.
    if inspect.isfunction(thing) or name.split(".")[-1] in ("Error", "Genesis", "Session"):
        describe(name, thing)
    for field in inspect.get_annotations(thing) if inspect.isclass(thing) else []:
        if not field.startswith("_"):
            print(f"python {name}.{field}")
    for member, value in inspect.getmembers(thing) if inspect.isclass(thing) else []:
        if not member.startswith("_") or member.strip("_") in PROTOCOLS and member[-1] == "_":
            print(f"python {name}.{member}")
        if not member.startswith("_") and inspect.isfunction(value):
            describe(f"{name}.{member}", value)
"""


def python_environment(build):
    return {"PYTHONPATH": str(build.python_dir), "APM2_LIBRARY": str(build.library)}


def python_facts(work, build):
    done = work.run([sys.executable, "-c", PYTHON_FACTS], python_environment(build))
    return set(done.stdout.splitlines())


def write_abi(build, path):
    """The exported functions and the types of the headers, without paths."""
    options = "--drop-private-types --exported-interfaces-only --no-corpus-path --no-comp-dir-path"
    options += " --short-locs --no-architecture --no-elf-needed"
    with tempfile.TemporaryDirectory() as public:
        for header in build.headers:
            shutil.copy(header, public)
        options = [*options.split(), "--headers-dir", public, "--out-file", path]
        execute(["abidw", *options, build.library])
    has_layout = re.search("<class-decl name='apm2_reply' [^>]*size-in-bits=", path.read_text())
    expect(has_layout, "abidw found no layout of struct apm2_reply, so abidiff would compare none")


def header_facts(build, abi_path):
    """Names in the headers: changing one breaks a program's source, but not the ABI."""
    macros = execute(["cc", "-E", "-dM", *build.headers]).stdout
    constants = re.findall(r"#define (APM2_\w+) (\d+)$", macros, re.MULTILINE)
    facts = {f"c {name} is {value}" for name, value in constants}
    text = "".join(header.read_text() for header in build.headers)
    public = set(re.findall(r"(?:struct|enum) (apm2_\w+) \{", text))
    for element in ElementTree.parse(abi_path).iter():
        name = element.get("name")
        if element.tag == "elf-symbol" and name.startswith("apm2_"):
            facts.add(f"c {name}()")
        elif element.tag == "class-decl" and name in public:
            facts |= {f"c struct {name} has {m.get('name')}" for m in element.iter("var-decl")}
            # In a struct that may grow, abidiff overlooks members that a new one has moved.
            for member in element.iter("data-member"):
                offset = member.get("layout-offset-in-bits")
                facts.add(f"c struct {name} has {member[0].get('name')} at bit {offset}")
        elif element.tag == "enum-decl" and name in public:
            facts |= {f"c {e.get('name')} is {e.get('value')}" for e in element.iter("enumerator")}
    return facts


# ---- what a running cluster answers ----


def json_facts(label, value, path=""):
    """Each field, and its type. null has no type, since it stands for a value that is absent."""
    facts = {f"json {label}: {path}"} if path and not path.endswith("[]") else set()
    if isinstance(value, dict):
        for key, member in value.items():
            facts |= json_facts(label, member, f"{path}.{key}")
    elif isinstance(value, list):
        for item in value:
            facts |= json_facts(label, item, f"{path}[]")
    elif value is not None:
        kind = {bool: "boolean", str: "string"}.get(type(value), "number")
        facts.add(f"json {label}: {path} is a {kind}")
        if path in (".code", ".outcome"):
            facts.add(f"json {label}: {path} is {value}")
    return facts


ROUTES = [
    *[(9470, path) for path in ("/", "/status.json", "/metrics", "/livez", "/readyz")],
    *[(port, path) for port in range(9471, 9475) for path in ("/livez", "/readyz", "/metrics")],
]
# The values of these labels depend on the cluster or the version.
OPEN_LABELS = ("node_id", "peer", "validator", "version")


def metric_facts(text):
    types = re.findall(r"^# TYPE (\S+) (\S+)", text, re.MULTILINE)
    facts = {f"metric {name} is a {kind}" for name, kind in types}
    for name, labels in re.findall(r"^(\w+)\{(.*)\} ", text, re.MULTILINE):
        for label, value in re.findall(r'(\w+)="([^"]*)"', labels):
            facts.add(f"metric {name} has {label}" + ("" if label in OPEN_LABELS else f"={value}"))
    return facts


def route_facts(address):
    facts = set()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for port, path in ROUTES:
        try:
            with opener.open(f"http://{address}:{port}{path}", timeout=PATIENCE_S) as answer:
                facts.add(f"route {port} {path} answers {answer.headers.get_content_type()}")
                body = answer.read().decode()
        except urllib.error.HTTPError:
            continue
        except OSError as error:
            raise Failure(f"port {port} of {address}: {error}") from None
        if path == "/status.json":
            facts |= json_facts(path, json.loads(body))
        elif (port, path) == (9470, "/metrics"):
            facts |= metric_facts(body)
    return facts
