"""scripts/toolchain on a host whose tools are too old."""

import os
import shutil

from tree import ROOT, TreeTest

# What the script itself calls. Nothing else of this host is on the PATH.
BASICS = "bash cmp chmod dirname env flock mkdir mv realpath rm sed sort".split()


class Toolchain(TreeTest):
    def setUp(self):
        super().setUp()
        (self.dir / "bin").mkdir()
        for name in BASICS:
            (self.dir / "bin" / name).symlink_to(shutil.which(name))
        self.host_path, self.env["PATH"] = self.env["PATH"], str(self.dir / "bin")

    def test_an_old_tool_without_micromamba_stops_it_with_advice(self):
        for tool, program, version, needed in (
            ("gcc", "gcc", "12", "GCC 16"),
            ("python", "python3", "3.9.2", "Python 3.15"),
            ("go", "go", "go1.19.8", "Go 1.27"),
        ):
            self.script(f"bin/{program}", f"echo {version}")
            output = self.call(69, "scripts/toolchain", tool)
            found = version.removeprefix("go")
            self.assertIn(f"{needed} or later, but the PATH has version {found}", output)
            self.assertIn("micromamba", output)

    def test_a_failure_leaves_the_callers_path_as_it_was(self):
        self.script("bin/micromamba", "exit 3")
        for tool in ("gcc", "rust"):
            line = f'PATH=$(scripts/toolchain {tool} 2>/dev/null); echo "$PATH"'
            self.assertEqual(self.call(0, "bash", "-c", line), f"{self.dir}/bin\n")

    def test_the_build_stops_before_it_installs_any_package(self):
        self.script("scripts/packages", ": >installed")
        self.assertIn("the PATH has none", self.call(69, "scripts/build"))
        self.assertFalse((self.dir / "installed").exists())

    def test_a_tool_that_is_new_enough_is_used_as_it_is(self):
        self.script("bin/cc", "echo 17")
        self.script("bin/go", "echo go1.100.0")
        self.assertEqual(self.call(0, "scripts/toolchain", "gcc", "go"), f"{self.dir}/bin\n")

    def test_a_newer_compiler_beside_the_default_one_becomes_cc(self):
        self.script("bin/cc", "echo 12")
        self.script("bin/gcc-16", "echo 16")
        path = self.call(0, "scripts/toolchain", "gcc").strip()
        self.assertEqual(self.call(0, shutil.which("cc", path=path)), "16\n")

    def test_a_failed_installation_fails_the_script(self):
        self.script("bin/micromamba", "echo no such package; exit 3")
        self.assertIn("no such package", self.call(3, "scripts/toolchain", "gcc"))

    def test_meson_refuses_an_older_compiler(self):
        real = shutil.which("cc", path=self.host_path)
        self.script("old-cc", f'exec {real} -w -U__GNUC__ -D__GNUC__=15 "$@"')
        environment = {"PATH": self.host_path, "CC": os.fspath(self.dir / "old-cc")}
        output = self.call(1, "meson", "setup", "build", ROOT, **environment)
        self.assertRegex(output, "needs GCC 16 or later, but the C compiler is gcc 15")
