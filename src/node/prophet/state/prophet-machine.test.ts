import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SAMPLE_CHANGES } from '../../../lib/auth/testing/sample-policy.ts';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import { between, chance, SeededRandom } from '../../../lib/kernel/random.ts';
import { CorruptRecordError } from '../../core/storage/checksum.ts';
import { MapDisk } from '../testing/map-disk.ts';
import type { Command } from './commands.ts';
import { decodeResult, encodeCommand } from './commands.ts';
import { ProphetMachine } from './prophet-machine.ts';
import { PROPHET_RANGE, RECORD_KINDS } from './records.ts';

class Machine {
  readonly disk = new MapDisk();
  readonly machine = new ProphetMachine();

  get state() {
    return this.machine.state;
  }

  applyBytes(command: Uint8Array): number {
    return decodeResult(this.machine.apply({ term: 1, index: 1 }, command, this.disk));
  }

  apply(command: Command): number {
    return this.applyBytes(encodeCommand(command));
  }

  register(name: string, changes: Partial<Registration> = {}): number {
    const { id = 0, nonce = `disk of ${name}`, incarnation = 1, address = `${name}:1` } = changes;
    return this.apply({
      type: 'register-store',
      store: {
        id,
        name,
        address,
        httpAddress: `${name}:2`,
        version: '1.0.0',
        labels: { zone: 'a', disk: 'ssd' },
        isProphetMember: changes.isProphetMember ?? false,
      },
      incarnation,
      nonce: utf8(nonce),
    });
  }

  configure(maxReplicas: number): void {
    this.apply({ type: 'put-config', clusterId: 'c1', maxReplicas });
  }

  drain(storeId: number): number {
    return this.apply({ type: 'set-store-state', storeId, state: 'draining' });
  }
}

interface Registration {
  readonly id: number;
  readonly nonce: string;
  readonly incarnation: number;
  readonly address: string;
  readonly isProphetMember: boolean;
}

function refusedWith(code: string): (error: unknown) => boolean {
  return (error) => error instanceof MatrixError && error.code === code;
}

describe('registration', () => {
  test('the same disk gets the same id every time it registers', () => {
    const machine = new Machine();
    const first = machine.register('n1');
    assert.equal(machine.register('n1'), first);
    assert.equal(machine.register('n1', { id: first, incarnation: 2, address: 'n1:9' }), first);
    assert.equal(machine.state.stores.size, 1);
    assert.equal(machine.state.stores.get(first)?.address, 'n1:9');
  });

  test('lesson 12: a lost disk is a new store, and takes the address over from the old one', () => {
    const machine = new Machine();
    const old = machine.register('n1');
    const fresh = machine.register('n1', { nonce: 'a new disk' });
    assert.notEqual(fresh, old);
    assert.equal(machine.state.stores.get(old)?.address, '');
    assert.equal(machine.state.stores.get(old)?.state, 'serving');
    assert.equal(machine.state.stores.get(fresh)?.address, 'n1:1');
  });

  test('a wrong disk, an older process and an unknown id are rejected', () => {
    const machine = new Machine();
    const id = machine.register('n1', { incarnation: 5 });
    const refused = refusedWith('STORE_MISMATCH');
    assert.throws(() => machine.register('n1', { id, nonce: 'other', incarnation: 6 }), refused);
    assert.throws(() => machine.register('n1', { id, incarnation: 4 }), refused);
    assert.throws(() => machine.register('n1', { id: 99 }), refused);
    assert.throws(() => machine.register('', {}), refusedWith('INVALID_ARGUMENT'));
  });

  test('a removed store cannot register again, with or without its id', () => {
    const machine = new Machine();
    machine.configure(1);
    const id = machine.register('n1');
    machine.register('n2');
    machine.drain(id);
    machine.apply({ type: 'set-store-state', storeId: id, state: 'removed' });
    assert.throws(() => machine.register('n1', { id }), refusedWith('STORE_REMOVED'));
    assert.throws(() => machine.register('n1'), refusedWith('STORE_REMOVED'));
    assert.throws(() => machine.drain(id), refusedWith('PRECONDITION_FAILED'));
  });

  test("a member's disk claims its name, and a claim by another disk reports the conflict", () => {
    const machine = new Machine();
    machine.register('n1', { isProphetMember: true });
    const claim = (nonce: string) =>
      machine.apply({ type: 'claim-member', name: 'n1', nonce: utf8(nonce) });
    assert.equal(claim('disk of n1'), 0);
    assert.equal(claim('a new disk'), 1);
  });
});

