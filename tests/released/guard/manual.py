"""Decides which facts of a build its manual shows. Only those become promises."""

import re

CODE = re.compile(r"^ *```.*?^ *```|`[^`]+`", re.DOTALL | re.MULTILINE)


def words_of(text):
    """A flag also counts without its dashes, and a compound also as its parts."""
    return {*re.findall(r"\w+", text), *re.findall(r"\w[\w-]*", text)}


def code_words(markdown):
    return words_of(" ".join(CODE.findall(markdown)))


def names_of(fact):
    """The names that the manual has to show.

    The other kinds need none. The reference lists all commands, flags, settings and errors; the
    headers and the OpenAPI file are documentation themselves; and stored data and the nodes of a
    mixed cluster rely on events, outcomes, messages and migrations.
    """
    kind, subject, *rest = fact.split(" ")
    match kind:
        case "json" if not re.match(r"/(v3\w*/|version:|health:)", subject):  # etcd documents those
            return re.findall(r"[\w-]+", fact.partition(": .")[2].split(" ")[0])[-1:]
        case "metric" if not subject.startswith("process_"):  # Prometheus documents those
            is_bound = rest[1].startswith("le=")  # of a histogram's bucket
            return [rest[1] if is_bound else re.sub(r"_(bucket|sum|count)$", "", subject)]
        case "python":
            member = subject.split(".")[-1]
            return [] if member.startswith("__") else [member]
        case "environment":
            return rest[-1:]
    return []


def shown_facts(source, facts):
    """A name counts on any page that has it as code, in quotes or with an underscore.

    So the result errs towards promising too much.
    """
    words = set()
    for page in [source / "README.md", *source.glob("docs/**/*.md")]:
        text = page.read_text()
        words |= code_words(text) | set(re.findall(r'\w+_\w+|(?<=")\w+(?=")', text))
    words |= words_of((source / "docs/openapi.json").read_text())
    return {fact for fact in facts if words.issuperset(names_of(fact))}
