"""Makes false state files and bases for the tests of saved states.

    state_file.py replace FILE HEX    changes one bit of these bytes in the manifest, or else in
                                      the first piece, and mends all hashes
    state_file.py base FILE           prints the SQL that makes the certified FILE the base
"""

import hashlib
import struct
import sys
from pathlib import Path

HEAD_BYTES = 4096
PIECE_BYTES = 1 << 20


def digest(tag, content):
    return hashlib.blake2b(tag.encode() + b"\0" + content, digest_size=32).digest()


def read(path):
    content = path.read_bytes()
    n_pieces, n_manifest, _ = struct.unpack(">QQQ", content[16:40])
    end = HEAD_BYTES + n_pieces
    starts = range(HEAD_BYTES, end, PIECE_BYTES)
    pieces = [content[at : min(at + PIECE_BYTES, end)] for at in starts]
    return content[:40], pieces, content[end : end + n_manifest], content[end + n_manifest :]


def replace(path, old):
    head, pieces, manifest, debts = read(path)
    new = bytes([old[0] ^ 1]) + old[1:]
    if old in manifest:
        manifest = manifest.replace(old, new)
    else:
        before = digest("apm2/state-piece/1", pieces[0])
        assert pieces[0].count(old) == 1, "the state does not have these bytes once"
        pieces[0] = pieces[0].replace(old, new)
        manifest = manifest.replace(before, digest("apm2/state-piece/1", pieces[0]))
    head += digest("apm2/state-file/1", digest("apm2/state-manifest/1", manifest) + debts)
    path.write_bytes(head.ljust(HEAD_BYTES, b"\0") + b"".join(pieces) + manifest + debts)


def print_base(path):
    _, pieces, manifest, debts = read(path)
    state = "'\\x" + digest("apm2/state-manifest/1", manifest).hex() + "'"
    print("DELETE FROM state_base; DELETE FROM state_piece;")
    for number, piece in enumerate(pieces):
        print(f"INSERT INTO state_piece VALUES ({state}, {number}, '\\x{piece.hex()}');")
    print(
        "INSERT INTO state_base SELECT 1, height, block, state, manifest, certificate,"
        f" '\\x{debts.hex()}' FROM state WHERE state = {state};"
    )


if sys.argv[1] == "replace":
    replace(Path(sys.argv[2]), bytes.fromhex(sys.argv[3]))
else:
    print_base(Path(sys.argv[2]))
