// Prophet's membership changes between real processes, while a client writes and reads.

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { type Client, connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { NODE_EXIT_CODES } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { readStores, replicationProblem } from '../../harness/cluster-views.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import {
  addMember,
  cachedStart,
  listMembers,
  PATIENCE_MS,
  prophet,
  replaceLost,
  runProphet,
  untilVoters,
} from '../../harness/prophet-members.ts';
import { pause, until } from '../../harness/until.ts';

const KEYS = 10;
const PACE_MS = 20;
const FLAGS = ['--prepare-after', '1s', '--store-down-after', '2s'];

describe("Prophet's members", { concurrency: true }, () => {
  test('a member that lost its disk exits with code 6, is replaced, and votes again', async (t) => {
    const nodes = await PlainNodes.prepare({ nodes: 3, flags: FLAGS, start: cachedStart() });
    t.after(() => nodes.close());
    for (const index of [0, 1, 2]) await nodes.start(index);
    await nodes.untilReady([0, 1, 2], PATIENCE_MS);
    await whileWriting(nodes.urls(), async () => {
      await untilVoters(nodes, [0, 1, 2]);
      await wipe(nodes, 1);
      await assertRejected(nodes, { index: 1, flags: [] });
      assert.match(await replaceLost(nodes, 'node1'), /If its node is stopped, start it/);
      await nodes.start(1);
      await untilVoters(nodes, [0, 1, 2]);
      await until({ what: 'three replicas', withinMs: PATIENCE_MS }, async () => {
        const stores = await readStores(nodes.url(0));
        const newest = new Map(stores.map(({ name, id }) => [name, id]));
        if (stores.length < 4) return 'the new store';
        return await replicationProblem(nodes.url(0), { live: [...newest.values()], replicas: 3 });
      });
      const healthy = await prophet(nodes, 'replace', 'node0');
      assert.match(healthy.notes, /node0 is up: only a member that is down can be replaced/);
      assert.match((await prophet(nodes, 'remove', 'node2')).notes, /Add --join/);

      // Without node2, a change commits only with the vote of the new node1.
      await nodes.kill(2);
      await runProphet(nodes, 'remove', 'node2', '--force');
      await untilVoters(nodes, [0, 1]);
    });
  });

  test('one member grows to three, survives a wiped founder, and shrinks to another', async (t) => {
    const nodes = await PlainNodes.prepare({
      nodes: 4,
      flags: [...FLAGS, '--max-replicas', '1'],
      start: cachedStart(),
    });
    t.after(() => nodes.close());
    const founder = ['--initial-prophet', `node0=${nodes.peerAddress(0)}`];
    const flags = new Map<number, readonly string[]>([
      [0, [...founder, '--roles', 'prophet']],
      [3, founder],
    ]);
    const flagsOf = (index: number): readonly string[] => must(flags.get(index), 'It has flags');
    for (const index of [0, 3]) await nodes.start(index, ...flagsOf(index));
    await nodes.untilReady([0, 3], PATIENCE_MS);
    await whileWriting([nodes.url(3)], async () => {
      const unsafe = await prophet(nodes, 'add', 'node1', nodes.peerAddress(1));
      assert.equal(unsafe.code, 1);
      assert.match(unsafe.notes, /second cluster\. Add --join to the configuration of node0/);
      for (const index of [1, 2]) {
        const options = await addMember(nodes, `node${index}`, nodes.peerAddress(index), '--force');
        flags.set(index, [...options, '--roles', 'prophet']);
        await nodes.start(index, ...flagsOf(index));
      }
      await untilVoters(nodes, [0, 1, 2]);

      await wipe(nodes, 0);
      await assertRejected(nodes, { index: 0, flags: flagsOf(0) });
      await replaceLost(nodes, 'node0');
      await rm(nodes.dataDirectory(0), { recursive: true });
      await nodes.start(0, ...flagsOf(0), '--join');
      await untilVoters(nodes, [0, 1, 2]);

      const last = await shrinkToOne(nodes);
      await Promise.all([...flags.keys()].map((index) => nodes.stop(index)));
      for (const index of flags.keys()) await nodes.start(index, ...flagsOf(index));
      await nodes.untilReady([last, 3], PATIENCE_MS);
      // Each node must find the one member, and the removed founder must not found anything.
      for (const url of nodes.urls()) await untilVoters({ urls: () => [url] }, [last]);
      const stores = await readStores(nodes.url(3));
      assert.equal(stores.map(({ name }) => name).join(), 'node3');
    });
  });
});

/** Removes the leader and one more, so that the founder is gone. Resolves with who is left. */
async function shrinkToOne(nodes: PlainNodes): Promise<number> {
  const leader = (await listMembers(nodes)).find(({ isLeader }) => isLeader)?.name;
  const last = leader === 'node2' ? 1 : 2;
  const removed = new Set([must(leader, 'Prophet has a leader'), 'node0', `node${3 - last}`]);
  for (const name of removed) await runProphet(nodes, 'remove', name);
  await untilVoters(nodes, [last]);
  assert.match((await prophet(nodes, 'remove', `node${last}`)).notes, /last voting member/);
  return last;
}

async function wipe(nodes: PlainNodes, index: number): Promise<void> {
  await nodes.kill(index);
  await rm(nodes.dataDirectory(index), { recursive: true });
}

async function assertRejected(
  nodes: PlainNodes,
  { index, flags }: { readonly index: number; readonly flags: readonly string[] },
): Promise<void> {
  const { ended } = await nodes.start(index, ...flags);
  await until({ what: `node${index} exits`, withinMs: PATIENCE_MS }, () =>
    nodes.isRunning(index) ? nodes.output(index) || 'its output' : '',
  );
  assert.equal((await ended).code, NODE_EXIT_CODES.forgottenMember, nodes.output(index));
  assert.match(nodes.output(index), new RegExp(`mkv prophet replace node${index}`));
}

/** Fails if one operation of the client library fails, or reads anything but the last write. */
async function whileWriting(
  endpoints: readonly string[],
  scenario: () => Promise<void>,
): Promise<void> {
  const client = await connect({ endpoints, timeoutMs: PATIENCE_MS });
  const values = new Map<string, string>();
  let isDone = false;
  const write = async (): Promise<void> => {
    for (let number = 0; !isDone; number += 1) {
      const key = `key${number % KEYS}`;
      await client.put(key, String(number));
      values.set(key, String(number));
      await assertValues(client, values);
      await pause(PACE_MS);
    }
  };
  const run = scenario().finally(() => {
    isDone = true;
  });
  try {
    // Both must end before the nodes are closed, or the scenario could start another one.
    for (const result of await Promise.allSettled([run, write()])) {
      if (result.status === 'rejected') throw result.reason;
    }
    assert.ok(values.size > 0);
    await assertValues(client, values);
  } finally {
    await client.close();
  }
}

async function assertValues(client: Client, values: ReadonlyMap<string, string>): Promise<void> {
  const found = await Promise.all([...values.keys()].map((key) => client.get(key)));
  assert.deepEqual(
    found.map((item) => item?.text),
    [...values.values()],
  );
}
