#!/usr/bin/env python3
"""Stands in for drover-controller before a real drover-web: the same made-up fleet (world.py), over gRPC.

controller.py SOCKET     then: drover-web with `controller: {address: "unix://SOCKET"}`
"""

import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc  # type: ignore[import]
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory  # type: ignore[import]

from protos import FOLDER, stamp
from world import PROTOS, Refused, World

PEOPLE = {"alice": "ROLE_OPERATOR", "vera": "ROLE_VIEWER", "ada": "ROLE_ADMIN"}  # their sign-in codes are their names
PROTOCOL = int(re.findall(r"kProtocol = (\d+)", (FOLDER.parents[3] / "common/base/protocol.h").read_text())[0])


def _messages() -> dict:
    """Each message's class by its name."""
    root = FOLDER.parents[2]
    files = [str(path.relative_to(root)) for path in sorted(FOLDER.glob("*.proto"))]
    with tempfile.NamedTemporaryFile() as out:
        subprocess.run(
            ["protoc", "-I", root, "--include_imports", f"--descriptor_set_out={out.name}", *files], check=True
        )
        described = descriptor_pb2.FileDescriptorSet.FromString(Path(out.name).read_bytes())
    pool = descriptor_pool.DescriptorPool()
    for file in described.file:
        pool.Add(file)
    package = [pool.FindFileByName(name).message_types_by_name for name in files]
    return {name: message_factory.GetMessageClass(kind) for messages in package for name, kind in messages.items()}


class Controller(grpc.GenericRpcHandler):
    """All control services. Who calls is in the metadata, as drover-web says it: `drover-as: operator/alice`."""

    def __init__(self, world: World):
        self.world = world
        self.messages = _messages()
        self.watching = 0  # streams that are open

    def service(self, handler_call_details):
        """The handler of one call, by its descriptor."""
        call = "/".join(handler_call_details.method.rsplit(".", 1)[1].split("/"))
        if call not in PROTOS.calls:
            return None
        asked, _, streams = PROTOS.calls[call]
        make = grpc.unary_stream_rpc_method_handler if streams else grpc.unary_unary_rpc_method_handler
        answer = self._stream if streams else self._answer
        return make(
            lambda request, context: answer(call, request, context),
            request_deserializer=self.messages[asked].FromString,
            response_serializer=lambda message: message.SerializeToString(),
        )

    def _request(self, message) -> dict:
        return json_format.MessageToDict(message, preserving_proto_field_name=True)

    def _response(self, call: str, answer: dict):
        return json_format.ParseDict(answer, self.messages[PROTOS.calls[call][1]]())

    def _refuse(self, refused: Refused, context) -> None:
        if "detail" in refused.body:
            detail = json_format.ParseDict(refused.body["detail"], self.messages["ErrorDetail"]())
            context.set_trailing_metadata((("grpc-status-details-bin", detail.SerializeToString()),))
        context.abort(grpc.StatusCode[refused.body["code"]], refused.body["message"])

    def _answer(self, call: str, request, context):
        caller = dict(context.invocation_metadata()).get("drover-as", "admin/web").split("/")
        try:
            if self.world.away:
                raise Refused(503, "UNAVAILABLE", "the controller does not answer")
            if call.startswith("AccessService/"):
                return self._response(call, self._access(call, self._request(request), caller))
            return self._response(call, self.world.call(call, self._request(request)))
        except Refused as refused:
            return self._refuse(refused, context)

    def _access(self, call: str, request: dict, caller: list[str]) -> dict:
        if call.endswith("/RedeemSignIn"):
            if request.get("code") not in PEOPLE:
                raise Refused(403, "PERMISSION_DENIED", "this link was used, or it is older than five minutes")
            return {"name": request["code"], "role": PEOPLE[request["code"]]}
        if call.endswith("/AnnouncePage"):
            return {"fleet": "prod"}
        role = f"ROLE_{caller[0].upper()}"
        return {"name": caller[1], "role": role, "fleet": "prod", "now": stamp(time.time()),
                "calls": self.world.allowed(role), "protocol": PROTOCOL}  # fmt: skip

    def _stream(self, call: str, request, context):
        self.watching += 1
        try:
            for message in self.world.watch(call, self._request(request)):
                if not context.is_active():
                    return
                if message is None:
                    time.sleep(0.1)
                else:
                    yield self._response(call, message)
        except Refused as refused:
            self._refuse(refused, context)
        finally:
            self.watching -= 1


def serve(world: World, socket: str) -> tuple[grpc.Server, Controller]:
    """Listens on that unix socket."""
    server, controller = grpc.server(ThreadPoolExecutor(max_workers=50)), Controller(world)
    server.add_generic_rpc_handlers((controller,))
    server.add_insecure_port(f"unix://{socket}")
    server.start()
    return server, controller


if __name__ == "__main__":
    serve(World(), sys.argv[1])[0].wait_for_termination()
