// A job queue as BullMQ's users have it: everything it does is a script. Ends with 0 when every job came out right, each
// once. Queues and workers are spread over the nodes that are named, as host:port.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { connectionsTo } from "./nodes.mjs";
import { FlowProducer, Queue, QueueEvents, Worker } from "bullmq";

const PATIENCE = 120_000;
const doomed = process.argv[2] === "doomed";
const nodes = process.argv.slice(doomed ? 3 : 2);
const nextConnection = connectionsTo(nodes, { maxRetriesPerRequest: null });

// Who holds a job must say so again within the time of its lock, or another worker takes the job as well. Only where a
// worker dies is that time short: elsewhere a busy machine would let it pass.
const quick = { lockDuration: 1000, stalledInterval: 300, maxStalledCount: 3 };

if (doomed) {
  // Takes a job, says so, and never ends it.
  new Worker("killed", () => new Promise(() => console.log("taken")), { ...quick, connection: nextConnection() });
} else {
  await run();
}

async function run() {
  const open = [];
  const keep = (thing) => (open.push(thing), thing);
  const queueOf = (name) => keep(new Queue(name, { connection: nextConnection() }));
  const workerOf = (name, work, options) => keep(new Worker(name, work, { ...options, connection: nextConnection() }));
  const eventsOf = async (name) => {
    // From the first on: being ready does not mean that it reads yet.
    const events = keep(new QueueEvents(name, { connection: nextConnection(), lastEventId: "0" }));
    await events.waitUntilReady();
    return events;
  };

  try {
    await Promise.all([
      plain(queueOf, workerOf, eventsOf),
      delayed(queueOf, workerOf, eventsOf),
      retried(queueOf, workerOf, eventsOf),
      repeated(queueOf, workerOf),
      flow(keep, queueOf, workerOf, eventsOf),
      limited(queueOf, workerOf),
      killed(queueOf, workerOf, eventsOf),
    ]);
    await Promise.all(open.map((thing) => thing.close()));
  } catch (error) {
    console.error(error);
    process.exitCode = 1;
  }

  process.exit();
}

// The node of a queue may hear of the end of a job later than that of its events.
async function finished(queue, job) {
  for (; ; await delay(20)) {
    const read = await queue.getJob(job.id);
    if (read.finishedOn) {
      return read;
    }
  }
}

async function plain(queueOf, workerOf, eventsOf) {
  const queue = queueOf("plain");
  const events = await eventsOf("plain");
  const runs = new Map();
  for (const _ of nodes) {
    workerOf("plain", async (job) => {
      runs.set(job.id, (runs.get(job.id) ?? 0) + 1);
      return job.data.n * 2;
    }, { concurrency: 5 });
  }
  const jobs = await queue.addBulk(Array.from({ length: 100 }, (_, n) => ({ name: "double", data: { n } })));
  const results = await Promise.all(jobs.map((job) => job.waitUntilFinished(events, PATIENCE)));
  assert.deepEqual(results, jobs.map((_, n) => n * 2));
  assert.deepEqual(jobs.map((job) => runs.get(job.id)), jobs.map(() => 1));
  assert.equal((await queue.getJobCounts("completed")).completed, 100);
  assert.equal((await finished(queue, jobs[0])).returnvalue, 0);
}

async function delayed(queueOf, workerOf, eventsOf) {
  const queue = queueOf("delayed");
  const events = await eventsOf("delayed");
  const order = [];
  const late = await queue.add("late", {}, { delay: 900 });
  const soon = await queue.add("soon", {}, { delay: 300 });
  const now = await queue.add("now", {});
  workerOf("delayed", async (job) => order.push(job.name));
  await Promise.all([late, soon, now].map((job) => job.waitUntilFinished(events, PATIENCE)));

  // Each counts from when it was made, and the first add may have taken longer than they are apart.
  const due = (job) => job.timestamp + (job.opts.delay ?? 0);
  const byTime = [late, soon].sort((a, b) => due(a) - due(b)).map((job) => job.name);
  assert.deepEqual(order.filter((name) => name !== "now"), byTime);
  assert.equal(order.length, 3);
  for (const job of [late, soon]) {
    assert.ok((await finished(queue, job)).processedOn >= due(job), `${job.name} ran too early`);
  }
}

async function retried(queueOf, workerOf, eventsOf) {
  const queue = queueOf("retried");
  const events = await eventsOf("retried");
  let runs = 0;
  workerOf("retried", async (job) => {
    runs++;
    if (job.name === "hopeless" || job.attemptsMade < 2) {
      throw new Error("not yet");
    }
    return "at last";
  });
  const job = await queue.add("stubborn", {}, { attempts: 3, backoff: { type: "exponential", delay: 50 } });
  assert.equal(await job.waitUntilFinished(events, PATIENCE), "at last");
  const hopeless = await queue.add("hopeless", {}, { attempts: 2, backoff: 10 });
  await assert.rejects(hopeless.waitUntilFinished(events, PATIENCE), /not yet/);
  assert.equal(runs, 5);
  assert.equal(await queue.getFailedCount(), 1);
}

async function repeated(queueOf, workerOf) {
  const queue = queueOf("repeated");
  const runs = new Promise((resolve) => {
    let count = 0;
    workerOf("repeated", async () => ++count === 3 && resolve(count));
  });
  await queue.upsertJobScheduler("tick", { every: 200 }, { name: "tick" });
  assert.equal(await runs, 3);
  assert.equal(await queue.removeJobScheduler("tick"), true);
}

async function flow(keep, queueOf, workerOf, eventsOf) {
  queueOf("parts");
  const events = await eventsOf("whole");
  workerOf("parts", async (job) => job.data.n);
  workerOf("whole", async (job) => Object.values(await job.getChildrenValues()).reduce((sum, n) => sum + n, 0));
  const tree = await keep(new FlowProducer({ connection: nextConnection() })).add({
    name: "sum",
    queueName: "whole",
    children: [1, 2, 3].map((n) => ({ name: "part", queueName: "parts", data: { n } })),
  });
  assert.equal(await tree.job.waitUntilFinished(events, PATIENCE), 6);
}

async function limited(queueOf, workerOf) {
  const queue = queueOf("limited");
  const begun = Date.now();
  let left = 6;
  const all = new Promise((resolve) => {
    workerOf("limited", async () => --left === 0 && resolve(), {
      concurrency: 6, limiter: { max: 2, duration: 400 },
    });
  });
  await queue.addBulk(Array.from({ length: 6 }, () => ({ name: "slow", data: {} })));
  await all;

  // Two at once, two after 400 ms, and the last two after 800.
  assert.ok(Date.now() - begun >= 790, `six jobs within ${Date.now() - begun} ms`);
}

async function killed(queueOf, workerOf, eventsOf) {
  const queue = queueOf("killed");
  const events = await eventsOf("killed");
  const job = await queue.add("inherited", {});
  const victim = spawn(
    process.execPath, [process.argv[1], "doomed", ...nodes], { stdio: ["ignore", "pipe", "inherit"] });
  process.once("exit", () => victim.kill("SIGKILL"));
  await new Promise((resolve) => victim.stdout.once("data", resolve));
  victim.kill("SIGKILL");
  workerOf("killed", async () => "done by another", { ...quick, lockDuration: PATIENCE });
  assert.equal(await job.waitUntilFinished(events, PATIENCE), "done by another");
}
