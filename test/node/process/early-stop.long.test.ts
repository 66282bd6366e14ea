// A node that receives SIGTERM during start-up. In a container it is process 1, which ignores
// signals without a handler, so Kubernetes would wait for the whole grace period.

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { PlainNodes } from '../../harness/plain-nodes.ts';

/**
 * Preloaded into the node. It sends the signal itself, so that the start cannot outrun the test.
 */
const WATCH = `process.on('newListener', function onListener(name) {
  if (name !== 'SIGTERM') return;
  process.off('newListener', onListener);
  process.nextTick(() => process.kill(process.pid, 'SIGTERM'));
});`;
const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(WATCH)}`;

describe('a stop during the start', { timeout: 60_000 }, () => {
  let nodes: PlainNodes | undefined;
  after(() => nodes?.close());

  test('a node exits gracefully before it has opened its storage', async () => {
    nodes = await PlainNodes.prepare({ nodes: 1, start: { environment: { NODE_OPTIONS } } });
    const node = await nodes.start(0);
    assert.deepEqual(await node.ended, { code: 0, signal: undefined });
    assert.doesNotMatch(node.output(), /Storage opened/);
  });
});
