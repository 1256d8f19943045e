"""A fixture: the folder of one version, with an archive of everything that version stored."""

import json
import tarfile
from pathlib import Path

from harness import RELEASED

FIXTURES = RELEASED / "fixtures"


class Fixture:
    def __init__(self, name):
        self.name = name
        self.dir = FIXTURES / name
        self.archive = self.dir / "archive.bin"
        about = json.loads((self.dir / "about.json").read_text())
        self.commit = about.get("released", about["commit"])
        self.net = about["net"]
        self.nodes = about["nodes"]
        self.made_s = about["made_s"]
        self.is_of_0_2 = is_of_0_2(name)
        self.is_of_0_3 = is_of_0_3(name)
        self.is_of_0_4 = is_of_0_4(name)
        self.is_of_0_5 = is_of_0_5(name)

    def unpack(self, into, folders=("cluster", "databases")):
        """The files belong to the caller, and only the caller can read them."""
        with tarfile.open(self.archive) as archive:
            for member in archive:
                path = into / member.name
                if Path(member.name).parts[0] not in folders:
                    continue
                if member.isdir():
                    path.mkdir(0o700)
                else:
                    path.touch(0o600)
                    path.write_bytes(archive.extractfile(member).read())


def releases():
    """Oldest first."""
    names = [path.name for path in FIXTURES.glob("*.*.*")]
    return [Fixture(name) for name in sorted(names, key=version_key)]


def version_key(name):
    return [int(number) for number in name.split(".")]


def is_of_0_2(name):
    """Whether this release has what 0.2.0 has added, and its fixture is under rules 3."""
    return version_key(name) >= [0, 2, 0]


def is_of_0_3(name):
    """Whether its fixture is under rules 4."""
    return version_key(name) >= [0, 3, 0]


def is_of_0_4(name):
    """Whether its fixture is under rules 5."""
    return version_key(name) >= [0, 4, 0]


def is_of_0_5(name):
    """Whether its fixture is under rules 6."""
    return version_key(name) >= [0, 5, 0]


def pack(directory, archive_path):
    """An xz-compressed tar file without owners and times."""

    def anonymous(member):
        member.uid = member.gid = member.mtime = 0
        member.uname = member.gname = ""
        return member

    with tarfile.open(archive_path, "w:xz") as archive:
        for path in sorted(directory.iterdir()):
            archive.add(path, path.name, filter=anonymous)
