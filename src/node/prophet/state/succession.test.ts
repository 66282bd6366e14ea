// A node that comes back with another disk: what becomes of the store that it was, and of its old
// disk.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { replicaOn } from '../../core/shard/model/shard-meta.ts';
import { LATER, refusedWith, reportOf, Setting, settled } from '../testing/prophet-world.ts';
import { Registrations } from './succession.ts';

const REFUSED = refusedWith('LEFT_BEHIND');

/** Three stores and a shard on them, of which the third comes back with an empty disk. */
async function replaced(): Promise<{ readonly setting: Setting; readonly successor: number }> {
  const setting = await Setting.running(3);
  setting.clock.pass(3_000);
  const successor = await setting.register('n3', { disk: 'a new disk' });
  return { setting, successor };
}

/** The leader of the shard has not heard its replica on the third store for so long. */
async function missThird(setting: Setting, downSeconds: number): Promise<void> {
  const shard = setting.onlyShard();
  const { replicaId = 0 } = replicaOn(shard, 3) ?? {};
  const health = [{ replicaId, downSeconds, isPending: false }];
  await setting.heartbeat(1, { reports: [reportOf(shard, { health })] });
}

test('a registration that committed after its timeout can be retried', async () => {
  const setting = new Setting({ bootstrapExpect: 3 });
  const propose = setting.group.propose.bind(setting.group);
  setting.group.propose = async (command: Uint8Array) => {
    await propose(command);
    throw new MatrixError('TIMEOUT', 'There was no answer in time');
  };
  await assert.rejects(setting.register('n1'), refusedWith('TIMEOUT'));
  setting.group.propose = propose;
  assert.equal(await setting.register('n1'), 1);
});

for (const [what, newcomer] of [
  ['a copy at another address', { incarnation: 2, address: 'other:1' }],
  ['a new disk at the same address', { disk: 'a new disk' }],
] as const) {
  test(`a new leader waits for a store's heartbeat before it admits ${what}`, async () => {
    const setting = await Setting.running(3);
    setting.group.term += 1;
    await assert.rejects(setting.register('n3', newcomer), refusedWith('UNAVAILABLE'));
    setting.clock.pass(3_000);
    await setting.register('n3', newcomer);
  });
}

describe('a returning disk whose store is empty', () => {
  /** Nothing keeps Prophet from giving the store up at its next tick. */
  async function replacedEmpty() {
    const setting = await Setting.running(4);
    setting.clock.pass(3_000);
    await setting.register('n4', { disk: 'a new disk' });
    setting.clock.pass(3_000);
    const comeBack = () => setting.register('n4', { incarnation: 2 });
    const stateOf = () => setting.machine.state.stores.get(4)?.state;
    return { setting, comeBack, stateOf, propose: setting.group.propose.bind(setting.group) };
  }

  test('serves again after a lost response and a retry', async () => {
    const { setting, comeBack, stateOf, propose } = await replacedEmpty();
    setting.prophet.tick();
    assert.equal(stateOf(), 'draining');
    setting.group.propose = async (command) => {
      setting.group.propose = propose;
      await propose(command);
      throw new MatrixError('TIMEOUT', 'There was no answer in time');
    };
    await assert.rejects(comeBack(), refusedWith('TIMEOUT'));
    assert.equal(await comeBack(), 4);
    assert.equal(stateOf(), 'serving');
  });

  test('is not decommissioned while it is being registered', async () => {
    const { setting, comeBack, stateOf, propose } = await replacedEmpty();
    setting.group.propose = (command) => settled().then(() => propose(command));
    await Promise.all([comeBack(), setting.tick()]);
    assert.equal(stateOf(), 'serving');
  });

  test('serves even if the command that decommissions it was already in the log', async () => {
    const { setting, comeBack, stateOf, propose } = await replacedEmpty();
    setting.group.propose = (command) => settled().then(() => propose(command));
    setting.prophet.tick();
    await comeBack();
    assert.equal(stateOf(), 'serving');
  });

  test('is rejected if a new disk registers concurrently', async () => {
    const { setting, comeBack, propose } = await replacedEmpty();
    setting.group.propose = (command) => settled().then(() => propose(command));
    const refused = assert.rejects(comeBack(), refusedWith('UNAVAILABLE'));
    const newest = await setting.register('n4', { disk: 'a third disk' });
    await refused;
    assert.equal(setting.machine.state.stores.get(newest)?.address, 'n4:1');
  });

  test('does not cancel the drain if it is rejected', async () => {
    const { setting, stateOf } = await replacedEmpty();
    setting.prophet.tick();
    await assert.rejects(setting.register('n4', { incarnation: 0 }), refusedWith('STORE_MISMATCH'));
    assert.equal(stateOf(), 'draining');
  });

  test('is decommissioned if it leaves again and its successor registers again', async () => {
    const { setting, comeBack, stateOf, propose } = await replacedEmpty();
    setting.group.propose = () => Promise.reject(new MatrixError('TIMEOUT', 'No answer'));
    await assert.rejects(comeBack(), refusedWith('TIMEOUT'));
    setting.group.propose = propose;
    await setting.register('n4', { disk: 'a new disk', incarnation: 2 });
    await setting.tick();
    assert.equal(stateOf(), 'removed');
  });

  test('receives STORE_REMOVED if the removal is applied first', async () => {
    const { setting, comeBack, propose } = await replacedEmpty();
    setting.prophet.tick();
    await settled();
    setting.group.propose = (command) => settled().then(() => propose(command));
    setting.prophet.tick();
    await assert.rejects(comeBack(), refusedWith('STORE_REMOVED'));
  });
});

