import assert from 'node:assert/strict';
import { afterEach, describe, test } from 'node:test';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { until } from '../harness/until.ts';
import { NodeKeeper } from './node-keeper.ts';

const PATIENCE_MS = 30_000;

describe('the node keeper', { timeout: 120_000 }, () => {
  let close = async (): Promise<void> => {};
  afterEach(async () => {
    await close();
  });

  test('restarts a node, and reports the exit unless it was requested or expected', async () => {
    const findings: string[] = [];
    const nodes = await PlainNodes.prepare({ nodes: 1 });
    const keeper = new NodeKeeper({ nodes, onFinding: (sentence) => findings.push(sentence) });
    close = async () => {
      keeper.close();
      await nodes.close();
    };
    await keeper.startAll();
    await nodes.untilAlive(0, PATIENCE_MS);

    // Two faults keep it down, so that the first that ends does not start it.
    const lifts = [
      await keeper.takeDown(0, { politely: true }),
      await keeper.takeDown(0, { politely: false }),
    ];
    await lifts[0]?.();
    assert.equal(nodes.isRunning(0), false);
    await lifts[1]?.();
    await nodes.untilAlive(0, PATIENCE_MS);

    const forgive = keeper.excuse(0);
    await nodes.kill(0);
    await until({ what: 'it runs again', withinMs: PATIENCE_MS }, () =>
      nodes.isRunning(0) ? '' : 'it does not',
    );
    assert.deepEqual(findings, []);
    await forgive();

    await nodes.untilAlive(0, PATIENCE_MS);
    await nodes.kill(0);
    await until({ what: 'it runs again', withinMs: PATIENCE_MS }, () =>
      nodes.isRunning(0) ? '' : 'it does not',
    );
    assert.match(findings.join('\n'), /^node0 exited unexpectedly with SIGKILL\. Its last output:/);
    assert.equal(findings.length, 1);
  });

  test('freezes a node, which stays alive but does nothing', async () => {
    const nodes = await PlainNodes.prepare({ nodes: 1 });
    const keeper = new NodeKeeper({ nodes, onFinding: assert.fail });
    close = async () => {
      keeper.close();
      await nodes.close();
    };
    await keeper.startAll();
    await nodes.untilAlive(0, PATIENCE_MS);
    const thaw = await keeper.freeze(0);
    const answer = await fetch(`${nodes.url(0)}/livez`, { signal: AbortSignal.timeout(300) }).catch(
      () => undefined,
    );
    assert.equal(answer, undefined);
    assert.ok(nodes.isRunning(0));
    await thaw();
    await nodes.untilAlive(0, PATIENCE_MS);
  });
});
