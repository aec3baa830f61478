"""As much of WebSockets (RFC 6455) as one short text needs."""

import base64
import hashlib
import http.client
import os
import socket
from itertools import cycle
from urllib.parse import urlsplit

from browser import TIMEOUT_SECONDS
from checks import expect_equal

ACCEPT_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
WHOLE_TEXT = 0x81
MASKED = 0x80


def exchange(browser, url, text):
    """Opens a WebSocket with the browser's cookies, and sends the text. Returns the status and the reply, if any."""
    parts = urlsplit(url)
    key = base64.b64encode(os.urandom(16)).decode()
    headers = {
        "Host": parts.netloc,
        "Origin": f"{parts.scheme}://{parts.netloc}",
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": key,
        **browser.cookie_header(url),
    }
    lines = [f"GET {parts.path} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items())]
    with socket.create_connection(("127.0.0.1", parts.port), TIMEOUT_SECONDS) as peer, peer.makefile("rb") as answer:
        peer.sendall("\r\n".join(lines).encode() + b"\r\n\r\n")
        status = int(answer.readline().split()[1])
        if status != 101:
            return status, None
        expect_equal(http.client.parse_headers(answer)["Sec-WebSocket-Accept"], accept_value(key))
        peer.sendall(frame(text, mask=os.urandom(4)))
        return status, read_frame(answer)


def accept_value(key):
    return base64.b64encode(hashlib.sha1((key + ACCEPT_SUFFIX).encode()).digest()).decode()


def frame(text, mask=b""):
    """A frame with up to 125 bytes. Clients must give a mask, and servers must not."""
    payload = text.encode()
    return bytes([WHOLE_TEXT, len(payload) | (MASKED if mask else 0)]) + mask + _masked(payload, mask)


def read_frame(stream):
    _, length = stream.read(2)
    mask = stream.read(4) if length & MASKED else b""
    return _masked(stream.read(length & ~MASKED), mask).decode()


def _masked(payload, mask):
    return bytes(byte ^ key for byte, key in zip(payload, cycle(mask or b"\0")))
