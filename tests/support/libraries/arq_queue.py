"""arq with its default settings: a producer and a worker. It has no bulk call, so jobs are added concurrently."""

import asyncio
import os

from arq import Retry, Worker, create_pool
from arq.connections import RedisSettings
from job_rounds import FirstAttemptFails, produce, run_job


async def work(_context: object, number: int) -> None:
    try:
        run_job(number)
    except FirstAttemptFails as error:
        raise Retry from error


async def main() -> None:
    settings = RedisSettings.from_dsn(os.environ["REDIS_URL"])
    pool = await create_pool(settings)
    loop = asyncio.get_running_loop()

    async def add_jobs(numbers: range) -> None:
        await asyncio.gather(*(pool.enqueue_job("work", number) for number in numbers))

    worker = asyncio.create_task(Worker([work], redis_settings=settings, handle_signals=False).async_run())
    await asyncio.to_thread(produce, lambda numbers: asyncio.run_coroutine_threadsafe(add_jobs(numbers), loop).result())
    if worker.done():
        worker.result()


asyncio.run(main())
