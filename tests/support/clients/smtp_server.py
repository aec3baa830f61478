"""A mail server that demands TLS and a login: smtp_server.py CERTIFICATE KEY USER PASSWORD

Writes its port, and then each mail as a line of JSON.
"""

import asyncio
import json
import ssl
import sys
from email import message_from_bytes
from email.policy import default

from aiosmtpd.smtp import SMTP, AuthResult

certificate, key, user, password = sys.argv[1:]


class Mailbox:
    async def handle_DATA(self, server, session, envelope):
        mail = message_from_bytes(envelope.content, policy=default)
        text = mail.get_body(("plain",)).get_content().replace("\r\n", "\n")
        print(json.dumps({"to": mail["to"], "subject": mail["subject"], "text": text}), flush=True)
        return "250 OK"


def authenticate(server, session, envelope, mechanism, login):
    return AuthResult(success=(login.login.decode(), login.password.decode()) == (user, password))


async def main():
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(certificate, key)
    loop = asyncio.get_running_loop()
    options = {"tls_context": tls, "require_starttls": True, "auth_required": True, "authenticator": authenticate}
    server = await loop.create_server(lambda: SMTP(Mailbox(), loop=loop, **options), "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())
