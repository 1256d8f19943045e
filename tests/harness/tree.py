"""A temporary copy of the project's scripts."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# This only ends a script that hangs. None needs more than a few seconds of processor time.
HANG_S = 600


class TreeTest(unittest.TestCase):
    def setUp(self):
        self.dir = Path(tempfile.mkdtemp(prefix="apm2-harness-"))
        self.addCleanup(shutil.rmtree, self.dir)
        shutil.copytree(ROOT / "scripts", self.dir / "scripts")
        self.env = {"PATH": os.environ["PATH"], "TREE": str(self.dir), "LC_ALL": "C.UTF-8"}

    def write(self, name, text):
        path = self.dir / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def read(self, name):
        return (self.dir / name).read_text()

    def script(self, name, text):
        self.write(name, f"#!/bin/bash\n{text}\n").chmod(0o755)

    def call(self, code, *argv, **env):
        """Returns all output. The exit code has to be `code`."""
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        done = subprocess.run(
            argv, cwd=self.dir, env=self.env | env, input="", timeout=HANG_S, **options
        )
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout


def wait_for(file):
    return f"until [[ -e {file} ]]; do sleep 0.1; done"


class CampaignTest(TreeTest):
    def define(self, *lines, **stages):
        """Replaces the parts of scripts/campaign. The lines follow their declarations."""
        head, _, rest = (ROOT / "scripts/campaign").read_text().partition("\n# ---- ")
        parts = [
            f"stage {name} 4\nstage_{name}() {{ echo {name} >>build/ran; {text}; }}"
            for name, text in stages.items()
        ]
        tail = rest[rest.index("# ---- running") :]
        lists = "ci=() gate=() by_hand=()"
        self.write("scripts/campaign", "\n".join([head, lists, *parts, *lines, tail]))
        self.script("scripts/packages", "")
        self.script("scripts/build", '[[ ! -e build/build.ninja ]] || ninja -C build "$@"')

    def probe(self, code, ran, *arguments, **env):
        """Runs the campaign. `ran` has the words that it must write to build/ran."""
        log = self.write("build/ran", "")
        output = self.call(code, "scripts/campaign", *arguments, **env)
        self.assertCountEqual(log.read_text().split(), list(ran), output)
        return output
