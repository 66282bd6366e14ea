// A drain can finish before load balancers have noticed it, so the node must not just vanish.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NODE_EXIT_CODES } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';

const WITHIN_MS = 60_000;

test('a node whose store was removed fails readiness, serves, and exits gracefully', async (context) => {
  const nodes = await PlainNodes.prepare({ nodes: 2 });
  context.after(() => nodes.close());
  const flags = ['--initial-prophet', `node0=${nodes.peerAddress(0)}`, '--max-replicas', '1'];
  await nodes.start(0, ...flags);
  await nodes.untilReady([0], WITHIN_MS);
  await nodes.start(1, ...flags, '--roles', 'data', '--ready-when-replicated');
  await nodes.untilReady([1], WITHIN_MS);

  const { stores } = JSON.parse((await call(`${nodes.url(0)}/v1/stores`)).body);
  const { id } = stores.find(({ name }: { name: string }) => name === 'node1');
  await call(`${nodes.url(0)}/v1/stores/${id}/drain`, { method: 'POST' });
  await until({ what: 'the node learns of its removal', withinMs: WITHIN_MS }, () =>
    /was removed/.test(nodes.output(1)) ? '' : nodes.output(1),
  );
  assert.equal((await call(`${nodes.url(1)}/readyz`)).status, 503);
  const put = await call(`${nodes.url(1)}/v1/kv/key`, { method: 'PUT', body: 'value' });
  assert.ok(put.status < 300, put.body);

  assert.equal((await nodes.stop(1)).code, NODE_EXIT_CODES.storeRemoved);
  assert.match(nodes.output(1), /Node has stopped/);
});
