"""The apps that must keep every promise: each framework with its defaults, and some common variants."""

from dataclasses import dataclass, field

from revocation.instances import Framework


@dataclass
class Setup:
    # the name of its app in Sojourn
    name: str
    framework: Framework
    variables: dict[str, str] = field(default_factory=dict)


SETUPS = [
    *(Setup(framework.value, framework) for framework in Framework),
    # these keep the ID of a stored session at sign-in, and save that session at sign-out
    Setup("express-own-user", Framework.EXPRESS, {"OWN_SIGN_IN": "1"}),
    Setup("koa-own-user", Framework.KOA, {"OWN_SIGN_IN": "1"}),
    Setup("flask-own-user", Framework.FLASK, {"OWN_SIGN_IN": "1"}),
    Setup("php-strict-mode", Framework.PHP, {"KEEP_ID": "1", "STRICT_MODE": "1"}),
    # these compress sessions: django-redis all of them, and Rails those over 1 KiB
    Setup("django-zlib", Framework.DJANGO, {"STORE": "django-redis", "ZLIB": "1"}),
    Setup("rails-cache-store", Framework.RAILS, {"STORE": "cache-store"}),
]
