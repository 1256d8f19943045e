"""Two hosts apply one configuration, for test_opentofu.sh. It needs no provider."""

import json
import os
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from support import PATIENCE_S, Case, command

RESOURCE = "tofu/shop/default"
CONFIGURATION = """
terraform {
  backend "http" { address = "%s" }
}
resource "terraform_data" "server" {
  provisioner "local-exec" {
    command = "echo made >>../made; until [ -e ../go ]; do sleep 0.1; done"
  }
}
"""


class Backend(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.server.state else 404)
        self.end_headers()
        self.wfile.write(self.server.state)

    def do_POST(self):
        self.server.state = self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.end_headers()


class OpenTofu(Case):
    def setUp(self):
        super().setUp()
        self.dir, self.name = Path(self.name).resolve(), RESOURCE
        self.backend = self.enterContext(
            ThreadingHTTPServer((os.environ["STATE_HOST"], 0), Backend)
        )
        self.backend.state = b""
        threading.Thread(target=self.backend.serve_forever).start()
        self.addCleanup(self.backend.shutdown)
        self.runs = []
        self.addCleanup(self.finish)

    def start(self, host, script):
        folder = self.dir / host
        folder.mkdir(parents=True)
        address = "http://{}:{}/".format(*self.backend.server_address)
        (folder / "main.tf").write_text(CONFIGURATION % address)
        env = os.environ | {"HOME": str(folder), "TF_CLI_ARGS_apply": "-auto-approve"}
        env |= {"no_proxy": "*", "NO_PROXY": "*"}
        self.runs.append(subprocess.Popen(["bash", "-ec", script], cwd=folder, env=env))

    def start_both(self):
        recipe = Path("recipe").read_text()
        self.start("first", recipe)
        self.until(lambda: self.n_made() == 1, "the first run")
        self.start("second", recipe)
        self.until_waiters(1)

    def n_made(self):
        made = self.dir / "made"
        return made.read_text().count("\n") if made.exists() else 0

    def finish(self):
        (self.dir / "go").touch()
        return [run.wait(PATIENCE_S) for run in self.runs]

    def stored(self):
        (resource,) = json.loads(self.backend.state)["resources"]
        return resource["instances"][0].get("status", "made")

    def test_without_the_lease_both_make_the_server(self):
        for host in "first", "second":
            self.start(host, "tofu init; tofu apply")
        self.until(lambda: self.n_made() == 2, "both runs")

    def test_the_second_run_waits_and_finds_the_server(self):
        self.start_both()
        self.assertEqual(self.finish(), [0, 0])
        self.assertEqual((self.n_made(), self.stored()), (1, "made"))

    def test_a_recalled_run_stores_its_state_before_the_next_begins(self):
        self.start_both()
        command("lease", "release", RESOURCE, "--holder", self.other.holder(RESOURCE))
        self.assertEqual(self.runs[0].wait(PATIENCE_S), 75)
        self.assertEqual(self.stored(), "tainted")
        self.assertEqual(self.finish(), [75, 0])
        self.assertEqual((self.n_made(), self.stored()), (2, "made"))
