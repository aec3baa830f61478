import os
import secrets
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer

import django
import shop
from django.conf import settings

SERIALIZERS = {"django-redis": "pickle.Pickle", "json": "json.JSON", "msgpack": "msgpack.MSGPack"}

documented = {name: value for name, value in shop.run_recipe("SESSION_RECIPE").items() if name.isupper()}
if store := os.environ.get("STORE"):
    options = {"SERIALIZER": f"django_redis.serializers.{SERIALIZERS[store]}Serializer"}
    if "ZLIB" in os.environ:
        options["COMPRESSOR"] = "django_redis.compressors.zlib.ZlibCompressor"
    documented["CACHES"]["default"].update(BACKEND="django_redis.cache.RedisCache", OPTIONS=options)
if backend := os.environ.get("SESSION_BACKEND"):
    documented["SESSION_ENGINE"] = f"django.contrib.sessions.backends.{backend}"

settings.configure(
    SECRET_KEY=os.environ["SESSION_SECRET"],
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions"],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.middleware.csrf.CsrfViewMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "django.sqlite3"}},
    CSRF_USE_SESSIONS="CSRF_IN_SESSION" in os.environ,
    LOGGING={"version": 1, "handlers": {"log": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["log"]}},
    **documented,
)
django.setup()

from celery import group
from celery_tasks import task
from django.contrib.auth import login, logout
from django.contrib.auth.models import User
from django.core.cache import cache
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.middleware.csrf import get_token
from django.urls import path
from django.views.decorators.csrf import csrf_exempt

sign_out_recipe = shop.run_recipe("SIGN_OUT_RECIPE")
# only with the engine cached_db
revoke_sessions = sign_out_recipe.get("revoke_sessions")


def create_order(query: shop.Query) -> dict[str, str]:
    if "CACHE_MODELS" in os.environ:
        cache.set(f"user:{query['id']}", User(pk=int(query["id"]), username=query["id"]))
    return {"user_id": query["id"], "version": query["version"], "padding": secrets.token_hex(int(query["size"]) // 2)}


def respond(request: HttpRequest, page: str) -> object:
    query = request.GET
    match page:
        case "sign-in" if request.method == "GET":
            return f"csrfmiddlewaretoken={get_token(request)}"
        case "sign-in":
            login(request, User.objects.get_or_create(pk=request.POST["user"], username=request.POST["user"])[0])
        case "sign-out":
            if "everywhere" in query and revoke_sessions:
                revoke_sessions(request.user.pk)
            elif "everywhere" in query:
                shop.redis.execute_command("SOJOURN.REVOKE", request.user.pk)
            logout(request)
        case "delete-rows" if revoke_sessions and "user" in query:
            revoke_sessions(query["user"])
        case "delete-rows":
            shop.run_recipe("ALL_ROWS_RECIPE")
        case "page":
            return cache.get_or_set(f"order:{query['id']}", lambda: create_order(query), shop.HOUR_SECS)["version"]
        case "invalidate":
            cache.delete(f"order:{query['id']}")
        case "lock" | "unlock" | "limited":
            return getattr(shop, page)(query)
        case "job":
            task.delay(query["id"])
        case "bulk":
            group(task.s(job) for job in query["ids"].split(",")).delay()
        case _:
            return shop.session_page(page, request.session, request.user.pk, query)
    return ""


def sign_out_others(request: HttpRequest) -> object:
    if revoke_sessions:
        return JsonResponse({"revoked": revoke_sessions(request.user.pk, keep=request.session.session_key)})
    return sign_out_recipe["sign_out_others"](request)


class Server(WSGIServer):
    """As in Gunicorn, a few threads serve all requests, and each keeps its connection to Sojourn."""

    request_queue_size = 1024
    threads = ThreadPoolExecutor(6)

    def process_request(self, request: Any, client_address: Any) -> None:
        self.threads.submit(super().process_request, request, client_address)


urlpatterns = [
    path("sign-out-others", csrf_exempt(sign_out_others)),
    path("<page>", lambda request, page: HttpResponse(respond(request, page))),
]
if not Path("django.sqlite3").exists():
    call_command("migrate", verbosity=0)
server = Server((shop.HOST, shop.PORT), WSGIRequestHandler)
server.set_app(get_wsgi_application())
server.serve_forever()
