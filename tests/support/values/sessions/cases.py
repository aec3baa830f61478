"""What is captured of each framework. Most apps are those in tests/support/apps."""

import shutil
import subprocess
from pathlib import Path

from apps.browser import Browser, expect
from apps.install import install_newer_rails_cache
from apps.library import HERE as APPS
from apps.library import LIBRARIES
from recorder import OTHER_USER, USER, Recorder
from revocation.installation import Installation
from revocation.oidc import start_oidc_app

PROGRAMS = Path(__file__).resolve().parent / "programs"


def start(recorder: Recorder, app: str, **variables: str) -> int:
    return recorder.launcher.inside(app).start_server(LIBRARIES[app], recorder.url, CACHE_MODELS="1", **variables).port


def save_cache(recorder: Recorder, port: int, patterns_by_name: dict[str, str], page: str = "page") -> None:
    recorder.clear()
    Browser().visit(port, f"/{page}?id={USER}&version=1&size=2")
    for name, pattern in patterns_by_name.items():
        recorder.save(f"other/{name}", pattern)


def save_sign_in(recorder: Recorder, port: int, name: str, *pages: str) -> None:
    """Saves the session of a user who has then opened these pages."""
    recorder.clear()
    browser = Browser()
    browser.sign_in(port, USER)
    for page in pages:
        browser.visit(port, page)
    expect(browser.session(port).user, USER, "the user after the sign-in")
    recorder.save(name)


def install_from_pypi(recorder: Recorder, *packages: str) -> Path:
    """For packages that only one case needs. Returns their folder."""
    folder = recorder.launcher.folder / "packages"
    pip = [str(recorder.launcher.installed / "python/bin/pip"), "install", "--quiet", "--no-deps"]
    subprocess.run([*pip, "--target", str(folder), *packages], check=True)
    return folder


def express(recorder: Recorder) -> None:
    port = start(recorder, "express-passport")
    recorder.save_visits(port, "express", "passport")
    recorder.save_visits(start(recorder, "express-own-user"), "express", "user-id", has_visitor=False)
    save_cache(recorder, port, {"node-record": "order:*"})


def fastify(recorder: Recorder) -> None:
    # the samples without a variant are of version 11.1, whose sessions have no generation
    recorder.save_visits(start(recorder, "fastify"), "fastify", "generation")


def koa(recorder: Recorder) -> None:
    recorder.save_visits(start(recorder, "koa"), "koa", "passport")
    recorder.save_visits(start(recorder, "koa", OWN_SIGN_IN="1"), "koa", "user-id", has_visitor=False)


def better_auth(recorder: Recorder) -> None:
    port = start(recorder, "better-auth")
    browser = Browser()
    browser.sign_in(port, USER)
    session = "better-auth:" + "?" * 32
    recorder.save("better-auth/signed-in", session)
    recorder.save("other/better-auth-index", "*active-sessions-*")
    browser.fail_form(port, OTHER_USER)
    recorder.save("better-auth/signed-in-with-form-input", session)


def better_auth_admin(recorder: Recorder) -> None:
    recorder.run(PROGRAMS / "better_auth_admin.mjs")
    recorder.save("better-auth/signed-in-impersonated", "better-auth:" + "?" * 32)


def django(recorder: Recorder) -> None:
    # by default the CSRF token is in a cookie, and the form saves no session
    port = start(recorder, "django", CSRF_IN_SESSION="1")
    recorder.save_visits(port, "django")
    for store in ("django-redis", "json", "msgpack"):
        recorder.save_visits(start(recorder, "django", CSRF_IN_SESSION="1", STORE=store), "django", store)
    save_cache(recorder, port, {"django-dict": "*order:*", "django-model": "*user:*"})


def django_zlib(recorder: Recorder) -> None:
    for store, name in {"django-redis": "django-redis-zlib", "json": "django-redis-zlib-json"}.items():
        save_sign_in(recorder, start(recorder, "django", STORE=store, ZLIB="1"), f"django/signed-in-{name}")


def django_hijack(recorder: Recorder) -> None:
    packages = install_from_pypi(recorder, "django-hijack==3.9.0")
    for name, steps in {"hijack": [USER], "hijack-twice": ["5", USER], "hijack-released": [USER, "release"]}.items():
        recorder.run(PROGRAMS / "django_hijack.py", *steps, PYTHONPATH=str(packages))
        recorder.save(f"django/signed-in-{name}")