describe('drain', () => {
  test('lesson 11: two drains at once cannot both pass the check', () => {
    const machine = new Machine();
    machine.configure(3);
    const [a = 0, b = 0] = ['n1', 'n2', 'n3', 'n4'].map((name) => machine.register(name));
    machine.drain(a);
    assert.throws(
      () => machine.drain(b),
      /Cannot drain store 2: 3 replicas are required and only 2 other stores are available/,
    );
    machine.apply({ type: 'set-store-state', storeId: a, state: 'serving' });
    machine.drain(b);
  });

  test('lesson 12: a store whose disk was replaced does not count as a remaining store', () => {
    const machine = new Machine();
    machine.configure(3);
    for (const name of ['n1', 'n2', 'n3']) machine.register(name);
    const fresh = machine.register('n3', { nonce: 'a new disk' });
    assert.throws(() => machine.drain(fresh), /only 2 other stores are available/);
    machine.register('n4');
    machine.drain(fresh);
  });

  test('no store is drained before the replication factor is known', () => {
    const machine = new Machine();
    const [first = 0] = ['n1', 'n2', 'n3'].map((name) => machine.register(name));
    assert.throws(() => machine.drain(first), /has no replica count yet/);
  });

  test('a store that holds a replica is not removed', () => {
    const machine = new Machine();
    machine.configure(1);
    const storeIds = [machine.register('n1')];
    machine.register('n2');
    machine.apply({ type: 'bootstrap', storeIds, splitKeys: [] });
    machine.drain(1);
    assert.throws(
      () => machine.apply({ type: 'set-store-state', storeId: 1, state: 'removed' }),
      /still holds 1 replicas/,
    );
  });
});

describe('shards and ids', () => {
  test('bootstrap creates every shard with all replicas, exactly once', () => {
    const machine = new Machine();
    machine.configure(3);
    const storeIds = ['n1', 'n2', 'n3'].map((name) => machine.register(name));
    const bootstrap: Command = { type: 'bootstrap', storeIds, splitKeys: [utf8('m')] };
    assert.equal(machine.apply(bootstrap), 2);
    assert.throws(() => machine.apply(bootstrap), refusedWith('PRECONDITION_FAILED'));
    const [left, right] = [...machine.state.shards.values()];
    assert.ok(left && right);
    assert.deepEqual([left.start, Buffer.from(left.end).toString()], [EMPTY, 'm']);
    assert.deepEqual([Buffer.from(right.start).toString(), right.end], ['m', EMPTY]);
    assert.deepEqual(left.epoch, { generation: 1, confVersion: 1 });
    assert.deepEqual(
      left.replicas.map((replica) => replica.storeId),
      storeIds,
    );
    const ids = [left, right].flatMap((shard) => [
      shard.id,
      ...shard.replicas.map((replica) => replica.replicaId),
    ]);
    assert.equal(new Set([...ids, ...storeIds]).size, ids.length + storeIds.length);
  });

  test('only a newer epoch replaces the stored shard metadata', () => {
    const machine = bootstrapped();
    const [shard] = [...machine.state.shards.values()];
    assert.ok(shard);
    const newer = { ...shard, epoch: { generation: 1, confVersion: 2 } };
    assert.equal(machine.apply({ type: 'put-shards', shards: [newer] }), 1);
    assert.equal(machine.apply({ type: 'put-shards', shards: [newer, shard] }), 0);
    assert.deepEqual(machine.state.shards.get(shard.id), newer);
  });

  test('ids are never allocated twice, nor below an id that a store reported', () => {
    const machine = bootstrapped();
    const first = machine.apply({ type: 'extend-ids', count: 10 });
    assert.equal(machine.apply({ type: 'extend-ids', count: 1 }), first + 10);
    const [shard] = [...machine.state.shards.values()];
    assert.ok(shard);
    const stranger = { ...shard, id: 5_000, epoch: { generation: 2, confVersion: 1 } };
    machine.apply({ type: 'put-shards', shards: [stranger] });
    assert.equal(machine.apply({ type: 'extend-ids', count: 1 }), 5_001);
    assert.throws(() => machine.apply({ type: 'extend-ids', count: 0 }), MatrixError);
  });

  test('newly allocated shard ids stay valid, however high an id a store reports', () => {
    for (const id of [2 ** 52 - 1, 2 ** 52, 2 ** 52 + 1, 2 ** 52 + 2 ** 51, 2 ** 53 - 1]) {
      const machine = bootstrapped();
      const [shard] = [...machine.state.shards.values()];
      assert.ok(shard);
      machine.apply({ type: 'put-shards', shards: [{ ...shard, id }] });
      const next = machine.apply({ type: 'extend-ids', count: 1 });
      const honest = { ...shard, id: next };
      assert.equal(machine.apply({ type: 'put-shards', shards: [honest] }), 1, `after ${id}`);
    }
  });

  test('the id of the cluster is written once', () => {
    const machine = bootstrapped();
    assert.throws(
      () => machine.apply({ type: 'put-config', clusterId: 'c2', maxReplicas: 3 }),
      refusedWith('STORE_MISMATCH'),
    );
  });
});

