"""Authlib as a machine and as a command line. Arguments: ISSUER SECRET SERVICE.

tests/slow/process/proxies/machines.rs has the dialogue.
"""

import json
import sys
import time
from typing import Any

import requests
from authlib.integrations.requests_client import OAuth2Session, OAuthError

ISSUER, SECRET, SERVICE = sys.argv[1:]
METADATA = requests.get(f"{ISSUER}/.well-known/openid-configuration", timeout=30).json()
DEVICE_GRANT = "urn:ietf:params:oauth:grant-type:device_code"


def call() -> str:
    # the rules name the machine on one host, so it needs no resource
    with OAuth2Session("billing", SECRET, scope="invoices") as session:
        token = session.fetch_token(METADATA["token_endpoint"], grant_type="client_credentials")
        return f"{token['access_token']} {json.dumps(session.get(SERVICE).text)}"


def begin() -> dict[str, Any]:
    form = {"client_id": "deploy", "scope": "openid email"}
    return requests.post(METADATA["device_authorization_endpoint"], data=form, timeout=30).json()


def finish(codes: dict[str, Any]) -> str:
    with OAuth2Session("deploy", token_endpoint_auth_method="none") as session:
        while True:
            try:
                url = METADATA["token_endpoint"]
                token = session.fetch_token(url, grant_type=DEVICE_GRANT, device_code=codes["device_code"])
            except OAuthError as error:
                if error.error != "authorization_pending":
                    raise
                time.sleep(codes["interval"])
            else:
                return f"{token['id_token']} {session.get(METADATA['userinfo_endpoint']).json()['email']}"


def main() -> None:
    codes: dict[str, Any] = {}
    for line in sys.stdin:
        match line.strip():
            case "call":
                print(call(), flush=True)
            case "begin":
                codes = begin()
                print(codes["user_code"], flush=True)
            case "finish":
                print(finish(codes), flush=True)


main()