def flask(recorder: Recorder) -> None:
    recorder.save_visits(start(recorder, "flask"), "flask")
    recorder.save_visits(start(recorder, "flask", OWN_SIGN_IN="1"), "flask", "user-id", has_visitor=False)
    recorder.save_visits(start(recorder, "flask", FLASK_SESSION_SERIALIZATION_FORMAT="json"), "flask", "json")

    # the last version that writes pickle
    packages = install_from_pypi(recorder, "Flask-Session==0.6.0", "cachelib==0.17.2")
    old = f"{packages}:{APPS}/shared"
    recorder.save_visits(start(recorder, "flask", PYTHONPATH=old), "flask", "pickle")
    with_own = start(recorder, "flask", PYTHONPATH=old, OWN_SIGN_IN="1")
    recorder.save_visits(with_own, "flask", "pickle-user-id", has_visitor=False)


def php(recorder: Recorder) -> None:
    for handler, variant in {"php": "", "php_serialize": "serialize", "php_binary": "binary"}.items():
        port = start(recorder, "php", STORE=handler)
        recorder.save_visits(port, "php", variant)
        with_array = start(recorder, "php", STORE=handler, USER_ARRAY="1")
        recorder.save_visits(with_array, "php", f"{variant}-user-array".lstrip("-"), has_visitor=False)
    save_cache(recorder, port, {"php-array": "order:*"})


def php_variables(recorder: Recorder) -> None:
    for case in ("reference", "reference-variable", "bracket", "brace"):
        recorder.run(PROGRAMS / "php_session.php", case)
        recorder.save(f"php/signed-in-{case}")
    recorder.run(PROGRAMS / "php_session.php", "reference", "php_serialize")
    recorder.save("php/signed-in-serialize-reference")


def laravel(recorder: Recorder) -> None:
    port = start(recorder, "laravel")
    recorder.save_visits(port, "laravel")
    recorder.save_visits(start(recorder, "laravel", STORE="json"), "laravel", "json")
    save_cache(recorder, port, {"laravel-array": "*order:*", "laravel-model": "*model:*"})
    save_cache(recorder, port, {"laravel-job": "*queues:default"}, page="job")


def laravel_settings(recorder: Recorder) -> None:
    save_sign_in(recorder, start(recorder, "laravel", OWN_GUARD="1"), "laravel/signed-in-guard-class")
    port = start(recorder, "laravel", ENCRYPT="1")
    save_sign_in(recorder, port, "laravel/encrypted")
    save_cache(recorder, port, {"laravel-encrypted-cache": "*token:*"})


def symfony(recorder: Recorder) -> None:
    port = start(recorder, "symfony")
    recorder.save_visits(port, "symfony")
    save_cache(recorder, port, {"symfony-array": "*order.*", "symfony-model": "*user.*"})
    for token in ("custom-authenticator", "remember-me", "switch-user"):
        recorder.run(PROGRAMS / "symfony_token.php", token)
        recorder.save(f"symfony/signed-in-{token}")


def symfony_users(recorder: Recorder) -> None:
    for case in ("list", "uuid"):
        recorder.run(PROGRAMS / "symfony_token.php", case)
        recorder.save(f"symfony/signed-in-{case}")


def rails(recorder: Recorder) -> None:
    port = start(recorder, "rails")
    recorder.save_visits(port, "rails")
    for store in ("json", "cache-store"):
        recorder.save_visits(start(recorder, "rails", STORE=store), "rails", store)
    save_cache(recorder, port, {"rails-hash": "*order/*", "rails-model": "*users/*"})


def run_newer_rails_cache(recorder: Recorder, value: str, **variables: str) -> None:
    gems = install_newer_rails_cache(recorder.launcher.installed)
    # the gems ask for newer default gems than this Ruby has, so only the check for `redis` may go through RubyGems
    libraries = ":".join(map(str, [*gems.glob("gems/*/lib"), *gems.glob("gems/concurrent-ruby-*/lib/concurrent-ruby")]))
    recorder.run(PROGRAMS / "rails_cache.rb", value, RUBYLIB=libraries, GEM_PATH=str(gems), **variables)


def newer_rails_cache(recorder: Recorder) -> None:
    for value, name in {
        "visitor": "rails/visitor-cache-store-7",
        "signed-in": "rails/signed-in-cache-store-7",
        "record": "other/rails-7-hash",
    }.items():
        run_newer_rails_cache(recorder, value)
        recorder.save(name)


