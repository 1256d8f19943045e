"""scripts/packages and scripts/build on systems other than this one."""

import shutil
from pathlib import Path

from tree import ROOT, TreeTest

APT_CACHE = """
[[ $1 != depends ]] || echo "  Depends: postgresql-$SERVER"
[[ $1 != policy ]] || { [[ $2 == "$MSGPACK" ]] && echo '  Candidate: 1.0'; }
"""


class Setup(TreeTest):
    def libraries(self):
        """A folder with this host's files for pkg-config, which it then uses alone."""
        folders = self.call(0, "pkg-config", "--variable", "pc_path", "pkg-config").strip()
        (self.dir / "pc").mkdir()
        for folder in reversed(folders.split(":")):
            for path in filter(Path.exists, Path(folder).glob("*.pc")):
                shutil.copy(path, self.dir / "pc")
        self.env |= {"PKG_CONFIG_LIBDIR": str(self.dir / "pc"), "CMAKE": "/bin/false"}
        return self.dir / "pc"

    def test_packages_are_those_that_apt_offers(self):
        self.script("bin/apt-cache", APT_CACHE)
        for name in ("apt-get", "dpkg-query"):
            self.script(f"bin/{name}", "exit 1")
        self.env["PATH"] = f"{self.dir}/bin:{self.env['PATH']}"
        for server, msgpack in (("15", "libmsgpack-dev"), ("17", "libmsgpack-c-dev")):
            argv = ["scripts/packages", "--list", "build", "run"]
            names = self.call(0, *argv, SERVER=server, MSGPACK=msgpack).split()
            chosen = [name for name in names if "msgpack" in name or "postgresql" in name]
            self.assertEqual(chosen, [msgpack, f"postgresql-{server}"])

    def test_without_apt_only_a_missing_library_stops_it(self):
        folder = self.libraries()
        self.call(0, "scripts/packages", "build", "run", APM2_NO_APT="1")
        (folder / "yaml-0.1.pc").unlink()
        output = self.call(1, "scripts/packages", "build", "run", APM2_NO_APT="1")
        self.assertRegex(output, "MISSING +library yaml")
        self.assertEqual(output.count("MISSING"), 1, output)

    def test_msgpack_is_found_under_its_other_name(self):
        old, new = self.libraries() / "msgpack.pc", self.dir / "pc/msgpack-c.pc"
        if new.exists():
            old, new = new, old
        old.rename(new)
        self.call(0, "meson", "setup", "-Dtests=false", "build", ROOT)

    def test_another_compilers_warning_does_not_stop_the_build(self):
        self.write("meson.build", "project('p', 'c')\nexecutable('p', 'p.c')\n")
        self.write("p.c", "int main(void) { int unused; return 0; }\n")
        self.script("scripts/packages", "")
        self.script("newer-cc", 'exec cc "$@"')
        self.assertIn("unused", self.call(0, "scripts/build", CC=str(self.dir / "newer-cc")))

        self.write("build/system", "debian 11\n")
        output = self.call(0, "scripts/build", CFLAGS="-O1")
        self.assertRegex(output, "(?s)made again.*Compiling")

    def test_an_interrupted_setup_is_begun_again(self):
        self.write("meson.build", "project('p')\n")
        self.script("scripts/packages", "")
        self.call(0, "scripts/build")
        (self.dir / "build/build.ninja").unlink()
        self.write("build/test-memory/pass", "")
        self.call(0, "scripts/build")
        self.assertTrue((self.dir / "build/build.ninja").exists())
        self.assertTrue((self.dir / "build/test-memory/pass").exists())
