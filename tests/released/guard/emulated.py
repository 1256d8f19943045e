"""Opens each release's files and replays its ledger with the programs for aarch64."""

from fixtures import releases
from harness import ROOT, Build, Report
from stored import check_release


class EmulatedBuild(Build):
    """The programs of tests/platforms/aarch64, each behind a script that starts qemu."""

    compiler = "aarch64-linux-gnu-gcc"
    preload_variable = "EMULATED_PRELOAD"

    def program(self, service, name):
        return self.source / "build-aarch64/emulated" / name


if __name__ == "__main__":
    report = Report()
    for fixture in releases():
        report.part(check_release, EmulatedBuild(ROOT), fixture, True)
    report.finish()
