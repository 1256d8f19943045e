"""One alert: its fault, the firing, the message as delivered, and the way back."""
import time

from faults import FAULTS

QUIET_BEFORE_S = 420   # what an earlier fault left behind: rules look back for five minutes
MESSAGE_WITHIN_S = 720  # some rules wait for five minutes, and look at the five before
QUIET_AFTER_S = 420  # the last fault: later ones may keep the alert up
LOOK_WITHIN_S = 10
# Conflicts count for an hour.
LONGER_S = {"AntiEntropyDivergence": 3900}


class Incident:
    def __init__(self, alert, hosts, watch):
        self.alert, self.watch = alert, watch
        self.what = FAULTS[alert].__doc__.split("\n")[0]
        self.fault = FAULTS[alert](hosts)
        self.began = self.fired = self.delivered = self.mended = self.quiet = None
        self.is_made = False

    def wait(self, limit_s, is_done):
        end = time.time() + limit_s
        while not is_done() and time.time() < end:
            time.sleep(1)

    def begin(self):
        self.wait(QUIET_BEFORE_S, lambda: self.alert not in self.watch.firing)
        self.began = time.time()
        self.fault.__enter__()
        self.is_made = True

    def await_message(self):
        if not self.is_made:
            return
        receiver = self.watch.receiver
        self.wait(MESSAGE_WITHIN_S, lambda: receiver.about(self.alert, self.began))
        self.delivered = next((m.at for m in receiver.about(self.alert, self.began)), None)
        # A message may be quicker than the next look.
        self.wait(LOOK_WITHIN_S, lambda: self.first("firing") is not None)
        self.fired = self.first("firing")

    def first(self, turn):
        return self.watch.first(self.alert, turn, self.began)

    def mend(self):
        if self.is_made:
            self.fault.__exit__(None, None, None)
        self.mended = time.time()

    def await_quiet(self):
        left_s = self.mended + LONGER_S.get(self.alert, 0) - time.time()
        self.wait(max(left_s, QUIET_AFTER_S), lambda: self.find_quiet() is not None)
        self.quiet = self.find_quiet()

    def find_quiet(self):
        """When it ended: after the fault, or before, if a command of the text was the cure."""
        if self.fired is None:
            return None
        return self.watch.first(self.alert, "quiet", self.mended) or (
            None if self.alert in self.watch.firing
            else self.watch.first(self.alert, "quiet", self.fired))

    def held(self):
        return None not in (self.fired, self.delivered, self.quiet)

    def as_json(self):
        return {"alert": self.alert, "fault": self.what, "held": self.held(),
                **{name: getattr(self, name) and round(getattr(self, name), 1)
                   for name in ("began", "fired", "delivered", "mended", "quiet")},
                "messages": [message._asdict() for message in self.messages()]}

    def messages(self):
        """The first one that came each way, and the first that says it is over."""
        receiver, first = self.watch.receiver, {}
        for message in (receiver.about(self.alert, self.began) +
                        receiver.about(self.alert, self.began, is_resolved=True)):
            first.setdefault((message.way, message.to, message.is_resolved()), message)
        return list(first.values())

    def way_back(self):
        if self.quiet is None:
            return "never"
        if self.quiet < self.mended:
            return "by the commands of the text"
        return f"{self.quiet - self.mended:.0f} s after the end of the fault"

    def log(self):
        def after(at):
            return "never" if at is None else f"after {at - self.began:.0f} s"

        clock = time.strftime("%H:%M:%S", time.gmtime(self.began))
        yield f"{'✓' if self.held() else '✗'} {self.alert}"
        yield f"  {clock} the fault   {self.what}"
        yield f"  firing      {after(self.fired)}"
        yield f"  delivered   {after(self.delivered)}"
        for i, message in enumerate(self.messages()):
            yield f"    {message.way} to {message.to}: {message.subject}"
            shown = message.text.split("\nSource:")[0].split("\n") if i == 0 else ()
            yield from (f"      {line}" for line in shown)
        yield f"  way back    {self.way_back()}"
