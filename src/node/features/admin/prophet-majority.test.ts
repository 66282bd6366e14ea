import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scheduler } from '../../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../../test/sim/world/simulated-clock.ts';
import { sleep } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { AddressBook } from '../../prophet/client/address-book.ts';
import { failWithoutQuorum } from './prophet-majority.ts';

const NOTHING_ELSE = {
  supportedVersion: 0,
  clusterVersion: 0,
  hasOtherDisk: false,
  isLeftBehind: false,
  shard: undefined,
  durableGeneration: 0,
  isBusy: false,
  isCrowded: false,
  clusterOptions: {},
};

/** What node a hears when the answer takes as long as an election, and these members are there. */
async function heardWith(there: readonly string[]): Promise<string> {
  const scheduler = new Scheduler();
  const clock = new SimulatedClock({ scheduler });
  let heard = '';
  const answer = sleep(clock, 3000).then(() => 'the answer');
  failWithoutQuorum(answer, {
    clock,
    addressBook: new AddressBook(['a', 'b', 'c'].map((name) => ({ name, address: name }))),
    nodeName: 'a',
    transport: {
      call: async (address) => {
        if (!there.includes(address)) throw new MatrixError('UNAVAILABLE', 'Nobody is there');
        const value = { ...NOTHING_ELSE, hasHistory: true };
        return { response: { case: 'probeReplica', value } };
      },
    },
  }).then(
    (text) => {
      heard = text;
    },
    (error: unknown) => {
      heard = String(error);
    },
  );
  await scheduler.run({ untilMs: 5000, until: () => heard !== '' });
  return heard;
}

test('a request keeps waiting while a Prophet majority is reachable, because it may be electing', async () => {
  assert.equal(await heardWith(['b']), 'the answer');
  assert.equal(await heardWith(['b', 'c']), 'the answer');
  assert.match(await heardWith([]), /1 of 3 members reachable, no response from b, c/);
});
