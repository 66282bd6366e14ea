// `mkv` on a node that creates the keyspace `default` at its first etcd call.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';

test('a write of mkv creates the keyspace default, but a read does not', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 1 });
  t.after(() => nodes.close());
  await nodes.start(0, '--max-replicas', '1', '--create-default-keyspace');
  await nodes.untilReady([0], 60_000);
  const mkv = (line: string) =>
    runMkv(['--timeout=60s', '-e', nodes.url(0), ...line.split(' '), '--keyspace', 'default'], {
      environment: {},
    });
  for (const read of ['get k', 'scan', 'export', 'watch k'])
    assert.match((await mkv(read)).notes, /Keyspace default does not exist/, read);
  assert.equal((await mkv('set k v')).code, 0);
  assert.equal((await mkv('get k')).out, 'v');
});
