// The `reads` workload of `mkv verify` on whole nodes, with a sound client and with weakened ones.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '../../../src/client/connect.ts';
import { type Clock, sleep } from '../../../src/lib/kernel/clock.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { runInvariant } from '../../../src/lib/verify/invariants/invariant-run.ts';
import { startFeatures } from '../../node/cluster/feature-cluster.ts';

const CASES: Record<string, [RegExp, (kv: Client, clock: Clock) => object]> = {
  'passes on a sound cluster': [/^passed $/, () => ({})],
  'detects independent gets': [
    /^violation A getMany saw/,
    (kv, clock) => ({
      getMany: async (keys: string[]) => {
        const items = [];
        for (const key of keys) items.push(await sleep(clock, 10).then(() => kv.get(key)));
        return items;
      },
    }),
  ],
  'detects a snapshot that follows the writes': [
    /^violation A snapshot saw/,
    (kv) => ({
      snapshot: async () => ({ scan: kv.scan.bind(kv), close: async () => {} }),
    }),
  ],
  'detects scans that the commit does not check': [
    /^violation .* two bookings/,
    (kv) => {
      const transaction = kv.transaction.bind(kv);
      return {
        transaction: (work: (tx: object) => unknown) =>
          transaction((tx) => work({ ...tx, scan: kv.scan.bind(kv) })),
      };
    },
  ],
};

test('the reads workload', async (t) => {
  const { cluster } = await startFeatures();
  const { clock } = cluster.member('n4');
  for (const [name, [expected, weaken]] of Object.entries(CASES)) {
    await t.test(name, async () => {
      const kv = cluster.client(name, ['n4']);
      let calls = 0;
      const { verdict, acknowledged } = await cluster.settle(
        runInvariant({
          name: 'reads',
          clock,
          random: new SeededRandom(1),
          stores: [Object.assign(kv, weaken(kv, clock))],
          prefixes: ['a', 'b', 'c'],
          clients: 4,
          pauseMsMax: 5,
          timeoutMsMin: 5000,
          timeoutMsMax: 5000,
          patienceMs: 5000,
          isStopped: () => calls >= 50,
          count: (outcome) => {
            assert.equal(outcome, 'ok');
            calls += 1;
          },
          remove: async (keys) => void (await kv.deleteMany(keys)),
        }),
      );
      assert.match(`${verdict.type} ${verdict.explanation}`, expected);
      assert.ok(acknowledged > 10);
    });
  }
});
