"""A small client of etcd's JSON API, which shows answers exactly as they come."""

import base64
import http.client
import json
import socket
import urllib.parse


def b64(data):
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def unb64(text):
    return base64.b64decode(text)


def prefix(text):
    data = text.encode()
    return {"key": b64(data), "range_end": b64(data[:-1] + bytes([data[-1] + 1]))}


def revision(answer):
    return int(answer["header"]["revision"])


def encode(body):
    """A list stands for several messages in one body."""
    if isinstance(body, str):
        return body
    return "".join(map(json.dumps, body if isinstance(body, list) else [body]))


class Client:
    """One connection, for one thread."""

    def __init__(self, url, timeout=60, headers=None):
        self.url = url
        self.timeout = timeout
        self.headers = headers or {}
        self.connection = self.connect()

    def connect(self):
        place = urllib.parse.urlsplit(self.url)
        return http.client.HTTPConnection(place.hostname, place.port, timeout=self.timeout)

    def close(self):
        self.connection.close()

    def text(self, method, path, body=""):
        try:
            self.connection.request(method, path, encode(body), self.headers)
            response = self.connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise

    def send(self, path, body):
        status, text = self.text("POST", "/v3/" + path, body)
        return status, json.loads(text)

    def call(self, path, **body):
        status, answer = self.send(path, body)
        assert status == 200, f"{path} {body}: {status} {answer}"
        return answer

    def begin(self, path, body):
        return Stream(self.connect(), "/v3/" + path, body, self.headers)

    def watch(self, **request):
        stream = self.begin("watch", {"create_request": request})
        stream.created = stream.next()
        assert stream.created.get("created"), stream.created
        return stream


class Stream:
    """A request on a connection of its own, whose answer is read later, line by line."""

    def __init__(self, connection, path, body, headers):
        connection.request("POST", path, encode(body), headers)
        self.connection = connection
        self.socket = connection.sock
        self.response = None

    def next(self):
        """None at the end."""
        self.response = self.response or self.connection.getresponse()
        line = self.response.readline()
        message = json.loads(line) if line else None
        return message and message.get("result", message)

    def close(self):
        try:
            self.socket.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass
        self.connection.close()
