"""Prints the rows of Python's libraries and of command-line tools. `generate` runs it twice:
with `current` for today's libraries, and with `old` for forms that only older versions write."""
import base64, hashlib, hmac, json, os, subprocess, sys
from importlib.metadata import version

import argon2.low_level
from django.conf import settings
from django.contrib.auth import hashers
from passlib import hash as passlib
from werkzeug.security import generate_password_hash

PASSWORD = "Grüße aus Köln 7"
BYTES = PASSWORD.encode()
SALT = os.urandom(16)
LIBRARIES = os.path.abspath("root/usr/lib/x86_64-linux-gnu")


def row(source, exported, is_fast):
    if isinstance(exported, str):
        exported = {"text": {"hash": exported}}
    print(json.dumps({"source": source, "password": PASSWORD, "hash": exported, "is_fast": is_fast}, ensure_ascii=False))


def run(*command):
    environment = {**os.environ, "LD_LIBRARY_PATH": LIBRARIES}
    return subprocess.check_output(command, env=environment, text=True).strip()


def b64(data):
    return base64.b64encode(data).decode()


def django(name, is_fast, **cost):
    hasher = getattr(hashers, name + "PasswordHasher")()
    vars(hasher).update(cost)
    note = f", {cost['iterations']} rounds" if "iterations" in cost else ""
    encoded = hasher.encode(PASSWORD, hasher.salt())
    if name == "UnsaltedMD5":
        encoded = "md5$$" + encoded
        assert hasher.verify(PASSWORD, encoded)
    row(f"Django {version('Django')} {hasher.algorithm}{note}", encoded, is_fast)


def werkzeug(method, is_fast):
    row(f"Werkzeug {version('Werkzeug')} {method}", generate_password_hash(PASSWORD, method), is_fast)


def old():
    for name in ["SHA1", "UnsaltedSHA1", "UnsaltedMD5"]:
        django(name, True)
    for method in ["md5", "sha1", "sha256", "sha512", "plain"]:
        werkzeug(method, True)


def python_libraries():
    django("PBKDF2", False, iterations=10000)
    django("PBKDF2", True, iterations=1000)
    django("PBKDF2SHA1", False, iterations=10000)
    django("Argon2", False, memory_cost=512)
    django("BCrypt", False, rounds=4)
    django("BCryptSHA256", False, rounds=4)
    django("Scrypt", False, work_factor=512)
    django("MD5", True)
    for method in ["scrypt:1024:8:1", "pbkdf2:sha256:10000", "pbkdf2:sha512:10000"]:
        werkzeug(method, False)
    werkzeug("pbkdf2:sha1:1000", True)
    for name, options, is_fast in [
        ("pbkdf2_sha1", {"rounds": 10000}, False),
        ("bcrypt_sha256", {"rounds": 4, "version": 1}, False),
        ("bcrypt_sha256", {"rounds": 4, "version": 2}, False),
        ("sha256_crypt", {"rounds": 10000}, False),
        ("sha512_crypt", {"rounds": 50000}, False),
        ("ldap_bcrypt", {"rounds": 4, "ident": "2y"}, False),
        ("phpass", {"rounds": 13}, True),
    ]:
        note = ", ".join(f"{key} {value}" for key, value in options.items())
        row(f"passlib {version('passlib')} {name}, {note}", getattr(passlib, name).using(**options).hash(PASSWORD), is_fast)


def slappasswd(name, is_fast, *options, note=""):
    modules = "module-path=" + os.path.abspath("root/usr/lib/ldap")
    hashed = run("root/usr/sbin/slappasswd", "-s", PASSWORD, "-h", f"{{{name}}}", "-o", modules, *options)
    row(f"OpenLDAP 2.5 slappasswd {{{name}}}{note}", hashed, is_fast)


def tools():
    for option in ["-1", "-apr1", "-5", "-6"]:
        row(f"openssl passwd {option}", run("openssl", "passwd", option, PASSWORD), True)
    for name in ["MD5", "SMD5", "SHA", "SSHA"]:
        slappasswd(name, True)
    for name in ["SHA256", "SSHA256", "SHA384", "SSHA384", "SHA512", "SSHA512"]:
        slappasswd(name, True, "-o", "module-load=pw-sha2")
    for name in ["PBKDF2", "PBKDF2-SHA256", "PBKDF2-SHA512"]:
        slappasswd(name, False, "-o", "module-load=pw-pbkdf2")
    slappasswd("ARGON2", False, "-o", "module-load=argon2")
    for prefix in ["$1$", "$5$", "$6$"]:
        slappasswd("CRYPT", True, "-c", prefix + "%.8s", note=prefix)


