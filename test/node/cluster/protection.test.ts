// A cluster whose nodes have all run with `--auth` does not open by accident.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { MAX_AGE_MS, PolicyCluster } from './policy-cluster.ts';

const NAMES = ['n1', 'n2', 'n3', 'n4'];
const SOCKET = {};

/** The nodes in `open` run without `--auth`, as of their next start. */
async function start(...first: readonly string[]) {
  const open = new Set(first);
  const cluster = await PolicyCluster.start({
    configOf: (name) => ({
      tlsMode: 'require',
      ...(!open.has(name) && { auth: { maxAgeMs: MAX_AGE_MS } }),
    }),
  });
  const { nodes } = cluster;
  await nodes.run(3000);
  const serves = (name: string): boolean =>
    nodes.member(name).node.access.connect(SOCKET).credentialOf(undefined).allows('read');
  const restart = async (name: string): Promise<void> => {
    await nodes.settle(nodes.member(name).node.stop());
    await nodes.killAndRestart(name);
    await nodes.run(6000);
  };
  const recorded = (): readonly string[] =>
    NAMES.filter((name) => nodes.member(name).node.admin.health().isProtected);
  return { cluster, nodes, open, serves, restart, recorded };
}

test('a node without --auth serves nobody in a protected cluster, from its first moment', async () => {
  const { cluster, nodes, open, serves } = await start();
  open.add('n4');
  cluster.isolate('n4');
  for (const state of [nodes.member('n4').state, new MemoryState()]) {
    await nodes.settle(nodes.member('n4').node.stop());
    await nodes.killAndRestart('n4', state);
    assert.equal(serves('n4'), false);
  }
  cluster.isolate();
  await nodes.run(10_000);
  assert.equal(serves('n4'), false);
  const { isReady, checks } = nodes.member('n4').node.admin.health();
  assert.equal(isReady, false);
  assert.match(checks.find(({ name }) => name === 'auth')?.problem ?? '', /mkv unprotect/);

  const result = await cluster.call('n1', (service, context) => service.unprotect(context));
  assert.deepEqual([result, serves('n4')], [{ pendingNodes: [] }, true]);
  await nodes.untilReady();
});

test('the record follows rolling restarts to --auth and back, and waits for every node', async () => {
  const { cluster, nodes, open, serves, restart, recorded } = await start('n4');
  assert.deepEqual([recorded(), serves('n4')], [[], true]);
  cluster.isolate('n4');
  await nodes.run(10_000);
  assert.deepEqual(recorded(), []);
  cluster.isolate();
  open.clear();
  await restart('n4');
  assert.deepEqual(recorded(), NAMES);

  await cluster.call('n2', (service, context) => service.unprotect(context));
  await nodes.run(10_000);
  // A restart that still has `--auth` does not undo the command.
  await restart('n1');
  for (const name of NAMES) {
    open.add(name);
    await restart(name);
    assert.deepEqual([recorded(), serves(name)], [[], true], name);
  }
  for (const name of NAMES) {
    open.delete(name);
    await restart(name);
  }
  assert.deepEqual(recorded(), NAMES);
});

test('the record returns after a day if no node has dropped --auth', async () => {
  const { cluster, nodes, recorded } = await start();
  await cluster.call('n2', (service, context) => service.unprotect(context));
  for (const { clock } of nodes.members.values()) {
    const wallNow = clock.wallNow.bind(clock);
    clock.wallNow = () => wallNow() + 24 * 3_600_000;
  }
  await nodes.run(3000);
  assert.deepEqual(recorded(), NAMES);
});
