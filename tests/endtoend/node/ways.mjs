// ioredis over TLS, over a Unix socket and through a Sentinel that speaks TLS. Ends with 0 when every answer is right.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { Redis } from "ioredis";

const [port, sentinel, path, ...files] = process.argv.slice(2);
const [ca, cert, key] = files.map((file) => readFileSync(file));
const [host, tls] = ["127.0.0.1", { ca, cert, key }];
const ways = [
  { host, port: Number(port), tls },
  { path },
  { sentinels: [{ host, port: Number(sentinel) }], name: "mymaster", sentinelTLS: tls, enableTLSForSentinelMode: true, tls },
];

for (const [before, way] of ways.entries()) {
  const redis = new Redis({ ...way, connectTimeout: 50000 });
  assert.equal(await redis.incr("ioredis"), before + 1);
  redis.disconnect();
}
