"""Admin 99 signs in, and django-hijack lets her act as each user in the arguments. `release` undoes one step."""

import os
import sys

import django
from django.conf import settings

settings.configure(
    SECRET_KEY="a secret for this test",
    ALLOWED_HOSTS=["testserver"],
    ROOT_URLCONF="hijack.urls",
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions", "hijack"],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.environ["REDIS_URL"]}},
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
)
django.setup()

from django.contrib.auth.models import User
from django.core.management import call_command
from django.test import Client

call_command("migrate", verbosity=0)
for number in (5, 17, 99):
    User.objects.create(pk=number, username=str(number), is_superuser=True)
browser = Client()
browser.force_login(User.objects.get(pk=99))
for step in sys.argv[1:]:
    response = browser.post("/release/") if step == "release" else browser.post("/acquire/", {"user_pk": step})
    assert response.status_code == 302, response
