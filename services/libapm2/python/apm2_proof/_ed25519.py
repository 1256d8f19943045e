"""Ed25519 verification that accepts exactly the signatures of the protocol's MESSAGE 4.

All inputs are public, so nothing here has to take constant time.
"""

import hashlib

PRIME = 2**255 - 19
ORDER = 2**252 + 27742317777372353535851937790883648493
_D = -121665 * pow(121666, -1, PRIME) % PRIME
_ROOT_OF_MINUS_ONE = pow(2, (PRIME - 1) // 4, PRIME)

# Extended coordinates (X, Y, Z, T): x = X/Z, y = Y/Z and xy = T/Z.
Point = tuple[int, int, int, int]
NEUTRAL: Point = (0, 1, 1, 0)


def add(p: Point, q: Point) -> Point:
    xx, yy = p[0] * q[0], p[1] * q[1]
    tt, zz = _D * (p[3] * q[3] % PRIME), p[2] * q[2]
    x_top, y_top = (p[0] * q[1] + p[1] * q[0]) % PRIME, (yy + xx) % PRIME
    x_bottom, y_bottom = (zz + tt) % PRIME, (zz - tt) % PRIME
    return (
        x_top * y_bottom % PRIME,
        y_top * x_bottom % PRIME,
        x_bottom * y_bottom % PRIME,
        x_top * y_top % PRIME,
    )


def combine(a: int, p: Point, b: int, q: Point) -> Point:
    """a * p + b * q."""
    terms = (NEUTRAL, p, q, add(p, q))
    total = NEUTRAL
    for bit in reversed(range((a | b).bit_length())):
        total = add(total, total)
        if which := (a >> bit & 1) | (b >> bit & 1) << 1:
            total = add(total, terms[which])
    return total


def encode(point: Point) -> bytes:
    inverse = pow(point[2], -1, PRIME)
    x, y = point[0] * inverse % PRIME, point[1] * inverse % PRIME
    return (y | (x & 1) << 255).to_bytes(32, "little")


def decode(encoded: bytes) -> Point | None:
    is_odd, y = divmod(int.from_bytes(encoded, "little"), 2**255)
    square = (y * y - 1) * pow(_D * y * y + 1, -1, PRIME) % PRIME
    x = pow(square, (PRIME + 3) // 8, PRIME)
    if x * x % PRIME != square:
        x = x * _ROOT_OF_MINUS_ONE % PRIME
    if y >= PRIME or x * x % PRIME != square:
        return None
    if x & 1 != is_odd:
        x = -x % PRIME
    return x, y, 1, x * y % PRIME


def _base() -> Point:
    point = decode((4 * pow(5, -1, PRIME) % PRIME).to_bytes(32, "little"))
    assert point is not None
    return point


BASE = _base()


def _has_small_order(point: Point) -> bool:
    x, y, z, _ = combine(8, point, 0, NEUTRAL)
    return x == 0 and y == z


def challenge(commitment: bytes, key: bytes, message: bytes) -> int:
    return int.from_bytes(hashlib.sha512(commitment + key + message).digest(), "little") % ORDER


def verify(key: bytes, message: bytes, signature: bytes) -> bool:
    commitment, response = signature[:32], int.from_bytes(signature[32:], "little")
    point = decode(key)
    if point is None or _has_small_order(point) or response >= ORDER:
        return False
    negated = (-point[0] % PRIME, point[1], 1, -point[3] % PRIME)
    expected = combine(response, BASE, challenge(commitment, key, message), negated)
    return encode(expected) == commitment and not _has_small_order(expected)
