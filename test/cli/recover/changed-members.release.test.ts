// `mkv recover` on real nodes whose Prophet has other members than `--initial-prophet` founded.

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { runRecover } from '../../../src/recover/program.ts';
import { readShards, readStores, replicationProblem } from '../../harness/cluster-views.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import {
  addMember,
  cachedStart,
  PATIENCE_MS,
  replaceLost,
  untilVoters,
} from '../../harness/prophet-members.ts';
import { until } from '../../harness/until.ts';

const ALL = [0, 1, 2];
/** With two replicas, one lost node costs a shard its majority, but not Prophet. */
const FLAGS = ['--max-replicas', '2', '--prepare-after', '1s', '--store-down-after', '2s'];

test('a cluster that has grown is recovered, with and without a majority of Prophet', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: ALL.length, flags: FLAGS, start: cachedStart() });
  t.after(() => nodes.close());
  const founder = ['--initial-prophet', `node0=${nodes.peerAddress(0)}`];
  await nodes.start(0, ...founder);
  await nodes.untilAlive(0, PATIENCE_MS);
  await untilVoters(nodes, [0]);
  for (const index of [1, 2]) {
    const options = await addMember(nodes, `node${index}`, nodes.peerAddress(index), '--force');
    await nodes.start(index, ...options);
  }
  await untilVoters(nodes, ALL);
  await write(nodes, 'first');

  // Prophet keeps its majority, and with it the membership that no configuration lists.
  const lost = await addedHolder(nodes);
  const left = ALL.filter((index) => index !== lost);
  const kept = await recover(nodes, left);
  assert.match(kept, /Prophet: unchanged/);
  assert.match(kept, /mkv prophet replace/);
  const once = [...founder, '--join', '--cluster-id', 'process-test-recovered-1'];
  for (const index of left) await nodes.start(index, ...once);
  await nodes.untilReady(left, PATIENCE_MS);
  assert.equal((await call(`${nodes.url(0)}/v1/kv/key`)).body, 'first');
  await replaceLost(nodes, `node${lost}`);
  await nodes.start(lost, ...once);
  await untilVoters(nodes, ALL);
  await write(nodes, 'second');

  // Only an added member is left: it founds Prophet again, and the membership starts over.
  const last = await addedHolder(nodes);
  assert.match(await recover(nodes, [last]), /Prophet: 1 of 3 members survived/);
  const members = ['--initial-prophet', `node${last}=${nodes.peerAddress(last)}`];
  await nodes.start(last, ...members, '--join', '--cluster-id', 'process-test-recovered-2');
  await nodes.untilReady([last], PATIENCE_MS);
  await untilVoters(nodes, [last]);
  await nodes.start(0, ...(await addMember(nodes, 'node0', nodes.peerAddress(0))));
  await untilVoters(nodes, [0, last]);
  await nodes.untilReady([0], PATIENCE_MS);
  assert.equal((await call(`${nodes.url(0)}/v1/kv/key`)).body, 'second');
});

/** Writes once the shard has two voters, so that both have the value. */
async function write(nodes: PlainNodes, body: string): Promise<void> {
  await until({ what: 'two replicas', withinMs: PATIENCE_MS }, async () => {
    const stores = await readStores(nodes.url(0));
    const live = stores.filter(({ state }) => state === 'up').map(({ id }) => id);
    if (live.length !== ALL.length) return JSON.stringify(stores);
    return await replicationProblem(nodes.url(0), { live, replicas: 2 });
  });
  const { status } = await call(`${nodes.url(0)}/v1/kv/key`, { method: 'PUT', body });
  assert.ok(status < 300, `Status ${status}`);
}

/** A node besides the founder that holds a voter of the only shard. */
async function addedHolder(nodes: PlainNodes): Promise<number> {
  const [shard] = await readShards(nodes.url(0));
  const holder = (await readStores(nodes.url(0))).find(
    ({ id, name }) =>
      name !== 'node0' &&
      shard?.replicas.some(({ storeId, role }) => storeId === id && role === 'voter'),
  );
  return Number(must(holder, 'An added node holds the shard').name.slice('node'.length));
}

/** Kills all nodes, deletes the disks of those that are not left, and resolves with the output. */
async function recover(nodes: PlainNodes, left: readonly number[]): Promise<string> {
  await nodes.killAll();
  const lost = ALL.filter((index) => !left.includes(index));
  for (const index of lost) await rm(nodes.dataDirectory(index), { recursive: true });
  let output = '';
  const print = (text: unknown): void => {
    output += String(text);
  };
  const terminal = { out: print, note: print, flush: async () => undefined };
  const run = async (...args: readonly string[]): Promise<void> => {
    assert.equal(await runRecover(args, { terminal, ask: async () => undefined }), 0, output);
  };
  const reportOf = (index: number): string => `${nodes.dataDirectory(index)}.report`;
  const plan = join(nodes.dataDirectory(0), '..', 'the.plan');
  for (const index of left)
    await run('collect', nodes.dataDirectory(index), '--to', reportOf(index));
  const names = lost.map((index) => `node${index}`).join(',');
  await run('plan', ...left.map(reportOf), '--lost', names, '--to', plan);
  for (const index of left) await run('apply', nodes.dataDirectory(index), '--plan', plan, '--yes');
  return output;
}
