#!/usr/bin/env python3
"""press_tab.py SHELL SETUP TEXT: types the text and Tab into an interactive shell.

The shell runs the command SETUP first. Prints the line as the shell has completed it.
"""

import os
import pty
import select
import sys
import time

OPTIONS = {"bash": "--norc", "zsh": "--no-rcs", "fish": "--no-config"}
LIMIT_S = 60


def read_until(terminal, mark):
    screen, deadline = b"", time.monotonic() + LIMIT_S
    while mark not in screen:
        if not select.select([terminal], [], [], max(0, deadline - time.monotonic()))[0]:
            sys.exit(f"the shell did not print {mark}: {screen[-500:]}")
        screen += os.read(terminal, 65536)
    return screen.decode(errors="replace")


def main(shell, setup, text):
    pid, terminal = pty.fork()
    if pid == 0:
        environment = {"PATH": os.environ["PATH"], "HOME": os.getcwd(), "TERM": "vt100"}
        os.execvpe(shell, [shell, OPTIONS[shell], "-i"], environment)
    # The quotes keep the terminal's echo from showing the marks. Ctrl-A goes to the line's start.
    os.write(terminal, f"{setup}; echo RE'A'DY\n".encode())
    read_until(terminal, b"READY")
    os.write(terminal, f"{text}\t E'N'D\x01echo BE'G'IN \n".encode())
    print(read_until(terminal, b" END").split("BEGIN ")[-1].split(" END")[0])
    os.close(terminal)
    os.waitpid(pid, 0)


main(*sys.argv[1:])