describe('durability', () => {
  test('a malformed command returns a result instead of throwing, and changes nothing', () => {
    const machine = bootstrapped();
    const before = snapshotOf(machine.machine);
    const random = new SeededRandom(7);
    for (let round = 0; round < 500; round += 1) {
      const sound = encodeCommand(randomCommand(random));
      const cut = sound.subarray(0, random.below(sound.length));
      assert.throws(() => machine.applyBytes(cut), refusedWith('INVALID_ARGUMENT'));
      const noise = Uint8Array.from({ length: random.below(40) }, () => random.below(256));
      // Anything may come out of noise, but only as an answer.
      assert.doesNotThrow(() =>
        new ProphetMachine().apply({ term: 1, index: 1 }, noise, new MapDisk()),
      );
    }
    assert.deepEqual(snapshotOf(machine.machine), before);
  });

  test('after any commands the state read from disk is the state in memory', async () => {
    for (let seed = 1; seed <= 30; seed += 1) {
      const random = new SeededRandom(seed);
      const machine = new Machine();
      for (let count = 0; count < 120; count += 1) {
        machine.machine.apply(
          { term: 1, index: count + 1 },
          encodeCommand(randomCommand(random)),
          machine.disk,
        );
      }
      const reloaded = new ProphetMachine();
      await reloaded.load(machine.disk);
      assert.deepEqual(snapshotOf(reloaded), snapshotOf(machine.machine), `seed ${seed}`);
      await reloaded.load(new MapDisk());
      assert.deepEqual(snapshotOf(reloaded), snapshotOf(new ProphetMachine()));
    }
  });
});

test('lesson 23: every flipped byte of a record is detected when it is loaded', async () => {
  const machine = bootstrapped();
  const { disk } = machine;
  const member = {
    replicaId: 1,
    name: 'n1',
    address: 'n1:1',
    nonce: utf8('nonce'),
    isLeaving: false,
  };
  machine.apply({ type: 'raise-version', version: 2 });
  machine.apply({
    type: 'put-membership',
    membership: { revision: 1, members: [member], founders: [{ name: 'f', address: 'f:1' }] },
  });
  for (const [at, change] of SAMPLE_CHANGES.slice(0, 7).entries()) {
    const changeId = new Uint8Array(16).fill(at);
    machine.apply({ type: 'change-policy', change, changeId, baseRevision: at, wallMs: 0 });
  }
  machine.apply({ type: 'drop-keyspace', shardId: 90, name: 'k', generation: 2, revision: 7 });
  machine.apply({ type: 'raise-version', version: 18 });
  const change = { type: 'delete-user', name: 'bob' } as const;
  const changeId = new Uint8Array(16).fill(7);
  machine.apply({ type: 'change-policy', change, changeId, baseRevision: 7, wallMs: 1 });
  const sound = await disk.list(PROPHET_RANGE);
  const kinds = new Set(sound.map(({ key }) => key[1]));
  assert.deepEqual([...kinds], Object.values(RECORD_KINDS));
  for (const { key, value } of sound) {
    for (let at = 0; at < value.length; at += 1) {
      const bytes = Uint8Array.from(value);
      bytes[at] = (bytes[at] ?? 0) ^ 0x10;
      const list = async () => [{ key, value: bytes }];
      const loading = new ProphetMachine().load({ get: () => undefined, list, async *pages() {} });
      await assert.rejects(loading, CorruptRecordError);
    }
  }
});