describe('a store whose node has returned with another disk', () => {
  test('is re-replicated as soon as the shard leader reports it down, even to the new store', async () => {
    const { setting, successor } = await replaced();
    await missThird(setting, 0);
    await setting.tick();
    assert.deepEqual((await setting.heartbeat(1)).steps, []);
    await missThird(setting, 3);
    await setting.tick();
    const [step] = (await setting.heartbeat(1)).steps;
    assert.ok(step?.step.type === 'add-learner');
    assert.equal(step.step.storeId, successor);
  });

  test('serves again when its disk comes back while it is being removed', async () => {
    const { setting } = await replaced();
    await setting.prophet.drain({ storeId: 3, cancel: false }, LATER);
    setting.clock.pass(30_000);
    assert.equal(await setting.register('n3', { incarnation: 2 }), 3);
    assert.equal(setting.machine.state.stores.get(3)?.state, 'serving');
  });

  test('is removed automatically once it holds no replica', async () => {
    const { setting, successor } = await replaced();
    const stateOf = async () => (await setting.prophet.stores({}, LATER)).stores[2]?.state;
    await setting.tick();
    assert.equal(await stateOf(), 'down');
    const shard = setting.onlyShard();
    const { replicas, epoch } = shard;
    const moved = replicas.map((one) =>
      one.storeId === 3 ? { ...one, replicaId: 99, storeId: successor } : one,
    );
    const confVersion = epoch.confVersion + 3;
    const now = { ...shard, replicas: moved, epoch: { ...epoch, confVersion } };
    await setting.heartbeat(1, { reports: [reportOf(now)] });
    await setting.tick();
    setting.clock.pass(1_000);
    await setting.tick();
    assert.equal(await stateOf(), 'removed');
  });

  test('is kept while too few other stores are serving', async () => {
    const setting = await Setting.running(3);
    const old = await setting.register('n4');
    setting.clock.pass(3_000);
    await setting.register('n4', { disk: 'a new disk' });
    await setting.prophet.drain({ storeId: 1, cancel: false }, LATER);
    setting.clock.pass(3_000);
    await setting.register('n4', { disk: 'a new disk', incarnation: 2, address: 'n3:1' });
    await setting.tick();
    assert.equal(setting.machine.state.stores.get(old)?.state, 'serving');
    await setting.prophet.drain({ storeId: 1, cancel: true }, LATER);
    await setting.tick();
    assert.equal(setting.machine.state.stores.get(old)?.state, 'removed');
  });
});

