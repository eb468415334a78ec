// Redis OM, on JSON documents and on hashes. Argument: the address of a node.
import assert from 'node:assert/strict';
import { createClient } from 'redis';
import { EntityId, Repository, Schema } from 'redis-om';

const client = await createClient({ url: `redis://${process.argv[2]}` }).connect();
for (const dataStructure of ['JSON', 'HASH']) {
  const fields = {
    name: { type: 'string' },
    about: { type: 'text' },
    height: { type: 'number', sortable: true },
    open: { type: 'boolean' },
    sports: { type: 'string[]' },
    built: { type: 'date' },
    place: { type: 'point' },
  };
  const huts = new Repository(new Schema(`hut${dataStructure}`, fields, { dataStructure }), client);
  await huts.createIndex();
  await huts.createIndex();
  const save = (name, about, height, open, sports, year, longitude) =>
    huts.save({ name, about, height, open, sports, built: new Date(Date.UTC(year, 0)), place: { longitude, latitude: 46 } });
  const low = await save('Lake-side hut', 'Boats and quiet evenings', 900, true, ['rowing', 'ice fishing'], 1950, 7);
  await save('Ridge', 'Climbers start before dawn', 3100, false, ['climbing'], 1890, 8);
  await save('Pass', 'A quiet start for climbing tours', 2400, true, ['climbing', 'skiing'], 2001, 9);

  const names = async (search) => (await search.sortAscending('height').return.all()).map((hut) => hut.name);
  const where = (field) => huts.search().where(field);
  assert.equal(await huts.search().return.count(), 3);
  assert.deepEqual(await names(where('name').equals('Lake-side hut')), ['Lake-side hut']);
  assert.deepEqual(await names(where('about').matches('starting')), ['Pass', 'Ridge']);
  assert.deepEqual(await names(where('about').matches('clim*')), ['Pass', 'Ridge']);
  assert.deepEqual(await names(where('about').matches('quiat', { fuzzyMatching: true })), ['Lake-side hut', 'Pass']);
  assert.deepEqual(await names(where('about').matchesExactly('quiet start')), ['Pass']);
  assert.deepEqual(await names(where('height').gt(900).and('open').true()), ['Pass']);
  assert.deepEqual(await names(where('sports').containsOneOf('ice fishing', 'skiing')), ['Lake-side hut', 'Pass']);
  assert.deepEqual(await names(where('sports').not.contains('climbing').or('built').before('1900-01-01')), ['Lake-side hut', 'Ridge']);
  assert.deepEqual(await names(where('place').inRadius((circle) => circle.origin(8.1, 46).radius(20).kilometers)), ['Ridge']);
  assert.equal((await huts.search().return.max('height')).name, 'Ridge');
  assert.deepEqual(await huts.search().return.min('height'), await huts.fetch(low[EntityId]));
  assert.equal((await huts.search().return.allIds({ pageSize: 2 })).length, 3);

  await huts.save({ ...low, height: 4000 });
  assert.deepEqual(await names(huts.search()), ['Pass', 'Ridge', 'Lake-side hut']);
  await huts.remove(low[EntityId]);
  assert.deepEqual(await names(huts.search()), ['Pass', 'Ridge']);
  await huts.dropIndex();
}
await client.quit();
