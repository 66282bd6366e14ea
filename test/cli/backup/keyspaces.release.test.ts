// Backs up three real nodes with a keyspace, and restores them into new ones.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { httpKeyspaceService } from '../../../src/cli/keyspace/http-keyspaces.ts';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import type {
  KeyspaceCursor,
  KeyspaceKey,
} from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { EMPTY, toHex, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const WITHIN_MS = 60_000;
const LEASES = [{ id: -(2n ** 63n), ttlSeconds: 3600 }];
const REVISIONS = { createRevision: 2, modRevision: 9, version: 3 };
/** The large ones end a page each, so the longest key becomes a cursor. */
const KEYS: readonly KeyspaceKey[] = [
  { key: utf8('leased'), value: EMPTY, ...REVISIONS, lease: -(2n ** 63n) },
  ...[0xfd, 0xfe, 0xff].map((byte) => {
    const [key, value] = [Buffer.alloc(4096, byte), Buffer.alloc(1_500_000, byte)];
    return { key, value, ...REVISIONS, lease: 0n };
  }),
];

const clock = new SystemClock();
const limit = () => ({ deadline: clock.now() + WITHIN_MS });
const digestOf = ({ key, value, ...rest }: KeyspaceKey) => {
  const { createRevision, modRevision, version, lease } = rest;
  const hash = createHash('sha256').update(value).digest('hex');
  return [toHex(key), hash, createRevision, modRevision, version, lease];
};

async function start(nodes: PlainNodes) {
  await Promise.all([0, 1, 2].map((index) => nodes.start(index)));
  await nodes.untilReady([0, 1, 2], WITHIN_MS);
  const keyspaces = httpKeyspaceService({ endpoints: nodes.urls() }, clock);
  const mkv = async (...args: string[]): Promise<string> => {
    const environment = { MKV_ENDPOINT: nodes.urls().join() };
    const { code, out, notes } = await runMkv(args, { environment });
    assert.equal(code, 0, notes);
    return out;
  };
  const assertContent = async (name: string): Promise<void> => {
    const keys: KeyspaceKey[] = [];
    for (let after: KeyspaceCursor | undefined, isLast = false; !isLast;) {
      const page = await keyspaces.read({ name, after }, limit());
      keys.push(...page.keys);
      after = { revision: page.revision, lastKey: keys.at(-1)?.key ?? EMPTY };
      ({ isLast } = page);
    }
    assert.deepEqual(keys.map(digestOf), KEYS.map(digestOf));
    assert.deepEqual(await keyspaces.leases(name, limit()), LEASES);
    assert.equal((await keyspaces.status(name, limit())).quotaBytes, 2 ** 26);
  };
  return { keyspaces, mkv, assertContent };
}

test('mkv backs up a keyspace, and restores it with its cluster or alone', async (t) => {
  const location = await makeDirectory();
  const oldNodes = await PlainNodes.prepare({ nodes: 3 });
  const flags = ['--cluster-id', 'restored', '--await-restore'];
  const newNodes = await PlainNodes.prepare({ nodes: 3, flags });
  t.after(() => Promise.all([oldNodes.close(), newNodes.close(), removeDirectory(location)]));

  const old = await start(oldNodes);
  const [name, source] = ['k', 'test'];
  await old.mkv('set', 'native', 'value');
  await old.keyspaces.create({ name, quotaBytes: 2 ** 26, from: { source, revision: 9 } }, limit());
  for (const key of KEYS) {
    await old.keyspaces.load({ name, source, leases: LEASES, keys: [key] }, limit());
  }
  await old.keyspaces.open({ name, source }, limit());
  assert.match(await old.mkv('backup', 'create', location), /: 5 keys \(.*, with 1 keyspace\)/);
  await oldNodes.killAll();
  assert.match(await old.mkv('backup', 'list', location), /KEYSPACES\n.* 1\n$/);
  const verified = await old.mkv('backup', 'verify', location);
  assert.match(verified, /\n {2}Keyspace k: 4 keys and 1 lease \(.*\) at revision 11\n$/);

  const restored = await start(newNodes);
  assert.match(await restored.mkv('restore', location, '--dry-run'), /^Would restore backup/);
  assert.deepEqual(await restored.keyspaces.list(limit()), []);
  assert.match(await restored.mkv('restore', location), /^Restored backup .* with 1 keyspace/);
  await restored.assertContent(name);
  assert.match(await restored.mkv('get', 'native'), /^value/);

  const alone = await restored.mkv('restore', location, '--keyspace', name, '--as', 'copy');
  assert.match(alone, /^Restored keyspace k as copy from backup .*: 4 keys and 1 lease/);
  await restored.assertContent('copy');
});
