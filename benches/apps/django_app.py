"""Django with sessions and a cache. visitors.rs describes the requests and their answers."""

import os

from django.conf import settings
from django.core.cache import cache
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.urls import path

# brings a session to about 300 bytes
FILLER = "x" * 240
FRAGMENT = "x" * 2000

settings.configure(
    SECRET_KEY="a secret for this bench",
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF=__name__,
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.environ["REDIS_URL"]}},
    DEBUG_PROPAGATE_EXCEPTIONS=True,
)


def start(request: HttpRequest, name: str) -> HttpResponse:
    request.session.update({"name": name, "visits": 0, "filler": FILLER})
    cache.set(f"fragment:{name}", (0, FRAGMENT), timeout=86_400)
    return HttpResponse()


def read(request: HttpRequest, number: int) -> HttpResponse:
    """Reads the session and a cached fragment of a page."""
    name = request.session["name"]
    if cache.get(f"fragment:{name}") != (request.session["visits"], FRAGMENT):
        return HttpResponse("the cache has a wrong fragment", status=500)
    return HttpResponse(f"{name} {number}")


def save(request: HttpRequest, number: int) -> HttpResponse:
    """Reads both, and then changes both."""
    session = request.session
    response = read(request, session["visits"] + 1)
    session["visits"] = number
    cache.set(f"fragment:{session['name']}", (number, FRAGMENT))
    return response


urlpatterns = [path("start/<name>", start), path("read/<int:number>", read), path("save/<int:number>", save)]
application = get_wsgi_application()
