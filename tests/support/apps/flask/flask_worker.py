"""The worker of the app. Dramatiq runs in threads, and RQ in the main one."""

import os
import signal

import dramatiq
from dramatiq_tasks import broker

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
worker = dramatiq.Worker(broker, worker_threads=2)
worker.start()
try:
    if "STREAM_QUEUE" in os.environ:
        from rq_jobs import work_until_sigterm

        work_until_sigterm()
    else:
        signal.sigwait([signal.SIGTERM])
finally:
    worker.stop()
