"""A Django app with sessions in its cache, and users in SQLite. instances.py describes its pages and variables."""

import os
import socket
from typing import Any

import django
from django.conf import settings

CACHE_BACKENDS = {
    "": ("django.core.cache.backends.redis.RedisCache", {}),
    "django-redis": ("django_redis.cache.RedisCache", {}),
    "json": ("django_redis.cache.RedisCache", {"SERIALIZER": "django_redis.serializers.json.JSONSerializer"}),
    "msgpack": ("django_redis.cache.RedisCache", {"SERIALIZER": "django_redis.serializers.msgpack.MSGPackSerializer"}),
}
backend, options = CACHE_BACKENDS[os.environ.get("STORE", "")]
if "ZLIB" in os.environ:
    options["COMPRESSOR"] = "django_redis.compressors.zlib.ZlibCompressor"

settings.configure(
    SECRET_KEY="a secret for this test",
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions"],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.middleware.csrf.CsrfViewMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "django.sqlite3"}},
    CACHES={
        "default": {
            "BACKEND": backend,
            "OPTIONS": options,
            "LOCATION": os.environ["REDIS_URL"],
            "KEY_PREFIX": os.environ["KEY_PREFIX"].removesuffix(":"),
        }
    },
    CSRF_USE_SESSIONS="CSRF_IN_SESSION" in os.environ,
    SESSION_ENGINE=f"django.contrib.sessions.backends.{os.environ.get('SESSION_BACKEND', 'cache')}",
)
django.setup()

from django.contrib.auth import login, logout
from django.contrib.auth.models import User
from django.core.cache import cache
from django.core.management import call_command
from django.core.servers.basehttp import run
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.middleware.csrf import get_token
from django.urls import path
from django.views.decorators.csrf import csrf_exempt


def sign_in(request: HttpRequest) -> HttpResponse:
    if request.method == "GET":
        return HttpResponse(f"csrfmiddlewaretoken={get_token(request)}")
    user, _is_new = User.objects.get_or_create(pk=request.POST["user"], username=request.POST["user"])
    login(request, user)
    return HttpResponse()


def show_user(request: HttpRequest) -> HttpResponse:
    return HttpResponse(request.user.pk or "")


def sign_out(request: HttpRequest) -> HttpResponse:
    if "everywhere" in request.GET:
        recipe["redis"].execute_command("SOJOURN.REVOKE", request.user.pk)
    logout(request)
    return HttpResponse()


def large(request: HttpRequest) -> HttpResponse:
    request.session["note"] = "Leave it at the door. " * 100
    return HttpResponse()


def slow(request: HttpRequest) -> HttpResponse:
    request.session["visits"] = request.session.get("visits", 0) + 1
    with socket.create_connection(("127.0.0.1", int(request.GET["gate"]))) as gate:
        gate.recv(1)
    return HttpResponse()


def failed_form(request: HttpRequest) -> HttpResponse:
    request.session["old_input"] = request.GET.dict()
    request.session["next"] = request.get_full_path()
    return HttpResponse()


def cache_records(request: HttpRequest) -> HttpResponse:
    user = request.GET["user"]
    cache.set(f"order:{user}", {"user_id": user, "total": 1990}, 3600)
    cache.set(f"user:{user}", User(pk=int(user), username=user), 3600)
    return HttpResponse()


def show_cached_user(request: HttpRequest) -> HttpResponse:
    return HttpResponse(cache.get(f"order:{request.GET['user']}", {}).get("user_id", ""))


recipe: dict[str, Any] = {"__name__": "views"}
exec(os.environ["RECIPE"], recipe)  # noqa: S102
urlpatterns = [
    path("sign-in", sign_in),
    path("user", show_user),
    path("sign-out", sign_out),
    path("large", large),
    path("slow", slow),
    path("failed-form", failed_form),
    path("cache", cache_records),
    path("cached", show_cached_user),
    path("sign-out-others", csrf_exempt(recipe["sign_out_others"])),
]

call_command("migrate", verbosity=0)
run("127.0.0.1", int(os.environ["PORT"]), get_wsgi_application(), threading=True)
