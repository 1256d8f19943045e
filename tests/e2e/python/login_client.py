"""Callers for OIDC tokens, and logins made by hand as the OpenAPI file describes them."""

import hashlib

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519
from gateway_client import GATEWAYS, Client, Refused, command


def is_known(url, token):
    try:
        return Client(url, token).get("caller")
    except Refused:
        return False


def await_token(case, token, urls=GATEWAYS[:2]):
    case.until(lambda: all(is_known(url, token) for url in urls), "the token's caller")


def add_issuer(case, issuer, name, *options):
    """The caller takes tokens whose claim `team` is its name. Returns one."""
    trust = ["--issuer", issuer.url, "--audience", "apm2", "--claim", f"team={name}"]
    command("gateway", "add", name, *trust, *options)
    token = issuer.token(team=name)
    await_token(case, token)
    return token


def consent_to(terms):
    """The members of POST /v1/login for a new key."""
    key = ed25519.Ed25519PrivateKey.generate()
    parts = [
        terms["namespace"].encode(),
        terms.get("member", "").encode(),
        bytes.fromhex(terms["voucher"]),
        terms["identity"].encode(),
    ]
    statement = b"apm2/login-consent/1\0" + bytes.fromhex(terms["chain_id"])
    statement += b"".join(hashlib.blake2b(part, digest_size=32).digest() for part in parts)
    raw = key.public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)
    return {"public_key": raw.hex(), "consent": key.sign(statement).hex()}
