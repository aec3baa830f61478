"""Where a framework with its defaults differs from the promises, and why. The scenario prints this."""

from revocation.instances import Framework

EXCEPTIONS = {
    Framework.BETTER_AUTH: (
        "its sign-in form has no CSRF token, because it checks the origin and stores nothing for a visitor"
    ),
    Framework.PHP: (
        "the app calls session_regenerate_id() at sign-in, because PHP reuses a revoked ID; "
        "without that call or session.use_strict_mode, the browser cannot sign in until the session would have expired"
    ),
}
