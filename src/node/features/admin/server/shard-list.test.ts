import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { MemoryAdmin } from '../../../server/testing/memory-services.ts';
import { allShardsResponse } from './shard-list.ts';

test('a list of all shards is one JSON document, for any number of pages', async () => {
  for (const count of [0, 1, 1000, 1001, 2000]) {
    const admin = new MemoryAdmin();
    const ids = Array.from({ length: count }, (_, id) => id);
    const boundary = (id: number) => (id % count === 0 ? EMPTY : utf8(`${10_000 + id}`));
    admin.shardViews = ids.map((id) => ({
      id,
      start: boundary(id),
      end: boundary(id + 1),
      replicas: [],
      epoch: { generation: 1, confVersion: 1 },
      leaderStoreId: 0,
      sizeBytes: 0,
      keys: 0,
    }));
    const { body, moreChunks = [] } = await allShardsResponse(admin, {
      isLocal: false,
      context: { deadline: 0 },
      fields: { first: true },
      toJson: ({ id }) => id,
    });
    assert.equal([body, ...moreChunks].join(''), JSON.stringify({ first: true, shards: ids }));
    assert.ok(moreChunks.length > count / 1000, 'the pages are not copied into one buffer');
  }
});
