// One queue with a producer, a worker and an event listener at each of the nodes, which are given as host:port after the queue's name.
// Ends with 0 when every job has run exactly once.
import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { connectionsTo } from "./nodes.mjs";
import { Queue, QueueEvents, Worker } from "bullmq";

const JOBS = Number(process.env.JOBS ?? 15);
const PATIENCE = 120_000;
const [name, ...nodes] = process.argv.slice(2);
const nextConnection = connectionsTo(nodes, { maxRetriesPerRequest: null });
const runs = [];
const errors = [];

const sites = nodes.map((_, site) => {
  const connection = nextConnection();
  const work = async ({ data }) => {
    runs.push(data.label);
    await delay(data.milliseconds);
    return data.label;
  };

  // The first job of each producer outlasts several lock renewals and checks for stalled jobs.
  const worker = new Worker(name, work, { connection, concurrency: 4, lockRenewTime: 400, stalledInterval: 400 });
  worker.on("error", (error) => errors.push(error.message)).on("stalled", (id) => errors.push(`job ${id} stalled`));
  return { site, worker, queue: new Queue(name, { connection }), events: new QueueEvents(name, { connection, lastEventId: "0" }) };
});

const labels = await Promise.all(sites.map(async ({ site, queue, events }) => {
  const results = [];
  queue.setMaxListeners(0);
  for (let n = 0; n < JOBS; n++) {
    const label = `${site}-${n}`;
    const job = await queue.add("job", { label, milliseconds: n === 0 ? 1500 : 20 }, [{}, { delay: 100 }, { priority: 1 }][n % 3]);
    results.push(job.waitUntilFinished(events, PATIENCE).then((result) => (assert.equal(result, label), label)));
  }
  return Promise.all(results);
}));

await Promise.all(sites.map(({ worker }) => worker.close()));
assert.deepEqual(errors, []);
assert.deepEqual(runs.toSorted(), labels.flat().toSorted());
process.exit();
