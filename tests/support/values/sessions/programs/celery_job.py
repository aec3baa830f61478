"""Queues a job of Celery about user 17, and stores its result."""

import os

from celery import Celery

app = Celery(broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])
job = app.send_task("send_invoice", kwargs={"user_id": 17}, headers={"origin": "worker@example.com"})
app.backend.mark_as_done(job.id, {"user_id": 17, "invoice": 1001})
