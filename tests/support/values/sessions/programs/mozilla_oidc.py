"""A Django app with mozilla-django-oidc, in which Sojourn's user 17 has the ID 5. revocation/oidc.py has its pages."""

import os

import django
from django.conf import settings

ISSUER = os.environ["ISSUER"]

settings.configure(
    SECRET_KEY="a secret for this test",
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions"],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "mozilla.sqlite3"}},
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.environ["REDIS_URL"]}},
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
    AUTHENTICATION_BACKENDS=["mozilla_django_oidc.auth.OIDCAuthenticationBackend"],
    LOGIN_REDIRECT_URL="/session",
    OIDC_RP_CLIENT_ID=os.environ["CLIENT_ID"],
    OIDC_RP_CLIENT_SECRET=os.environ["CLIENT_SECRET"],
    OIDC_RP_SIGN_ALGO="RS256",
    OIDC_OP_AUTHORIZATION_ENDPOINT=f"{ISSUER}/oauth/authorize",
    OIDC_OP_TOKEN_ENDPOINT=f"{ISSUER}/oauth/token",
    OIDC_OP_USER_ENDPOINT=f"{ISSUER}/oauth/userinfo",
    OIDC_OP_JWKS_ENDPOINT=f"{ISSUER}/oauth/jwks",
    OIDC_STORE_ID_TOKEN=True,
)
django.setup()

from django.contrib.auth.models import User
from django.core.management import call_command
from django.core.servers.basehttp import run
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path
from mozilla_django_oidc import views

urlpatterns = [
    path("login", views.OIDCAuthenticationRequestView.as_view()),
    path("callback", views.OIDCAuthenticationCallbackView.as_view(), name="oidc_authentication_callback"),
    path("session", lambda request: HttpResponse(f"{request.user.username},0,0")),
]

call_command("migrate", verbosity=0)
User.objects.create(pk=5, username="17", email="user-17@example.com")
run("127.0.0.1", int(os.environ["PORT"]), get_wsgi_application(), threading=True)
