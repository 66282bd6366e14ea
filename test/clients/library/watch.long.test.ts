// A watch and a lock over real connections, while their node is frozen and their shard splits.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../src/client/connect.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';

const PATIENCE_MS = 60_000;

test('a watch and a lock survive the loss of their node and a split', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 3 });
  t.after(() => nodes.close());
  await Promise.all([0, 1, 2].map((index) => nodes.start(index)));
  await nodes.untilReady([0, 1, 2], PATIENCE_MS);
  const options = { discover: false, timeoutMs: PATIENCE_MS };
  await using kv = await connect({ endpoints: nodes.urls(), ...options });
  await using writer = await connect({ endpoints: nodes.urls().slice(1), ...options });
  await until({ what: 'the cluster version', withinMs: PATIENCE_MS }, () =>
    writer.put('probe', '', { ttlMs: 1 }).then(() => '', String),
  );

  const lock = await kv.lock('lock', { ttlMs: PATIENCE_MS });
  const watch = kv.watch({ prefix: 'k' });
  await watch.ready;
  const seen: Record<string, string[]> = { k1: [], k3: [] };
  const following = (async () => {
    for await (const { name, text } of watch) seen[name]?.push(text);
  })();
  const writeBoth = async (value: string): Promise<void> => {
    const puts = Object.keys(seen).map((key) => ({ type: 'put', key, value }) as const);
    assert.equal((await writer.batch([...puts, lock.check])).applied, true);
    await until({ what: `the events of ${value}`, withinMs: PATIENCE_MS }, () =>
      Object.values(seen).every((values) => values.includes(value)) ? '' : JSON.stringify(seen),
    );
  };

  await writeBoth('start');
  nodes.signal(0, 'SIGSTOP');
  await writeBoth('frozen');
  await nodes.kill(0);
  await until({ what: 'a split', withinMs: PATIENCE_MS }, async () => {
    const request = { method: 'POST', body: JSON.stringify({ key: 'k2' }) } as const;
    const { status, body } = await call(`${nodes.url(1)}/v1/shards/split`, request);
    return status < 300 ? '' : body;
  });
  await writeBoth('split');
  assert.equal(lock.signal.aborted, false);
  await lock.release();
  assert.equal(await writer.get('lock'), undefined);
  watch.close();
  await following;
  const expected = ['start', 'frozen', 'split'];
  assert.deepEqual(seen, { k1: expected, k3: expected });
});
