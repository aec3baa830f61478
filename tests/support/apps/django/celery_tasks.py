"""The app's Celery task. As a program, this is the worker."""

from shop import FirstAttemptFails, run_job, run_recipe

app = run_recipe("CELERY_RECIPE")["app"]
run_recipe("RETRY_RECIPE")
task = app.task(name="run_job", autoretry_for=[FirstAttemptFails], default_retry_delay=0.05)(run_job)

if __name__ == "__main__":
    app.worker_main(["worker", "--concurrency=2", "--hostname=worker@localhost"])
