"""Moves Celery and Sidekiq from Redis to a node, while jobs arrive."""
