"""The app's Dramatiq actor."""

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from shop import REDIS_URL, run_job

broker = RedisBroker(url=REDIS_URL)
dramatiq.set_broker(broker)
actor = dramatiq.actor(run_job, min_backoff=50)
