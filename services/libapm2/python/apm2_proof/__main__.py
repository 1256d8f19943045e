"""python3 -m apm2_proof: the same as `apm2 proof verify`, with the same exit codes."""

import argparse
import sys
from typing import NoReturn

from . import Genesis, GenesisError, NotValid, verify
from ._document import FILE_BYTES_MAX
from ._text import show

_FAILED, _USAGE, _CONFIGURATION = 1, 64, 78


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        self.print_usage(sys.stderr)
        self.exit(_USAGE, f"apm2_proof: {message}\n")


def _arguments() -> argparse.Namespace:
    parser = _Parser(prog="python3 -m apm2_proof", description="Check a proof, offline.")
    parser.add_argument("file", metavar="FILE", help="the proof, or - for standard input")
    parser.add_argument("--genesis", metavar="FILE", required=True, help="the cluster's genesis")
    parser.add_argument("--nonce", metavar="TEXT", help="the nonce that a lease proof must have")
    parser.add_argument(
        "--min-epoch", metavar="N", type=int, default=0, help="refuse a proof of an older epoch"
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of a sentence")
    return parser.parse_args()


def _read(path: str) -> bytes:
    if path == "-":
        return sys.stdin.buffer.read(FILE_BYTES_MAX + 1)
    with open(path, "rb") as file:
        return file.read(FILE_BYTES_MAX + 1)


def main() -> int:
    arguments = _arguments()
    try:
        genesis = Genesis.read(arguments.genesis)
        report = verify(
            _read(arguments.file), genesis, nonce=arguments.nonce, min_epoch=arguments.min_epoch
        )
    except NotValid as error:
        report = {"valid": False, "sentence": str(error), "cause": error.cause}
    except GenesisError as error:
        print(f"apm2_proof: {arguments.genesis}: {error}", file=sys.stderr)
        return _CONFIGURATION
    except OSError as error:
        print(f"apm2_proof: {error.filename}: {error.strerror}", file=sys.stderr)
        return _FAILED
    text = show(report, indent=2) if arguments.json else report["sentence"]
    sys.stdout.buffer.write(f"{text}\n".encode(errors="replace"))
    return 0 if report["valid"] else _FAILED


if __name__ == "__main__":
    sys.exit(main())
