"""What the drill's programs share: each repeats a round of work and checks, in its own thread."""

import contextlib
import re
import threading
import time

from consortium import Failure, Process, require, until


class Program:
    """A subclass has `begin`, which starts its work, `round`, and `end`, with the last checks."""

    name = ""
    actor = None  # the name of its key, if it has a key file
    pause_s = 0.25
    # A recovery may stop the program with a message that contains this.
    after_recovery = None

    def __init__(self, drill):
        self.drill, self.site = drill, drill.site
        self.fault, self.finished_round_began = None, 0

    def start(self):
        with self.named():
            self.begin()
        self.resume()

    def resume(self):
        self.fault, self.is_wanted, self.wake = None, True, threading.Event()
        self.thread = threading.Thread(target=self.repeat, daemon=True)
        self.thread.start()

    def repeat(self):
        try:
            while self.is_wanted:
                self.wake.clear()
                began = time.monotonic()
                self.round()
                self.finished_round_began = began
                self.wake.wait(self.pause_s)
        except Exception as error:
            self.fault = error

    def halt(self):
        """Ends the rounds, but not the work that they check."""
        self.is_wanted = False
        self.wake.set()
        until(f"{self.name} ends its round", lambda: not self.thread.is_alive(), 0.02)

    def finish(self):
        self.halt()
        self.require_well()
        with self.named():
            self.end()

    def has_worked_since(self, moment):
        """Also true if it has stopped."""
        if self.finished_round_began > moment or self.fault:
            return True
        self.wake.set()
        return False

    def require_well(self):
        with self.named():
            if self.fault:
                raise self.fault

    @contextlib.contextmanager
    def named(self):
        try:
            yield
        except Exception as error:
            text = error if isinstance(error, Failure) else repr(error)
            raise Failure(f"{self.name}: {text}") from error

    @contextlib.contextmanager
    def timed(self, what):
        began = time.monotonic()
        yield
        self.drill.note_wait(began, f"{self.name}, {what}")


class Hold(Process):
    """`lease hold` with a job that prints its token, and runs until `release`."""

    def __init__(self, site, actor, resource, ttl_s, *options, host=None):
        self.actor, self.resource = actor, resource
        line = ["--key", f"{actor}.pem", "--holder", actor, "--ttl", f"{ttl_s}s", *options]
        job = ["--", "sh", "-c", 'echo "$APM2_LEASE_TOKEN"; exec cat']
        host = host or site.new_host(actor)
        super().__init__(actor, site.argv(host, "lease hold", resource, *line, *job))

    def token(self):
        """None until the job has begun."""
        self.require_running()
        printed = self.printed()
        return int(printed) if printed.endswith("\n") else None

    def await_token(self):
        return until(f"{self.name} gets its lease", self.token, 0.02)

    def release(self):
        self.child.stdin.close()

    def finish(self):
        self.require_running()
        self.release()
        self.require_success()

    def require_stopped(self, reason):
        """It ends its job by itself, and its message matches `reason`."""
        has_explained = self.await_end() == 75 and re.search(reason, self.said())
        require(has_explained, f"{self.name} does not say /{reason}/, but {self.last_words()}")
