"""Prints what gRPC's health service says: health.py HOST:PORT Check|Watch [SERVICE]"""

import sys

import grpc
from grpc_client import GrpcClient

place, method, *service = sys.argv[1:]
request = b"".join(b"\x0a" + bytes([len(name)]) + name.encode() for name in service)
call = GrpcClient("grpc://" + place).connection.unary_stream("/grpc.health.v1.Health/" + method)
try:
    answer = next(call(request, 30))
    print({b"\x08\x01": "SERVING", b"\x08\x02": "NOT_SERVING", b"\x08\x03": "UNKNOWN"}[answer])
except grpc.RpcError as error:
    print(error.code().name)
