"""What is expected of the texts' commands: expected.txt, which explains itself."""
import re
from typing import NamedTuple

INTERRUPTED = "^C"
EVERYWHERE = "everywhere"


class Row(NamedTuple):
    kind: str  # "": a command of the texts, "+": typed before it, "~": typed until it holds
    host: str
    codes: str
    pattern: str
    line: str

    def is_interrupted(self):
        return self.codes == INTERRUPTED

    def complaint(self, code, output):
        """Why this is not what was expected; None if it is."""
        if not self.is_interrupted() and str(code) not in self.codes.split(","):
            return f"exit {code}, not {self.codes}"
        if not re.search(self.pattern, output, re.MULTILINE):
            return f"no /{self.pattern}/"
        return None


def key_of(line):
    """What a command is found by: its first line, without the comment."""
    return re.sub(r"\s+#\s.*", "", line.split("\n")[0])


class Section:
    def __init__(self, values):
        self.values, self.rows = dict(values), []

    def take(self, line):
        """The row of a command, and those to be typed before it. Each is for one time."""
        for i, row in enumerate(self.rows):
            if row.kind == "" and row.line == key_of(line):
                first = i
                while first > 0 and self.rows[first - 1].kind:
                    first -= 1
                before = self.rows[first:i]
                del self.rows[first:i + 1]
                return before, row
        return [], Row("", "n1", "0", ".", line)

    def fill_in(self, line):
        """The placeholders of a text are words in capitals, or in angle brackets."""
        for name, value in self.values.items():
            line = re.sub(rf"<{name}>|\b{name}\b", lambda _, value=value: value, line)
        return line


def read(path):
    """The sections, and what holds for those that are not there."""
    common = Section({})
    sections, section = {}, common
    with open(path) as file:
        for line in map(str.strip, file):
            if heading := re.fullmatch(r"\[(.*)\]", line):
                if heading[1] != EVERYWHERE:
                    section = sections[heading[1]] = Section(common.values)
            elif value := re.fullmatch(r"(\w+) = (.*)", line):
                section.values[value[1]] = value[2]
            elif line and line[0] != "#":
                kind, rest = (line[0], line[1:].strip()) if line[0] in "+~" else ("", line)
                section.rows.append(Row(kind, *re.split(r"\s+\|\s+", rest, maxsplit=3)))
    return sections, common
