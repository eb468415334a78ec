// Records, downsamples and queries sensor readings with node-redis, in both protocols. Ends with 0 when every answer is right.
import assert from "node:assert/strict";
import { createClient } from "redis";

const [host, port] = process.argv.slice(2);
const pairs = (samples) => samples.map(({ timestamp, value }) => [timestamp, value]);

for (const RESP of [2, 3]) {
  const client = createClient({ RESP, socket: { host, port: Number(port), reconnectStrategy: false, connectTimeout: 60_000 } });
  await client.connect();
  try {
    const [hall, attic, mean] = ["hall", "attic", "mean"].map((name) => `{node${RESP}}${name}`);
    const house = `house=node${RESP}`;
    const labels = (room) => ({ house: `node${RESP}`, room });
    assert.equal(await client.ts.create(hall, { RETENTION: 60_000, DUPLICATE_POLICY: "MAX", LABELS: labels("hall") }), "OK");
    await assert.rejects(client.ts.create(hall), { message: "ERR TSDB: key already exists" });
    assert.equal(await client.ts.create(mean), "OK");
    assert.equal(await client.ts.createRule(hall, mean, "AVG", 1000), "OK");

    assert.equal(await client.ts.add(attic, 1000, 10, { LABELS: labels("attic") }), 1000);
    const readings = [[1000, 20], [1500, 21], [1500, 19], [3000, 22.5]];
    assert.deepEqual(await client.ts.mAdd(readings.map(([timestamp, value]) => ({ key: hall, timestamp, value }))), [1000, 1500, 1500, 3000]);
    assert.equal(await client.ts.incrBy(attic, 2, { TIMESTAMP: 3000 }), 3000);

    assert.deepEqual(await client.ts.get(attic), { timestamp: 3000, value: 12 });
    assert.deepEqual(pairs(await client.ts.revRange(hall, "-", "+", { COUNT: 2 })), [[3000, 22.5], [1500, 21]]);
    assert.deepEqual(pairs(await client.ts.range(mean, "-", "+", { LATEST: true })), [[1000, 20.5], [3000, 22.5]]);
    const counts = await client.ts.range(hall, "-", "+", { AGGREGATION: { type: "COUNT", timeBucket: 1000, EMPTY: true } });
    assert.deepEqual(pairs(counts), [[1000, 2], [2000, 0], [3000, 1]]);

    assert.deepEqual([...(await client.ts.queryIndex(house))].sort(), [attic, hall]);
    const last = (await client.ts.mGetWithLabels([house, "room=hall"]))[hall];
    assert.deepEqual([{ ...last.labels }, last.sample], [labels("hall"), { timestamp: 3000, value: 22.5 }]);
    assert.deepEqual(pairs((await client.ts.mRange("-", "+", house))[attic]), [[1000, 10], [3000, 12]]);
    const groups = await client.ts.mRangeGroupBy("-", "+", house, { label: "house", REDUCE: "SUM" });
    assert.deepEqual(pairs(groups[house].samples), [[1000, 30], [1500, 21], [3000, 34.5]]);

    assert.equal(await client.ts.del(hall, 1000, 1000), 1);
    assert.deepEqual(await client.ts.get(mean), { timestamp: 1000, value: 21 });
    const info = await client.ts.info(hall);
    assert.deepEqual([info.totalSamples, info.retentionTime, info.duplicatePolicy, info.rules[0].key], [2, 60_000, "max", mean]);
  } finally {
    client.destroy();
  }
}
