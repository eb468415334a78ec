"""Jobs as users of Celery have them, with results, a retry, a chord and a schedule, and locks of redis-py.
Ends with 0 when every answer is right. Whoever asks uses the first of the nodes that are named, as host:port, and each
worker one of the others where there are some."""
import subprocess
import sys
import threading
import time

import redis
from celery import Celery, chord

PATIENCE = 120
HOUR = 3600

nodes = [argument for argument in sys.argv[1:] if argument != "worker"]
url = f"redis://{nodes[0]}/0"
app = Celery("celery_jobs", broker=url, backend=url)
app.conf.update(worker_hijack_root_logger=False, broker_connection_retry_on_startup=True)


@app.task(name="add")
def add(a, b):
    return a + b


@app.task(name="total")
def total(numbers):
    return sum(numbers)


@app.task(name="stubborn", bind=True, max_retries=3)
def stubborn(self):
    if self.request.retries < 2:
        raise self.retry(countdown=0.1)
    return self.request.retries


def result(job):
    """Celery does not wait until its subscription holds, so it may miss the word of a job that ends at once."""
    deadline = time.monotonic() + PATIENCE
    while not job.ready():
        assert time.monotonic() < deadline, f"the job is still {job.state}"
        time.sleep(0.01)
    return job.get()


def jobs():
    assert result(add.delay(2, 3)) == 5
    assert [result(job) for job in [add.delay(i, i) for i in range(50)]] == [2 * i for i in range(50)]

    # A slow worker's RETRY can overwrite the next attempt's SUCCESS, so a second job reports the result.
    assert result((stubborn.s() | add.s(0)).delay()) == 2
    assert result(chord([add.s(i, 1) for i in range(10)])(total.s())) == 55

    begin = time.monotonic()
    assert add.apply_async((1, 1), countdown=1).get(timeout=PATIENCE) == 2
    assert time.monotonic() - begin >= 0.9


def locks():
    clients = [redis.Redis.from_url(f"redis://{node}/0") for node in nodes]
    client = clients[0]
    inside, most, total = [0], [0], [0]

    def work(own):
        for _ in range(5):
            with own.lock("thing", timeout=HOUR, sleep=0.005):
                inside[0] += 1
                most[0] = max(most[0], inside[0])
                seen = total[0]
                time.sleep(0.001)
                total[0] = seen + 1
                inside[0] -= 1

    threads = [threading.Thread(target=work, args=(clients[n % len(clients)],)) for n in range(5)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert (most[0], total[0]) == (1, 25), (most, total)

    lock = client.lock("other", timeout=HOUR)
    assert lock.acquire(blocking=False)
    assert not clients[-1].lock("other", timeout=HOUR).acquire(blocking=False)
    lock.extend(HOUR)
    assert client.pttl("other") > HOUR * 1000
    lock.release()
    try:
        lock.release()
        raise AssertionError("released twice")
    except redis.exceptions.LockError:
        pass


if "worker" in sys.argv:
    app.worker_main(["worker", "--pool=solo", "--loglevel=WARNING", "--without-gossip", "--without-mingle"])
else:
    workers = [
        subprocess.Popen([sys.executable, sys.argv[0], node, "worker"]) for node in nodes[1:] or nodes]
    try:
        locks()
        jobs()
    finally:
        for worker in workers:
            worker.kill()
        for worker in workers:
            worker.wait()