describe('a recovery', () => {
  const decision = {
    type: 'recover',
    clusterId: 'c1-recovered-1',
    nextId: 5_000,
    lostStoreIds: [2, 3, 99],
    goneShardIds: [4],
    prophetMembers: [{ name: 'n9', nonce: utf8('disk of n9') }],
    storesLeft: [{ id: 40, name: 'n9', nonce: utf8('disk of n9') }],
  } as const;

  test('removes the lost stores and shards permanently, and allocates no id twice', () => {
    const machine = bootstrapped();
    const [lost] = machine.state.shards.keys();
    assert.ok(lost !== undefined);
    assert.equal(machine.apply({ ...decision, goneShardIds: [lost] }), 1);
    assert.equal(machine.state.cluster.clusterId, 'c1-recovered-1');
    assert.deepEqual(
      [...machine.state.stores.values()].map(({ state }) => state),
      ['serving', 'removed', 'removed', 'serving'],
    );
    assert.equal(machine.state.shards.size, 0);
    assert.equal(machine.apply({ type: 'extend-ids', count: 1 }), 5_000);
    assert.equal(machine.register('n9', { id: 40 }), 40);
    assert.deepEqual([...machine.state.members.keys()], ['n9']);
    assert.throws(() => machine.register('n2'), { code: 'STORE_REMOVED' });
  });

  test('is applied once, and only to its own cluster', () => {
    const machine = bootstrapped();
    assert.throws(() => machine.apply({ ...decision, clusterId: 'c2-recovered-1' }), {
      code: 'STORE_MISMATCH',
    });
    assert.equal(machine.apply(decision), 1);
    const before = snapshotOf(machine.machine);
    assert.equal(machine.apply(decision), 0);
    assert.deepEqual(snapshotOf(machine.machine), before);
  });
});

function bootstrapped(): Machine {
  const machine = new Machine();
  machine.configure(3);
  const storeIds = ['n1', 'n2', 'n3'].map((name) => machine.register(name));
  machine.apply({ type: 'bootstrap', storeIds, splitKeys: [] });
  return machine;
}

function snapshotOf(machine: ProphetMachine): unknown {
  const { cluster, stores, shards, members } = machine.state;
  const sorted = <K, V>(map: ReadonlyMap<K, V>) => [...map].sort(([a], [b]) => (a < b ? -1 : 1));
  return [cluster, sorted(stores), sorted(shards), sorted(members)];
}

function randomCommand(random: Random): Command {
  const id = () => random.below(12);
  const name = `n${random.below(5)}`;
  switch (random.below(7)) {
    case 0:
    case 1:
      return {
        type: 'register-store',
        store: {
          id: chance(random, 1, 3) ? id() : 0,
          name,
          address: `${name}:1`,
          httpAddress: '',
          version: '1',
          labels: { zone: name },
          isProphetMember: chance(random, 1, 2),
        },
        incarnation: random.below(4),
        nonce: Uint8Array.of(random.below(8)),
      };
    case 2: {
      const state = (['serving', 'draining', 'removed'] as const)[random.below(3)] ?? 'serving';
      return { type: 'set-store-state', storeId: id(), state };
    }
    case 3:
      return { type: 'bootstrap', storeIds: [id()], splitKeys: [Uint8Array.of(random.below(9))] };
    case 4:
      return {
        type: 'put-shards',
        shards: [
          {
            id: id(),
            start: Uint8Array.of(random.below(3)),
            end: chance(random, 1, 2) ? EMPTY : Uint8Array.of(between(random, 1, 4)),
            epoch: { generation: random.below(4), confVersion: random.below(4) },
            replicas: [{ replicaId: random.below(50), storeId: id(), role: 'voter' }],
          },
        ],
      };
    case 5:
      return { type: 'extend-ids', count: random.below(3) };
    default:
      return chance(random, 1, 2)
        ? { type: 'put-config', clusterId: 'c1', maxReplicas: random.below(4) }
        : { type: 'claim-member', name, nonce: Uint8Array.of(random.below(3)) };
  }
}
