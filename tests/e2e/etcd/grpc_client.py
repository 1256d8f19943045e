"""client.py's interface over gRPC. Answers look like those of the JSON API.

The messages are made from the gateway's definitions. The tests also send them to etcd itself, which
shows that their field numbers are right.
"""

import pathlib
import queue
import subprocess
from typing import Any

import grpc
from client import Client
from google.protobuf import descriptor_pb2, json_format, message_factory

Json = dict[str, Any]
HTTP_STATUS = {3: 400, 4: 503, 5: 404, 7: 403, 8: 429, 9: 412, 11: 400, 12: 501, 14: 503, 16: 401}
KV, LEASE, ELECTION = "/etcdserverpb.KV/", "/etcdserverpb.Lease/Lease", "/v3electionpb.Election/"
AUTH = "/etcdserverpb.Auth/"
METHODS = {
    "kv/range": (KV + "Range", "RangeRequest", "RangeResponse"),
    "kv/put": (KV + "Put", "PutRequest", "PutResponse"),
    "kv/deleterange": (KV + "DeleteRange", "DeleteRequest", "DeleteResponse"),
    "kv/txn": (KV + "Txn", "TxnRequest", "TxnResponse"),
    "kv/compaction": (KV + "Compact", "CompactionRequest", "HeaderResponse"),
    "watch": ("/etcdserverpb.Watch/Watch", "WatchRequest", "WatchResponse"),
    "lease/grant": (LEASE + "Grant", "GrantRequest", "LeaseResponse"),
    "lease/keepalive": (LEASE + "KeepAlive", "LeaseId", "LeaseResponse"),
    "lease/revoke": (LEASE + "Revoke", "LeaseId", "HeaderResponse"),
    "lease/timetolive": (LEASE + "TimeToLive", "TimeToLiveRequest", "TimeToLiveResponse"),
    "lease/leases": (LEASE + "Leases", "Empty", "LeasesResponse"),
    "auth/authenticate": (AUTH + "Authenticate", "AuthenticateRequest", "AuthenticateResponse"),
    "lock/lock": ("/v3lockpb.Lock/Lock", "LockRequest", "LockResponse"),
    "lock/unlock": ("/v3lockpb.Lock/Unlock", "UnlockRequest", "HeaderResponse"),
    "election/campaign": (ELECTION + "Campaign", "CampaignRequest", "CampaignResponse"),
    "election/proclaim": (ELECTION + "Proclaim", "ProclaimRequest", "HeaderResponse"),
    "election/resign": (ELECTION + "Resign", "ResignRequest", "HeaderResponse"),
    "election/leader": (ELECTION + "Leader", "LeaderRequest", "LeaderResponse"),
    "election/observe": (ELECTION + "Observe", "LeaderRequest", "LeaderResponse"),
}


def load_messages() -> Any:
    folder = pathlib.Path(__file__).resolve().parents[3] / "services/gateway/etcd/message"
    compiled = subprocess.check_output(["protoc-c", "-o/dev/stdout", "etcd.proto"], cwd=folder)
    return message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(compiled).file)


MESSAGES = load_messages()


def pack(path: str, body: Json | bytes) -> bytes:
    if isinstance(body, bytes):
        return body
    message = json_format.ParseDict(body, MESSAGES["etcd." + METHODS[path][1]]())
    return bytes(message.SerializeToString())


def unpack(path: str, data: bytes) -> Json:
    message = MESSAGES["etcd." + METHODS[path][2]].FromString(data)
    return dict(json_format.MessageToDict(message, preserving_proto_field_name=True))


def as_answer(error: Any) -> Json:
    return {"error": error.details(), "message": error.details(), "code": error.code().value[0]}


class GrpcStream:
    def __init__(self, client: GrpcClient, path: str, bodies: list[Json]) -> None:
        self.client, self.path = client, path
        self.requests: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        for body in bodies:
            self.send(body)
        if path not in ("watch", "lease/keepalive"):
            self.requests.put(None)
        method = client.connection.stream_stream(METHODS[path][0])
        self.call = method(iter(self.requests.get, None), 10 * client.timeout, client.metadata())
        self.has_failed = False

    def send(self, body: Json) -> None:
        self.requests.put(pack(self.path, body))

    def next(self) -> Json | None:
        try:
            return None if self.has_failed else unpack(self.path, next(self.call))
        except StopIteration:
            return None
        except grpc.RpcError as error:
            self.has_failed = True
            return as_answer(error)

    def close(self) -> None:
        self.call.cancel()
        self.requests.put(None)


class GrpcClient(Client):
    def connect(self) -> Any:
        options = {
            "grpc.max_receive_message_length": -1,
            "grpc.http2.bdp_probe": 0,  # or it would read megabytes of a paused stream
            "grpc.enable_http_proxy": 0,
            "grpc.max_reconnect_backoff_ms": 500,
            "grpc.use_local_subchannel_pool": 1,
        }
        return grpc.insecure_channel(self.url.split("//")[1], list(options.items()))

    def metadata(self) -> list[tuple[str, str]]:
        return [(name.lower(), value) for name, value in self.headers.items()]

    def send(self, path: str, body: Json | bytes) -> tuple[int, Json]:
        method = self.connection.unary_unary(METHODS[path][0])
        try:
            answer = unpack(path, method(pack(path, body), self.timeout, self.metadata()))
        except grpc.RpcError as error:
            answer = as_answer(error)
            return HTTP_STATUS.get(answer["code"], 500), answer
        return 200, {"result": answer} if path == "lease/keepalive" else answer

    def begin(self, path: str, body: Json | list[Json]) -> GrpcStream:
        return GrpcStream(self, path, body if isinstance(body, list) else [body])


def client_for(url: str, timeout: int = 60) -> Client:
    """grpc://HOST:PORT, or the URL of the JSON API."""
    return (GrpcClient if url.startswith("grpc:") else Client)(url, timeout)
