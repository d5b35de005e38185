#!/usr/bin/env python3
"""Uses a cluster through the socket of its agent, with the standard library.

It follows the members, prints the broadcasts on the channel "news", and answers
the query "reverse". docs/api.md has all requests.

    swim keys generate | install -m 600 /dev/stdin keys
    swim agent -socket swim.sock -key-file keys &
    python3 examples/python/member.py swim.sock &
    swim broadcast -socket swim.sock news hello
    swim query -socket swim.sock reverse hello
"""

from __future__ import annotations

import base64
import http.client
import json
import socket
import sys
import threading
from typing import Any, Callable, Dict, Iterator

Object = Dict[str, Any]  # of JSON


class Refused(Exception):
    """The agent has refused a request, and says why."""


class Agent:
    """HTTP over a Unix socket, with one connection for each request."""

    def __init__(self, path: str) -> None:
        self.path = path

    def connect(self) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection("agent")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(self.path)
        return connection

    def request(self, route: str, body: Object | None = None) -> Iterator[Object]:
        """Sends a request now, and returns the lines of the response as they come."""
        connection = self.connect()
        method, content = ("GET", None) if body is None else ("POST", json.dumps(body))
        connection.request(method, route, content, {"Connection": "close"})
        response = connection.getresponse()
        if response.status != 200:
            raise Refused(response.read().decode())
        return map(json.loads, response)


def payload(message: Object) -> bytes:
    if "payloadBase64" in message:
        return base64.b64decode(message["payloadBase64"])
    return str(message["payload"]).encode()


def say(line: str) -> None:
    sys.stdout.write(line + "\n")  # in one piece, since there are threads
    sys.stdout.flush()


def main(agent: Agent) -> None:
    def on_event(event: Object) -> None:
        member = event["member"]
        say(f"{member['name']} {event['kind']} {member['tags']}")

    def on_broadcast(broadcast: Object) -> None:
        if "missed" in broadcast:
            say(f"missed {broadcast['missed']} broadcasts: {broadcast['reason']}")
        else:
            say(f"{broadcast['from']} says {payload(broadcast)!r}")

    def on_question(question: Object) -> None:
        answer = base64.b64encode(payload(question)[::-1]).decode()
        try:
            agent.request("/v1/answer", {"id": question["id"], "payloadBase64": answer})
        except Refused as error:  # the question has timed out
            say(f"not answered: {error}")

    ended = threading.Event()

    def follow(lines: Iterator[Object], handle: Callable[[Object], None]) -> None:
        try:
            for line in lines:
                handle(line)
        finally:
            ended.set()

    # Members come last: when one is printed, the other two streams are open.
    for route, handle in [
        ("/v1/broadcasts?channel=news", on_broadcast),
        ("/v1/questions?name=reverse", on_question),
        ("/v1/events", on_event),
    ]:
        threading.Thread(target=follow, args=(agent.request(route), handle), daemon=True).start()
    ended.wait()
    sys.exit("the connection to the agent has ended")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: member.py SOCKET")
    try:
        main(Agent(sys.argv[1]))
    except (OSError, Refused) as error:
        sys.exit(f"{sys.argv[1]}: {error}")
    except KeyboardInterrupt:
        pass
