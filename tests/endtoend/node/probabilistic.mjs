// Filters and sketches through node-redis, in both protocols. Ends with 0 when every answer is right.
import assert from "node:assert/strict";
import { createClient } from "redis";

for (const RESP of [2, 3]) {
  const client = createClient({ url: `redis://${process.argv[2]}`, RESP, socket: { reconnectStrategy: false, connectTimeout: 60_000 } });
  const key = (name) => `node:${RESP}:${name}`;
  await client.connect();
  try {
    await client.bf.reserve(key("seen"), 0.001, 5000, { EXPANSION: 4 });
    assert.deepEqual(await client.bf.mAdd(key("seen"), ["a", "b", "a"]), [true, true, false]);
    assert.deepEqual(await client.bf.mExists(key("seen"), ["a", "z"]), [true, false]);
    assert.equal((await client.bf.info(key("seen")))["Expansion rate"], 4);
    await assert.rejects(client.bf.reserve(key("seen"), 0.01, 10), /item exists/);

    assert.equal(await client.cf.add(key("held"), "a"), true);
    assert.equal(await client.cf.addNX(key("held"), "a"), false);
    assert.equal(await client.cf.del(key("held"), "a"), true);
    assert.equal((await client.cf.info(key("held")))["Number of items deleted"], 1);

    await client.cms.initByProb(key("hits"), 0.001, 0.01);
    assert.deepEqual(await client.cms.incrBy(key("hits"), [{ item: "a", incrementBy: 3 }]), [3]);
    await client.cms.merge(key("hits"), [{ name: key("hits"), weight: 2 }]);
    assert.deepEqual({ ...(await client.cms.info(key("hits"))) }, { width: 2000, depth: 7, count: 6 });

    await client.topK.reserve(key("top"), 1, { width: 50, depth: 3, decay: 0.9 });
    await client.topK.add(key("top"), "a");
    assert.deepEqual(await client.topK.incrBy(key("top"), { item: "b", incrementBy: 5 }), ["a"]);
    assert.deepEqual(await client.topK.listWithCount(key("top")), [{ item: "b", count: 5 }]);
    assert.equal((await client.topK.info(key("top"))).decay, 0.9);

    await client.tDigest.create(key("times"), { COMPRESSION: 200 });
    assert.ok(Number.isNaN(await client.tDigest.min(key("times"))));
    await client.tDigest.add(key("times"), [1, 2, 3.5]);
    assert.deepEqual(await client.tDigest.byRank(key("times"), [2, 3]), [3.5, Infinity]);
    assert.equal((await client.tDigest.info(key("times"))).Observations, 3);
  } finally {
    client.destroy();
  }
}
