import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import type { Start } from '../../../lib/kernel/cluster/incarnation.ts';
import { memberDiskKey } from '../../core/storage/keys.ts';
import { MemoryEngine } from '../../core/storage/testing/memory-engine.ts';
import { MemberDisks } from './member-disks.ts';
import type { MemberIdentity } from './member-history.ts';

const [FIRST, SECOND] = [utf8('first disk'), utf8('second disk')];

function disksOn(engine: MemoryEngine, clusterId = 'c'): MemberDisks {
  return new MemberDisks({ clusterId, engine, write: (operations) => engine.write(operations) });
}

const HOME = { isAtOwnAddress: true };
const FIRST_START: Start = { incarnation: 1, earlier: [] };

function member(name: string, nonce: Uint8Array, start = FIRST_START): MemberIdentity {
  return { name, nonce, start };
}

test('the first disk of a member is recorded, and the record survives a restart', async () => {
  const engine = new MemoryEngine();
  assert.equal(await disksOn(engine).remember(member('a', FIRST), HOME), 'remembered');
  for (const disks of [disksOn(engine), disksOn(engine)]) {
    assert.equal(await disks.remember(member('a', FIRST), HOME), 'remembered');
    assert.equal(await disks.remember(member('a', SECOND), HOME), 'other-disk');
    assert.equal(await disks.remember(member('b', SECOND), HOME), 'remembered');
  }
});

test('only one of two disks that arrive concurrently is recorded', async () => {
  const disks = disksOn(new MemoryEngine());
  const answers = [FIRST, SECOND, FIRST].map((nonce) => disks.remember(member('a', nonce), HOME));
  assert.deepEqual(await Promise.all(answers), ['remembered', 'other-disk', 'remembered']);
});

test('a disk that does not continue from the last recorded incarnation is left behind', async () => {
  const disks = disksOn(new MemoryEngine());
  const later = { incarnation: 30, earlier: [20, 10] };
  assert.equal(await disks.remember(member('a', FIRST, later), HOME), 'remembered');
  for (const start of [
    { incarnation: 25, earlier: [20, 10] },
    { incarnation: 35, earlier: [25, 20, 10] },
  ]) {
    assert.equal(await disks.remember(member('a', FIRST, start), HOME), 'left-behind');
  }
  const next = { incarnation: 40, earlier: [30, 20, 10] };
  assert.equal(await disks.remember(member('a', FIRST, next), HOME), 'remembered');
});

test('a process at another address does not replace the last recorded incarnation', async () => {
  const disks = disksOn(new MemoryEngine());
  const elsewhere = { isAtOwnAddress: false };
  const start = (incarnation: number): Start => ({ incarnation, earlier: [10] });
  assert.equal(await disks.remember(member('a', FIRST, start(20)), elsewhere), 'remembered');
  assert.equal(await disks.remember(member('a', FIRST, start(25)), elsewhere), 'left-behind');
  const next = { incarnation: 30, earlier: [20, 10] };
  assert.equal(await disks.remember(member('a', FIRST, next), elsewhere), 'remembered');
  assert.equal(await disks.remember(member('a', FIRST, next), HOME), 'remembered');
  const other = { incarnation: 29, earlier: [20, 10] };
  assert.equal(await disks.remember(member('a', FIRST, other), HOME), 'left-behind');
});

test('a recovered cluster records its disks again, because its members were chosen again', async () => {
  const engine = new MemoryEngine();
  await disksOn(engine).remember(member('a', FIRST), HOME);
  const recovered = disksOn(engine, 'c-recovered-1');
  assert.equal(await recovered.remember(member('a', SECOND), HOME), 'remembered');
  assert.equal(await recovered.remember(member('a', FIRST), HOME), 'other-disk');
});

test('a corrupt record is replaced by the next disk', async () => {
  const engine = new MemoryEngine();
  const key = memberDiskKey('a');
  await engine.write([{ type: 'put', key, value: utf8('what is left of a record') }]);
  assert.equal(await disksOn(engine).remember(member('a', FIRST), HOME), 'remembered');
  assert.equal(await disksOn(engine).remember(member('a', SECOND), HOME), 'other-disk');
});
