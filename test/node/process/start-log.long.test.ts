import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';

test('a node logs the memory budget in effect, after the cap', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 1 });
  t.after(() => nodes.close());
  const node = await nodes.start(0, '--memory', '1TiB');
  await until({ what: 'the start-up line', withinMs: 60_000 }, () =>
    node.output().includes('Node has started') ? '' : 'none yet',
  );
  const budget = /"memory":"4 GiB","requestBudget":"512 MiB","responseBudget":"128 MiB"/;
  assert.match(node.output(), budget);
});