def rails_compressed(recorder: Recorder) -> None:
    port = start(recorder, "rails", STORE="cache-store")
    Browser().visit(port, "/large")
    recorder.save("rails/visitor-compressed")
    save_sign_in(recorder, port, "rails/signed-in-compressed", "/large")
    for version in ("7.0", "7.1"):
        run_newer_rails_cache(recorder, "large", FORMAT=version)
        recorder.save(f"rails/signed-in-compressed-{version.replace('.', '-')}")


def starsessions(recorder: Recorder) -> None:
    recorder.save_visits(start(recorder, "starsessions"), "starsessions")


def aiohttp_session(recorder: Recorder) -> None:
    recorder.save_visits(start(recorder, "aiohttp-session"), "aiohttp-session")


def authjs(recorder: Recorder) -> None:
    recorder.run(PROGRAMS / "authjs.mjs")
    recorder.save("authjs/signed-in", "user:session:????????-*")
    recorder.save("other/authjs-session-index", "user:session:by-user-id:*")
    recorder.save("other/authjs-account-index", "user:account:by-user-id:*")
    recorder.save("other/authjs-email-index", "user:email:*")
    recorder.save("other/authjs-account", "user:account:sojourn:*")
    recorder.save("other/authjs-user", "user:17")


def oidc(recorder: Recorder) -> None:
    """Sojourn is only the identity provider."""
    launcher = recorder.launcher
    installation = Installation(recorder.binary, launcher.folder, launcher.at_end, [USER])
    for name, folder, suffix in [
        ("passport-openidconnect", "express", "-oidc"),
        ("authlib", "flask", "-oidc"),
        ("express-openid-connect", "express-openid-connect", ""),
    ]:
        app = start_oidc_app(installation, launcher, name, "--allow-everyone", store=recorder.url)
        recorder.clear()
        browser = Browser()
        app.sign_in(browser, USER)
        recorder.save(f"{folder}/signed-in{suffix}")
        browser.fail_form(app.port, OTHER_USER)
        recorder.save(f"{folder}/signed-in{suffix}-with-form-input")
        recorder.clear()
        if suffix:
            Browser().visit(app.port, "/login")
            recorder.save(f"{folder}/visitor{suffix}")
        else:
            # this library keeps the state of a sign-in in a cookie, so only the app saves a visitor
            Browser().fail_form(app.port, OTHER_USER)
            recorder.save(f"{folder}/visitor-with-form-input")


def oidc_tokens(recorder: Recorder) -> None:
    """These apps keep the ID token, or its claims, in a place of their own."""
    launcher = recorder.launcher
    installation = Installation(recorder.binary, launcher.folder, launcher.at_end, [USER])
    # a program finds the packages that are beside it
    packages = install_from_pypi(recorder, "mozilla-django-oidc==5.0.2", "PyJWT==2.16.0")
    npm = ["npm", "install", "--silent", "--ignore-scripts", "--no-audit", "--prefix", str(packages)]
    subprocess.run([*npm, "openid-client@6.9.1"], check=True)
    for app, file, name in [
        ("mozilla", "mozilla_oidc.py", "django/signed-in-mozilla-oidc"),
        ("openid-client", "openid_client.mjs", "express/signed-in-claims"),
    ]:
        program = Path(shutil.copy(PROGRAMS / file, packages))
        started = start_oidc_app(installation, launcher, app, "--allow-everyone", store=recorder.url, program=program)
        recorder.clear()
        started.sign_in(Browser(), USER)
        recorder.save(name)


def jobs(recorder: Recorder) -> None:
    recorder.run(PROGRAMS / "celery_job.py")
    recorder.save("other/celery-job", "celery")
    recorder.save("other/celery-result", "celery-task-meta-*")
    recorder.run(PROGRAMS / "sidekiq_job.rb")
    recorder.save("other/sidekiq-job", "queue:default")


CASES = {
    "express": express,
    "fastify": fastify,
    "koa": koa,
    "better-auth": better_auth,
    "better-auth-admin": better_auth_admin,
    "django": django,
    "django-zlib": django_zlib,
    "django-hijack": django_hijack,
    "flask": flask,
    "php": php,
    "php-variables": php_variables,
    "laravel": laravel,
    "laravel-settings": laravel_settings,
    "symfony": symfony,
    "symfony-users": symfony_users,
    "rails": rails,
    "newer-rails-cache": newer_rails_cache,
    "rails-compressed": rails_compressed,
    "starsessions": starsessions,
    "aiohttp-session": aiohttp_session,
    "authjs": authjs,
    "oidc": oidc,
    "oidc-tokens": oidc_tokens,
    "jobs": jobs,
}
