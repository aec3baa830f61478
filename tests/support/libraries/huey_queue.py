"""Huey with its default settings: a producer and a worker."""

import logging
import os

from huey import RedisHuey
from job_rounds import produce, run_job

logging.disable()
huey = RedisHuey(url=os.environ["REDIS_URL"])
task = huey.task(retries=1)(run_job)
consumer = huey.create_consumer(workers=2, periodic=False)
consumer.start()
produce(task.map)
consumer.stop()
