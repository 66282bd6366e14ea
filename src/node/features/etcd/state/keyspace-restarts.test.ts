// A replica that restarts or installs a snapshot rebuilds its index from the records. It must then
// apply every command like one that never did.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { SeededRandom } from '../../../../lib/kernel/random.ts';
import { finish } from '../../../../lib/kernel/steps.ts';
import { type RequestOpInit, TxnRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import {
  type KeyspaceCommandInit,
  KeyspaceOutcome,
  KeyspacePhase,
  KeyspaceState,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { readFailure } from '../../../core/storage/engine-errors.ts';
import { OverlayBatch } from '../../../core/storage/overlay-batch.ts';
import { MemoryEngine } from '../../../core/storage/testing/memory-engine.ts';
import { contentOf, engineReader, stampOf } from '../../kv/testing/machine-harness.ts';
import { encodeKeyspaceCommand } from './commands.ts';
import type { Content } from './content.ts';
import { KeyspaceMachine } from './keyspace-machine.ts';
import { spilledRanges } from './records.ts';

type Action = KeyspaceCommandInit['action'];

function randomAction(random: SeededRandom, { state, isPurgingSpare }: KeyspaceMachine): Action {
  const pick = <Item>(...items: Item[]): Item => items[random.below(items.length)] as Item;
  const key = () => utf8(pick('a', 'b', 'c', 'd', 'e'));
  const id = () => BigInt(1 + random.below(3));
  const lease = () => ({ id: id(), ttlSeconds: 1 + random.below(5) });
  const revision = () => state.revision - random.below(6);
  const value = () => new Uint8Array(pick(0, 1, 200));
  const request = () =>
    pick(
      {
        case: 'requestPut',
        value: { key: key(), value: value(), lease: pick(0n, 0n, id()) },
      } as const,
      { case: 'requestPut', value: { key: key(), ignoreValue: true, ignoreLease: true } } as const,
      { case: 'requestDeleteRange', value: { key: key(), rangeEnd: pick(EMPTY, key()) } } as const,
    );
  const txn = (): Action => {
    const success = Array.from({ length: 1 + random.below(3) }, () => ({ request: request() }));
    return { case: 'txn', value: TxnRequest.encode({ success }) };
  };
  const load = (source: string, modRevision: number): Action => {
    const numbers = { createRevision: 1, modRevision: Math.max(1, modRevision), version: 1 };
    const kvs = [{ key: key(), value: value(), lease: pick(0n, id()), ...numbers }];
    return { case: 'load', value: { source, leases: [lease()], kvs } };
  };
  if (isPurgingSpare && random.below(2) === 0)
    return { case: 'purgeSpare', value: { leases: [lease()] } };
  switch (state.phase) {
    case KeyspacePhase.UNSPECIFIED:
      return {
        case: 'create',
        value: { ...KeyspaceState.decode(EMPTY), quotaBytes: 3000, source: pick('', 's') },
      };
    case KeyspacePhase.DELETING:
      return { case: 'purge', value: { leases: [lease()] } };
    case KeyspacePhase.LOADING:
      if (random.below(3) > 0) {
        const modRevision = state.revision + random.below(3) - 1;
        const kvs = Array.from({ length: 3 }, () => {
          const numbers = { createRevision: 1, modRevision, version: pick(0, 1, 2) };
          return { key: key(), value: value(), lease: pick(0n, id()), ...numbers };
        });
        const leases = [lease(), { ...lease(), ttlSeconds: 0 }];
        const order = { sequence: state.amended + pick(0, 1, 1, 1, 2), revision: modRevision };
        return { case: 'amend', value: { source: 's', leases, kvs, ...order } };
      }
      return random.below(4) > 0 ? load('s', revision()) : { case: 'open', value: 's' };
  }
  if (random.below(60) === 0) return { case: 'delete', value: true };
  if (random.below(30) === 0)
    return { case: 'configure', value: { readOnly: random.below(4) === 0 } };
  if (random.below(30) === 0) {
    const from = { source: pick('r', 's'), revision: pick(3, state.revision + 20) };
    return { case: 'replace', value: { ...from, settings: { quotaBytes: pick(300, 3000, 3000) } } };
  }
  if (state.spare !== undefined && random.below(3) === 0) {
    const { source, revision } = state.spare;
    if (random.below(4) > 0) return load(source, revision - random.below(6));
    return { case: pick('open', 'open', 'discard'), value: source };
  }
  if (random.below(2) === 0) return txn();
  return pick<Action>(
    { case: 'grant', value: lease() },
    { case: pick('renew', 'revoke'), value: id() },
    { case: 'expire', value: { leases: [lease(), lease()] } },
    { case: 'compact', value: revision() },
    { case: 'trim', value: Math.max(0, revision()) },
    { case: pick('compact', 'trim'), value: state.revision + random.below(2) },
  );
}

function memoryOf(machine: KeyspaceMachine) {
  const { state, spare, isPurgingSpare } = machine;
  const serving = contentMemoryOf(machine, state.phase === KeyspacePhase.DELETING);
  return [serving, spare && contentMemoryOf(spare, isPurgingSpare)];
}

function contentMemoryOf(
  { revisions, leases }: Pick<Content, 'revisions' | 'leases'>,
  isPurged: boolean,
) {
  const changes = [...revisions.changesFrom({ revision: 0, subRevision: 0 })];
  const all = Array.from(leases.all(), ({ id, deadline, keys }) => {
    // No command reads the keys of a lease while they are purged.
    const names = isPurged
      ? []
      : Array.from(keys, (keyId) => revisions.index.latestOf(keyId).key).sort();
    return `${id} ${deadline} ${names}`;
  });
  return {
    usage: [revisions.stored, revisions.charged, revisions.live, revisions.keys],
    log: changes.map(({ revision, subRevision }) => [revision, subRevision]),
    leases: all.sort(),
  };
}

test('a keyspace that restarts has the same results, memory and records as one that does not', async () => {
  const random = new SeededRandom(1);
  const open = () => new KeyspaceMachine(7, { now: () => 0 });
  const replicaOf = () => {
    const engine = new MemoryEngine();
    return { engine, batch: new OverlayBatch(engine), machine: open() };
  };
  const [steady, restarting] = [replicaOf(), replicaOf()];
  const flush = async ({ engine, batch, machine }: typeof steady) => {
    machine.flush(batch);
    await engine.write(batch.operations());
    batch.truncate(0);
  };
  const phases = new Set<number>();
  for (let index = 1; index <= 4000; index += 1) {
    const action = randomAction(random, steady.machine);
    const session = { ...stampOf(1 + random.below(2), index), acknowledgedBelow: index - 1 };
    const command = encodeKeyspaceCommand({
      session,
      timestamp: index * 200,
      action,
      isSliced: index % 3 > 0,
    });
    if (random.below(4) === 0) {
      // A crash within the command, after its first records have reached the disk.
      await flush(restarting);
      const { engine, batch, machine } = restarting;
      const steps = machine.apply({ term: 1, index }, command, batch);
      for (let count = random.below(6); count > 0; count -= 1) steps.next();
      machine.spill(batch);
      await engine.write(batch.operations());
      batch.truncate(0);
      await machine.load(engineReader(engine));
    }
    const [expected, actual] = [steady, restarting].map(({ machine, batch }) => {
      const result = finish(machine.apply({ term: 1, index }, command, batch));
      // A recovery.
      if (index % 37 === 0) machine.recoverAbove({ revision: 0, id: 1n });
      return result;
    });
    assert.deepEqual(actual, expected, `result ${index}`);
    phases.add(steady.machine.state.phase);
    if (random.below(3) > 0) continue;
    await flush(restarting);
    if (random.below(2) === 0) restarting.machine = open();
    await restarting.machine.load(engineReader(restarting.engine));
    assert.deepEqual(memoryOf(restarting.machine), memoryOf(steady.machine), `memory ${index}`);
    if (random.below(10) > 0) continue;
    await flush(steady);
    assert.deepEqual(await contentOf(restarting.engine), await contentOf(steady.engine));
  }
  assert.equal(phases.size, 4);
  assert.ok(steady.machine.state.generation > 20, 'contents were replaced');
});

test('a restart between the trims of one revision changes neither usage nor records', async () => {
  const contents = [];
  for (const restarts of [false, true]) {
    const engine = new MemoryEngine();
    const machine = new KeyspaceMachine(7, { now: () => 0 });
    const seen: unknown[] = [];
    const apply = async (action: Action) => {
      const batch = new OverlayBatch(engine);
      const command = encodeKeyspaceCommand({ action, isSliced: true });
      finish(machine.apply({ term: 1, index: 1 }, command, batch));
      machine.flush(batch);
      await engine.write(batch.operations());
      if (restarts && action?.case === 'trim') await machine.load(engineReader(engine));
      seen.push([machine.trimmed, machine.revisions.charged, { ...machine.revisions.stored }]);
    };
    const write = (...requests: RequestOpInit['request'][]) => {
      const success = requests.map((request) => ({ request }));
      return apply({ case: 'txn', value: TxnRequest.encode({ success }) });
    };
    const put = (key: number) => ({ case: 'requestPut', value: { key: utf8(`${key}`) } }) as const;
    await apply({ case: 'create', value: { id: 1n, quotaBytes: 2 ** 30 } });
    for (let first = 0; first < 2500; first += 125)
      await write(...Array.from({ length: 125 }, (_, at) => put(first + at)));
    await write({ case: 'requestDeleteRange', value: { key: utf8('0'), rangeEnd: utf8('a') } });
    const deletedAt = machine.state.revision;
    await write(put(1));
    for (const revision of [deletedAt, deletedAt + 1]) {
      await apply({ case: 'compact', value: revision });
      for (const _ of 'ab') await apply({ case: 'trim', value: revision });
    }
    assert.ok(JSON.stringify(seen).includes(`{"revision":${deletedAt},"subRevision":2000}`));
    assert.equal(machine.revisions.stored.sizeBytes, 1);
    contents.push({ seen, records: await contentOf(engine) });
  }
  assert.deepEqual(contents[1], contents[0]);
});

test('a restart ignores the records that were spilled after an unflushed switch', async () => {
  const machine = new KeyspaceMachine(7, { now: () => 0 });
  const engine = new MemoryEngine();
  const batch = new OverlayBatch(engine);
  const apply = (action: Action) =>
    finish(
      machine.apply(
        { term: 1, index: 1 },
        encodeKeyspaceCommand({ action, isSliced: true }),
        batch,
      ),
    );
  const request = { case: 'requestPut', value: { key: utf8('a'), value: utf8('v') } } as const;
  apply({ case: 'create', value: { id: 1n, quotaBytes: 100_000 } });
  apply({ case: 'replace', value: { source: 'discarded', revision: 1e9 } });
  machine.flush(batch);
  apply({ case: 'discard', value: 'discarded' });
  while (machine.spare !== undefined) apply({ case: 'purgeSpare', value: {} });
  apply({ case: 'replace', value: { source: 's', revision: 1 } });
  apply({ case: 'open', value: 's' });
  apply({ case: 'txn', value: TxnRequest.encode({ success: [{ request }] }) });
  machine.spill(batch);
  await engine.write(batch.operations());
  const reader = engineReader(engine);
  await machine.load(reader);
  assert.deepEqual([machine.state.spare?.source, machine.counters.sizeBytes], ['discarded', 0]);
  const spilled = await Promise.all(
    spilledRanges(7, machine.state).map((range) => reader.list(range)),
  );
  assert.equal(spilled.flat().length, 2);
});

test('a malformed transaction is a result, but a failed read is not', async () => {
  const machine = new KeyspaceMachine(7, { now: () => 0 });
  const engine = new MemoryEngine();
  const batch = new OverlayBatch(engine);
  const apply = (action: Action) => {
    const result = machine.apply({ term: 1, index: 1 }, encodeKeyspaceCommand({ action }), batch);
    return KeyspaceOutcome.decode(finish(result)).failure;
  };
  const put = (fields: object): Action => {
    const request = { case: 'requestPut', value: { key: utf8('a'), ...fields } } as const;
    return { case: 'txn', value: TxnRequest.encode({ success: [{ request }] }) };
  };
  assert.equal(apply({ case: 'create', value: { id: 1n, quotaBytes: 100_000 } }), '');
  assert.equal(apply(put({ value: utf8('v') })), '');
  assert.equal(apply({ case: 'txn', value: Uint8Array.of(0xff) }), 'badCommand');
  machine.flush(batch);
  await engine.write(batch.operations());
  await machine.load(engineReader(engine));
  batch.get = () => {
    throw readFailure('disk', new Error('EIO'));
  };
  assert.throws(() => apply(put({ ignoreValue: true })), { code: 'INTERNAL' });
});
