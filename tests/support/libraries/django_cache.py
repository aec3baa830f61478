"""A Django site that keeps its sessions and its cached pages in one database. Its arguments are the URL and a port."""

import sys
from socketserver import ThreadingMixIn
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer, make_server

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.urls import path
from django.views.decorators.cache import cache_page

PAGE_BYTES = 20_000

settings.configure(
    SECRET_KEY="a secret for this test",
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF=__name__,
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": sys.argv[1]}},
)


def sign_in(request: HttpRequest, user: int) -> HttpResponse:
    request.session["_auth_user_id"] = str(user)
    return HttpResponse()


def show_user(request: HttpRequest) -> HttpResponse:
    """Does not save the session, which therefore stays one of the oldest keys."""
    return HttpResponse(request.session.get("_auth_user_id", "nobody"))


def show_page(_request: HttpRequest, number: int) -> HttpResponse:
    return HttpResponse(str(number).ljust(PAGE_BYTES))


class Server(ThreadingMixIn, WSGIServer):
    pass


class QuietHandler(WSGIRequestHandler):
    def log_request(self, *_arguments: object) -> None:
        pass


urlpatterns = [
    path("sign-in/<int:user>", sign_in),
    path("user", show_user),
    path("page/<int:number>", cache_page(3600)(show_page)),
]
make_server("127.0.0.1", int(sys.argv[2]), get_wsgi_application(), Server, QuietHandler).serve_forever()