describe('the old disk of a node', () => {
  test('is fenced once its successor registers, and must wait while the successor is active', async () => {
    const { setting, successor } = await replaced();
    await assert.rejects(setting.heartbeat(3), REFUSED);
    const again = { incarnation: 2 };
    await assert.rejects(setting.register('n3', again), refusedWith('UNAVAILABLE'));
    assert.equal(setting.machine.state.stores.get(successor)?.address, 'n3:1');
    await setting.heartbeat(successor);
  });

  test('can register again, and so can its successor later, while shards depend on them', async () => {
    const { setting, successor } = await replaced();
    setting.clock.pass(3_000);
    assert.equal(await setting.register('n3', { incarnation: 2 }), 3);
    await setting.heartbeat(3, { incarnation: 2 });
    await assert.rejects(setting.heartbeat(successor), REFUSED);
    const newer = { disk: 'a new disk', incarnation: 2 };
    await assert.rejects(setting.register('n3', newer), refusedWith('UNAVAILABLE'));
    setting.clock.pass(3_000);
    assert.equal(await setting.register('n3', newer), successor);
  });

  test('can run alongside its successor at another address', async () => {
    const { setting, successor } = await replaced();
    await setting.register('n3', { incarnation: 2, address: 'other:1' });
    await setting.heartbeat(3, { incarnation: 2 });
    await setting.heartbeat(successor);
  });

  test('causes an empty successor to be removed when it returns', async () => {
    const { setting, successor } = await replaced();
    setting.clock.pass(3_000);
    await setting.register('n3', { incarnation: 2 });
    for (const id of [1, 2]) await setting.heartbeat(id);
    await setting.heartbeat(3, { incarnation: 2 });
    await missThird(setting, 0);
    await setting.tick();
    setting.clock.pass(1_000);
    await setting.tick();
    assert.equal(setting.machine.state.stores.get(successor)?.state, 'removed');
    assert.equal(setting.machine.state.stores.get(3)?.state, 'serving');
  });

  test('is rejected while the registration of a new disk may already be in the log', async () => {
    const { machine } = await Setting.running(3);
    const registrations = new Registrations();
    const third = machine.state.stores.get(3);
    assert.ok(third);
    const { nonce, ...store } = third;
    const old = { store, incarnation: 2, nonce };
    const fresh = { store: { ...store, id: 0 }, incarnation: 1, nonce: utf8('a new disk') };
    const { state } = machine;
    const isAlive = () => false;
    const lost = {
      isAlive,
      propose: () => Promise.reject(new MatrixError('OUTCOME_UNKNOWN', 'Lost the lead')),
    };
    await assert.rejects(registrations.admit(state, fresh, lost), refusedWith('OUTCOME_UNKNOWN'));
    const admitOld = () => registrations.admit(state, old, { isAlive, propose: async () => 3 });
    await assert.rejects(admitOld(), refusedWith('UNAVAILABLE'));
    await registrations.admit(state, fresh, { isAlive, propose: async () => 9 });
    assert.equal(await admitOld(), 3);
  });

  test('does not replace its successor through a delayed registration', async () => {
    const { setting, successor } = await replaced();
    const late = { disk: 'a disk that was in between' };
    await assert.rejects(setting.register('n3', late), refusedWith('UNAVAILABLE'));
    assert.equal(await setting.register('n3', { disk: 'a new disk', incarnation: 2 }), successor);
    setting.clock.pass(3_000);
    assert.ok((await setting.register('n3', late)) > successor);
  });

  test('is accepted if the registration of a new disk was rejected', async () => {
    const setting = await Setting.running(3);
    await assert.rejects(setting.register('n3', { disk: '' }), refusedWith('INVALID_ARGUMENT'));
    assert.equal(await setting.register('n3', { incarnation: 2 }), 3);
  });
});

describe('a store that only lost its address', () => {
  test('to a node of another name is not replaced yet, and may come back', async () => {
    const setting = await Setting.running(3);
    await setting.register('n4', { address: 'n3:1' });
    await missThird(setting, 3);
    await setting.tick();
    assert.deepEqual((await setting.heartbeat(1)).steps, []);
    await setting.heartbeat(3);
    assert.equal(await setting.register('n3', { incarnation: 2, address: 'n3:9' }), 3);
  });

  test('in a swap between two nodes has one again once both have registered', async () => {
    const setting = await Setting.running(3);
    const atThird = { incarnation: 2, address: 'n3:1' };
    // Whoever runs on a copy would do the same, while the original lives.
    await assert.rejects(setting.register('n2', atThird), refusedWith('UNAVAILABLE'));
    setting.clock.pass(3_000);
    await setting.register('n2', atThird);
    await setting.register('n3', { incarnation: 2, address: 'n2:1' });
    await settled();
    const addresses = [...setting.machine.state.stores.values()].map(({ address }) => address);
    assert.deepEqual(addresses, ['n1:1', 'n3:1', 'n2:1']);
  });

  test('can register again although another store has the same name at another address', async () => {
    const setting = await Setting.running(3);
    await setting.register('n2', { disk: 'a namesake', address: 'n5:1' });
    assert.equal(await setting.register('n2', { incarnation: 2 }), 2);
    await setting.heartbeat(2, { incarnation: 2 });
  });
});
