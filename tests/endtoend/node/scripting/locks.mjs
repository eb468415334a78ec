// Locks and rate limits as services use them. Ends with 0 when every answer is right, whichever of the nodes that are
// named, as host:port, is asked.
import assert from "node:assert/strict";
import { Redis } from "ioredis";
import { RateLimiterRedis } from "rate-limiter-flexible";
import Redlock from "redlock";
import { connectionsTo } from "./nodes.mjs";

const HOUR = 3_600_000;
const nodes = process.argv.slice(2);
const nextConnection = connectionsTo(nodes, { retryStrategy: null, connectTimeout: 60_000 });
const clients = nodes.map(() => new Redis(nextConnection()));
const anyOf = (things, n) => things[n % things.length];
const redis = clients[0];
const other = clients.at(-1);

try {
  // Ten tasks change one thing, each alone.
  const redlocks = clients.map((client) => new Redlock([client], { retryCount: -1, retryDelay: 10, retryJitter: 10 }));
  let inside = 0;
  let shared = 0;
  await Promise.all(Array.from({ length: 10 }, async (_, n) => {
    const lock = await anyOf(redlocks, n).lock("lock:thing", HOUR);
    assert.equal(++inside, 1);
    const seen = shared;
    await new Promise((resolve) => setTimeout(resolve, 5));
    shared = seen + 1;
    inside--;
    await lock.unlock();
  }));
  assert.equal(shared, 10);

  const impatient = new Redlock([redis], { retryCount: 0 });
  const late = new Redlock([other], { retryCount: 0 });
  const held = await impatient.lock("lock:held", HOUR);
  await assert.rejects(late.lock("lock:held", HOUR));
  const longer = await held.extend(2 * HOUR);
  assert.ok(await redis.pttl("lock:held") > HOUR);
  await longer.unlock();
  await assert.rejects(longer.unlock());
  assert.equal(await redis.exists("lock:held"), 0);

  const limiters = clients.map(
    (client) => new RateLimiterRedis({ storeClient: client, points: 5, duration: 3600, keyPrefix: "limit" }));
  const limiter = limiters[0];
  const answers = await Promise.allSettled(Array.from({ length: 8 }, (_, n) => anyOf(limiters, n).consume("user")));
  assert.equal(answers.filter((answer) => answer.status === "fulfilled").length, 5);
  // Whoever counted last reads all; other nodes may have yet to hear of it.
  const counts = await Promise.all(limiters.map((each) => each.get("user")));
  assert.equal(Math.max(...counts.map((count) => count.consumedPoints)), 8);
  const { remainingPoints } = await limiter.reward("user", 4);
  assert.equal(remainingPoints, 1);
  assert.equal(await limiter.delete("user"), true);
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  clients.forEach((client) => client.disconnect());
}
