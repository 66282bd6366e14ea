import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import { LATER, LOCAL, Setting } from '../testing/prophet-world.ts';

test('a leaving member stays listed while the entry that adds it may still be applied', async (t) => {
  const setting = new Setting({}, LOCAL);
  const { prophet, machine, group, clock } = setting;
  for (const { name } of LOCAL.configured) {
    await prophet.probeMember({ name, nonce: utf8(name) }, LATER);
  }
  clock.pass(3_000);
  const listed = () => machine.state.membership?.members.find(({ name }) => name === 'n4');
  const n4 = { name: 'n4', address: 'n4:1', isForced: false };
  await prophet.changeMember({ ...n4, action: 'add', replicaId: 0 }, LATER);
  const { replicaId } = listed() ?? assert.fail('n4 was not added');

  const pending = t.mock.method(group, 'hasPendingChange', () => true);
  await prophet.changeMember({ ...n4, action: 'remove', replicaId }, LATER);
  await setting.tick();
  assert.equal(listed()?.isLeaving, true);

  pending.mock.restore();
  await setting.tick();
  assert.equal(listed(), undefined);
});
