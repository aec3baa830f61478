"""Dramatiq with its default settings: a producer and a worker."""

import logging
import os

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from job_rounds import produce, run_job

logging.disable()
broker = RedisBroker(url=os.environ["REDIS_URL"])
dramatiq.set_broker(broker)
actor = dramatiq.actor(run_job, min_backoff=50)
worker = dramatiq.Worker(broker, worker_threads=2)
worker.start()
produce(lambda numbers: dramatiq.group(actor.message(number) for number in numbers).run())
worker.stop()
