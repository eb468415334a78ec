// Programs whose URLs name databases of their own, each at a node of its own where there are several. Ends with 0 when
// every answer is right.
import assert from "node:assert/strict";
import { Redis } from "ioredis";
import { createClient } from "redis";

const nodes = process.argv.slice(2);
const urlOf = (database) => `redis://${nodes[database % nodes.length]}/${database}`;
const applications = [0, 1, 5, 15].map((database) => ({ database, client: new Redis(urlOf(database), { retryStrategy: null }) }));
const other = createClient({ url: urlOf(5), socket: { connectTimeout: 60_000 } });

try {
  await other.connect();
  for (const { database, client } of applications) {
    await client.set("session", `of ${database}`);
    await client.incrby("visits", database);
    await client.rpush("jobs", `job ${database}`);
  }

  for (const { database, client } of applications) {
    assert.equal(await client.get("session"), `of ${database}`);
    assert.equal(await client.incr("visits"), database + 1);
    assert.deepEqual(await client.blpop("jobs", 5), ["jobs", `job ${database}`]);
    assert.equal(await client.eval("return redis.call('GET', KEYS[1])", 1, "session"), `of ${database}`);
    assert.equal(await client.dbsize(), 2);
  }

  assert.equal(await other.incr("visits"), 7);
  await applications[1].client.flushdb();
  assert.equal(await applications[1].client.exists("session"), 0);
  assert.equal(await applications[2].client.get("session"), "of 5");
} finally {
  applications.forEach(({ client }) => client.disconnect());
  await other.disconnect();
}