def firebase():
    options = {"memCost": 10, "rounds": 8, "saltSeparator": "Bw==", "signerKey": b64(os.urandom(64))}
    script = """const [options, password, salt] = process.argv.slice(1);
        new (require('firebase-scrypt').FirebaseScrypt)(JSON.parse(options)).hash(password, salt).then(console.log)"""
    hashed = run("node", "-e", script, json.dumps(options), PASSWORD, b64(SALT))
    parameters = ("hash_config {{ algorithm: SCRYPT, base64_signer_key: {signerKey}, base64_salt_separator: {saltSeparator}, "
                  "rounds: {rounds}, mem_cost: {memCost}, }}").format(**options)
    row("npm firebase-scrypt 2.2", {"firebase": {"hash": hashed, "salt": b64(SALT), "parameters": parameters}}, False)


def keycloak_forms():
    """Keycloak cannot be installed from a registry; published.jsonl has rows that it wrote."""
    def credential(algorithm, rounds, value, parameters):
        secret = {"value": b64(value), "salt": b64(SALT), "additionalParameters": {}}
        data = {"hashIterations": rounds, "algorithm": algorithm, "additionalParameters": parameters}
        return {"keycloak": {"secret_data": json.dumps(secret), "credential_data": json.dumps(data)}}

    for algorithm, digest in [("pbkdf2", "sha1"), ("pbkdf2-sha512", "sha512")]:
        value = hashlib.pbkdf2_hmac(digest, BYTES, SALT, 10000, 64)
        row(f"hashlib in the form of Keycloak {algorithm}", credential(algorithm, 10000, value, {}), False)
    value = argon2.low_level.hash_secret_raw(BYTES, SALT, 3, 512, 2, 32, argon2.low_level.Type.I, 16)
    parameters = {"hashLength": ["32"], "memory": ["512"], "type": ["i"], "version": ["1.0"], "parallelism": ["2"]}
    row("argon2-cffi in the form of Keycloak argon2i 1.0", credential("argon2", 3, value, parameters), False)


def auth0_forms():
    """Auth0 is a service; these rows follow its schema for imports."""
    def custom(algorithm, is_fast, hashed, **more):
        row(f"Python in the form of Auth0 {algorithm}", {"auth0": json.dumps({"algorithm": algorithm, "hash": hashed, **more})}, is_fast)

    salt = {"value": b64(SALT), "encoding": "base64"}
    custom("md5", True, {"value": hashlib.md5(BYTES).hexdigest(), "encoding": "hex"})
    custom("sha256", True, {"value": hashlib.sha256(b"pinch" + BYTES).hexdigest(), "encoding": "hex"}, salt={"value": "pinch"})
    for_urls = base64.urlsafe_b64encode(hashlib.sha512(BYTES + SALT).digest()).decode()
    custom("sha512", True, {"value": for_urls, "encoding": "base64"}, salt={**salt, "position": "suffix"})
    key = {"value": SALT.hex(), "encoding": "hex"}
    custom("hmac", True, {"value": b64(hmac.digest(SALT, BYTES, "sha224")), "encoding": "base64", "digest": "sha224", "key": key})
    derived = hashlib.scrypt(BYTES, salt=SALT, n=512, r=8, p=1, dklen=96)
    custom("scrypt", False, {"value": derived.hex(), "encoding": "hex"}, salt=salt, keylen=96, cost=512)
    derived = hashlib.pbkdf2_hmac("sha384", BYTES, SALT, 1000, 64)
    custom("pbkdf2", True, {"value": f"$pbkdf2-sha384$i=1000,l=64${b64(SALT).rstrip('=')}${b64(derived).rstrip('=')}"})
    custom("ldap", True, {"value": passlib.ldap_salted_sha1.hash(PASSWORD), "encoding": "utf8"})


settings.configure()
if sys.argv[1] == "old":
    old()
else:
    python_libraries()
    tools()
    firebase()
    keycloak_forms()
    auth0_forms()
