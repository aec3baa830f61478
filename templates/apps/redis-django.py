CACHES = {
    "default": {
        "BACKEND": "django.core.cache.backends.redis.RedisCache",
        "LOCATION": "{{url}}",
    }
}
SESSION_ENGINE = "django.contrib.sessions.backends.cache"
