"""Servers in front of the agent, which fail as a function URL can."""

import contextlib
import json
import os
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from support import agent, background
from tenure import Problem, ask


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def read(self) -> str:
        return self.rfile.read(int(self.headers["content-length"])).decode()

    def reply(self, status: int, body: object, headers: dict | None = None) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        for name, value in {"content-length": len(data), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    def drop(self) -> None:
        self.close_connection = True


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def finish_request(self, *args: object) -> None:
        with contextlib.suppress(OSError):  # the client has left, or has refused the certificate
            super().finish_request(*args)


def serve(handler: type) -> int:
    server = Server(("127.0.0.1", 0), handler)
    background(server.serve_forever)
    return server.server_port


def answer(status: int, body: object, headers: dict | None = None) -> Callable:
    return lambda handler: handler.reply(status, body, headers)


throttled = answer(429, {"Message": "Rate Exceeded."})


def held(age_ms: int, beat: int = 1, lease_ms: int = 60_000, **more: int) -> Callable:
    office = {"term": 7, "holder": "other", "version": f"7.{beat}.0123abcd", "ageMs": age_ms}
    return answer(409, {"code": "Held", "office": {**office, "leaseMs": lease_ms, "takeoverMs": lease_ms + 10}, **more})


def front(see: Callable = lambda _: None, **faults: list) -> str:
    """Returns the URL of a new server, which also answers this process's Invoke and shortens long polls.

    see: is called with each request that passes.
    faults: for each route, what happens to its next requests. None lets one pass.
    """

    class Front(Handler):
        def do_POST(self) -> None:
            is_invoke = self.path.endswith("/invocations")
            headers = {name.lower(): value for name, value in self.headers.items()}
            sent = self.sent = self.read()
            event = json.loads(sent) if is_invoke else {"rawPath": self.path, "headers": headers, "body": sent}
            planned = faults.get(event["rawPath"].split("/")[-1])
            fault = planned.pop(0) if planned else None
            if fault:
                fault(self)
                return
            see(event)
            status, body = forward(event)
            if is_invoke:
                self.reply(200, {"statusCode": status, "body": json.dumps(body)})
            else:
                self.reply(status, body)

    url = os.environ["AWS_ENDPOINT_URL_LAMBDA"] = f"http://127.0.0.1:{serve(Front)}"
    return url


def forward(event: dict) -> tuple:
    wish = json.loads(event["body"])
    if wish.get("waitMs"):
        wish["waitMs"] = 500
    try:
        return 200, ask(agent() + event["rawPath"], wish)
    except Problem as problem:
        return problem.status, problem.body
