"""The commands of a text: what stands in its fenced blocks, one after the other."""
import re
import subprocess
from typing import NamedTuple


class Command(NamedTuple):
    text: str  # the file's name
    number: int  # of its first line
    section: str
    line: str


def is_whole(lines):
    """Whether a shell would begin to run them: a loop goes on for several lines."""
    filled_in = re.sub(r"<(\w+)>", r"\1", lines)
    return subprocess.run(["bash", "-n", "-c", filled_in],
                          stderr=subprocess.DEVNULL).returncode == 0


def commands_of(path, name):
    """Each command of the blocks marked as bash. Comments are none, and output samples are marked
    as text."""
    section, language, pending, first = "", None, "", 0
    with open(path) as file:
        for number, line in enumerate(file, 1):
            fence = re.match(r" *```(\w*)", line)
            if fence:
                if pending:
                    raise ValueError(f"{name}:{first}: a command without an end")
                language = fence[1] if language is None else None
            elif language is None:
                heading = re.match(r"#{1,3} (.*)", line)
                section = heading[1].strip() if heading else section
            elif language == "bash" and (pending or (line.strip() and line.lstrip()[0] != "#")):
                first = first if pending else number
                pending += line.strip() + "\n"
                if is_whole(pending):
                    yield Command(name, first, section, pending.strip())
                    pending = ""
