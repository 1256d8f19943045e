"""Judges what the contenders were told. It never asks the cluster. Times are CLOCK_MONOTONIC."""

import dataclasses
import itertools
import math


class Failure(Exception):
    pass


@dataclasses.dataclass
class Tenure:
    """One grant, as its holder and the drill know it."""

    name: str
    holder: str  # for `lease release --holder`
    token: int
    began: float  # when the holder was told
    until: float = -math.inf  # the end of the longest promise
    renewed: float = -math.inf  # when the last successful renewal was sent
    answered: float = -math.inf  # the same for any renewal with a definite answer
    told_lost: float = math.inf
    # The drill notes these.
    disturbed: float = math.inf  # an ending began
    void: float = math.inf  # from here on the promises do not count: released, forced or restored
    taken: float = math.inf  # the command that took the lease away had returned

    def note(self, report):
        self.until = max(self.until, report.get("until", self.until))
        if report["event"] == "renewed":
            self.renewed = report["at"]
        if report["event"] == "lost":
            self.told_lost = min(self.told_lost, report["told"])
        if report["event"] in ("renewed", "lost", "running"):
            self.answered = report["at"]

    def is_current(self):
        return self.disturbed == self.told_lost == math.inf


def check(tenures):
    for tenure in tenures:
        if tenure.renewed > min(tenure.taken, tenure.told_lost):
            raise Failure(f"a renewal of {tenure.name} succeeds after it has lost the lock")
        if tenure.told_lost < min(tenure.until, tenure.disturbed):
            raise Failure(f"{tenure.name} loses the lock within its promised time, for no reason")
    for earlier, later in itertools.combinations(sorted(tenures, key=lambda t: t.began), 2):
        if later.began < min(earlier.until, earlier.void):
            raise Failure(f"two holders: {later.name} gets the lock while {earlier.name} has it")
        if earlier.renewed > later.began:
            raise Failure(f"a renewal of {earlier.name} succeeds after the grant to {later.name}")


def check_fence(tenures, newest, is_admitted):
    """The newest holder writes, and then the earlier one with the highest token tries to."""
    earlier = [tenure for tenure in tenures if tenure.began < newest.began]
    rival = max(earlier, key=lambda tenure: tenure.token, default=None)
    has_entered = is_admitted(newest.token)
    if rival and is_admitted(rival.token):
        raise Failure(
            f"the fence admits {rival.name} with token {rival.token} "
            f"after {newest.name} with token {newest.token}"
        )
    if not has_entered:
        raise Failure(f"the fence refuses the holder {newest.name} with token {newest.token}")
