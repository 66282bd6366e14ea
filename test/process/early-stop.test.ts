// A node that is told to stop while it still starts. In a container it is process 1, which ignores
// signals that it has no handler for: somebody would wait for it until the grace period is over.

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { PlainNodes } from './plain-nodes.ts';
import { until } from './until.ts';

const HEARS = 'hears SIGTERM';
/** Runs in the node before its program, and says when that begins to listen. */
const WATCH = `process.on('newListener', (name) => name === 'SIGTERM' && console.error('${HEARS}'));`;
const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(WATCH)}`;

describe('a stop during the start', { timeout: 60_000 }, () => {
  let nodes: PlainNodes | undefined;
  after(() => nodes?.close());

  test('a node ends by itself before it has opened its storage', async () => {
    nodes = await PlainNodes.prepare({ nodes: 1, start: { environment: { NODE_OPTIONS } } });
    const node = await nodes.start(0);
    await until({ what: 'a handler for signals', withinMs: 30_000, pollMs: 1 }, () =>
      node.output().includes(HEARS) ? '' : 'none yet',
    );
    node.signal('SIGTERM');
    assert.deepEqual(await node.ended, { code: 0, signal: undefined });
    assert.doesNotMatch(node.output(), /Storage opened/);
  });
});
