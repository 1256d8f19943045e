"""A minimal OIDC issuer on a cluster's loopback block. It signs one token with openssl."""

import base64
import contextlib
import http.server
import json
import socketserver
import threading
import time

PORT = 8080
AUDIENCE, SUBJECT = "apm2", "repo:acme/shop"


def encode(data):
    data = data if isinstance(data, bytes) else json.dumps(data).encode()
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def sign(work, url, more_claims):
    """Returns a new public key, and a token of that key which lasts for two days."""
    work.run(["openssl", "genrsa", "-out", "issuer.pem", "2048"])
    said = work.run(["openssl", "rsa", "-in", "issuer.pem", "-noout", "-modulus"]).stdout
    public = {"kty": "RSA", "kid": "1", "n": encode(bytes.fromhex(said.split("=")[1])), "e": "AQAB"}
    claims = {"iss": url, "aud": AUDIENCE, "sub": SUBJECT, "exp": int(time.time()) + 48 * 3600}
    text = encode({"alg": "RS256", "kid": "1"}) + "." + encode(claims | more_claims)
    work.run(["openssl", "dgst", "-sha256", "-sign", "issuer.pem", "-out", "signature"], input=text)
    return public, text + "." + encode((work.dir / "signature").read_bytes())


@contextlib.contextmanager
def running(cluster, host_number=9, **more_claims):
    """Yields its URL and the token. One document serves as both discovery and list of keys."""
    host = f"{cluster.net}.{host_number}"
    url = f"http://{host}:{PORT}"
    public, token = sign(cluster.work, url, more_claims)
    document = json.dumps({"issuer": url, "jwks_uri": f"{url}/keys", "keys": [public]})

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response_only(200)
            self.end_headers()
            self.wfile.write(document.encode())

    with socketserver.TCPServer((host, PORT), Handler, bind_and_activate=False) as server:
        server.allow_reuse_address = True
        server.server_bind()
        server.server_activate()
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield url, token
        finally:
            server.shutdown()
