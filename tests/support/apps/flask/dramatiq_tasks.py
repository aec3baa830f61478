"""The app's Dramatiq actor. As a program, this is the worker."""

import signal

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from shop import REDIS_URL, run_job

broker = RedisBroker(url=REDIS_URL)
dramatiq.set_broker(broker)
actor = dramatiq.actor(run_job, min_backoff=50)

if __name__ == "__main__":
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    worker = dramatiq.Worker(broker, worker_threads=2)
    worker.start()
    signal.sigwait([signal.SIGTERM])
    worker.stop()
