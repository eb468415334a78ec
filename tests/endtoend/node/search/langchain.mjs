// LangChain's two vector stores. Argument: the address of a node.
import assert from 'node:assert/strict';
import { Embeddings } from '@langchain/core/embeddings';
import { FluentRedisVectorStore, Geo, Num, RedisVectorStore, Tag, Text } from '@langchain/redis';
import { createClient } from 'redis';

// Counts the words of a small vocabulary, so texts that share words are close.
class WordCounts extends Embeddings {
  async embedQuery(text) {
    const words = text.split(' ');
    return [0.01, ...['cat', 'dog', 'fish', 'sleeps', 'barks', 'swims'].map((known) => words.filter((word) => word === known).length)];
  }

  embedDocuments(texts) {
    return Promise.all(texts.map((text) => this.embedQuery(text)));
  }
}

const documents = [
  { pageContent: 'the cat sleeps', metadata: { home: 'old-town', age: 3, place: [18.07, 59.33] } },
  { pageContent: 'the dog sleeps', metadata: { home: 'farm', age: 9, place: [11.97, 57.71] } },
  { pageContent: 'the dog barks', metadata: { home: 'old-town', age: 5, place: [18.06, 59.32] } },
  { pageContent: 'the fish swims', metadata: { home: 'pond', age: 1, place: [13.0, 55.6] } },
];
const texts = (found) => found.map((document) => document.pageContent);
const redisClient = await createClient({ url: `redis://${process.argv[2]}` }).connect();
const embeddings = new WordCounts({});

// This store numbers new keys from num_docs, so a late count would overwrite documents.
const plain = new RedisVectorStore(embeddings, { redisClient, indexName: 'plain' });
for (const document of documents) {
  await plain.addDocuments([document]);
}
assert.equal((await redisClient.ft.info('plain')).percentIndexed, '1');
assert.equal((await redisClient.keys('doc:plain:*')).length, 4);
const [[best, distance], [second, further]] = await plain.similaritySearchWithScore('dog barks', 2);
assert.deepEqual([best.pageContent, best.metadata, second.pageContent], ['the dog barks', documents[2].metadata, 'the dog sleeps']);
assert.ok(Math.abs(distance) < 1e-5 && Math.abs(further - 0.5) < 1e-3, `${distance} ${further}`);
assert.deepEqual(texts(await plain.asRetriever(1).invoke('fish')), ['the fish swims']);
await plain.addDocuments([{ pageContent: 'the dog swims', metadata: { note: 'very wet indeed' } }]);
assert.deepEqual(texts(await plain.similaritySearch('cat', 3, ['wet', 'dry'])), ['the dog swims']);
await plain.delete({ ids: ['2'] });
assert.deepEqual(texts(await plain.similaritySearch('dog barks sleeps', 1)), ['the dog sleeps']);
assert.ok(await plain.dropIndex(true));
assert.deepEqual(await redisClient.keys('doc:plain:*'), []);
assert.ok(!(await plain.checkIndexExists()));

const fluent = await FluentRedisVectorStore.fromDocuments(documents, embeddings, {
  redisClient,
  indexName: 'fluent',
  customSchema: [{ name: 'home', type: 'tag' }, { name: 'age', type: 'numeric' }, { name: 'place', type: 'geo' }],
});
const find = async (filter) => texts(await fluent.similaritySearch('dog dog sleeps', 4, filter));
assert.deepEqual(await find(Tag('home').eq('old-town')), ['the dog barks', 'the cat sleeps']);
assert.deepEqual(await find(Tag('home').ne('old-town').and(Num('age').lt(9))), ['the fish swims']);
assert.deepEqual(await find(Num('age').between(4, 9).or(Tag('home').eq('pond'))), ['the dog sleeps', 'the dog barks', 'the fish swims']);
assert.deepEqual(await find(Geo('place').within(12, 57.7, 10, 'km')), ['the dog sleeps']);
assert.deepEqual(await find(Text('content').match('sleeping')), ['the dog sleeps', 'the cat sleeps']);
assert.deepEqual((await fluent.similaritySearch('fish', 1))[0].metadata, documents[3].metadata);
assert.ok(await fluent.dropIndex(true));
await redisClient.quit();
