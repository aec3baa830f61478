"""PyJWT, which comes with the MCP client, verifies tokens with the published keys. Argument: ISSUER.

For each line "TOKEN AUDIENCE", it prints the subject or the name of the error.
"""

import sys

import jwt

ISSUER = sys.argv[1]
KEYS = jwt.PyJWKClient(f"{ISSUER}/oauth/jwks")


def read_subject(token: str, audience: str) -> str:
    try:
        key = KEYS.get_signing_key_from_jwt(token)
        return jwt.decode(token, key, algorithms=["RS256"], audience=audience, issuer=ISSUER)["sub"]
    except jwt.PyJWTError as error:
        return type(error).__name__


for line in sys.stdin:
    print(read_subject(*line.split()), flush=True)
