"""Services that know nothing of their path: `services.py FRAMEWORK PORT [OPTION]`.

The option is the setting that docs/reference/built-in-proxy.md names for links, or `broken` for Django.
"""

import sys

framework, port, *options = sys.argv[1:]
urlpatterns = []


def run_flask():
    import flask
    from werkzeug.middleware.proxy_fix import ProxyFix

    app = flask.Flask(__name__)
    app.add_url_rule("/page", "page", lambda: "page")
    app.add_url_rule("/old", "old", lambda: flask.redirect(flask.url_for("page")))
    if options:
        app.wsgi_app = ProxyFix(app.wsgi_app, x_prefix=1)
    app.run("127.0.0.1", int(port))


def run_fastapi():
    import uvicorn
    from fastapi import FastAPI, Request
    from fastapi.responses import PlainTextResponse, RedirectResponse

    app = FastAPI()

    @app.get("/page")
    def page():
        return PlainTextResponse("page")

    @app.get("/old")
    def old(request: Request):
        return RedirectResponse(request.url_for("page"))

    uvicorn.run(app, host="127.0.0.1", port=int(port), root_path="".join(options))


def run_django():
    import uvicorn
    from django.conf import settings
    from django.core.asgi import get_asgi_application
    from django.http import HttpResponse
    from django.urls import re_path

    settings.configure(
        ALLOWED_HOSTS=["shop.fleet.test"],
        MIDDLEWARE=["django.middleware.security.SecurityMiddleware"],
        ROOT_URLCONF=__name__,
        SECRET_KEY="only for this test",
        SECURE_PROXY_SSL_HEADER=("HTTP_X_FORWARDED_PROTO", "https"),
        SECURE_SSL_REDIRECT=True,
    )
    urlpatterns.append(re_path("", lambda request: HttpResponse(port, status=500 if options else 200)))
    uvicorn.run(get_asgi_application(), host="127.0.0.1", port=int(port), proxy_headers=False, lifespan="off")


{"flask": run_flask, "fastapi": run_fastapi, "django": run_django}[framework]()
