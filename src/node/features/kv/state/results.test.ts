import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { AssertionError } from '../../../../lib/kernel/assert.ts';
import { clientId } from '../testing/machine-harness.ts';
import { type CommandResult, decodeResult, encodeResult } from './results.ts';

test('decodeResult() round-trips every result', () => {
  const results: CommandResult[] = [
    { type: 'written', applied: true, existed: false, version: 1 },
    { type: 'written', applied: false, existed: true, version: Number.MAX_SAFE_INTEGER },
    { type: 'epoch-not-match' },
    { type: 'session-expired', floor: clientId(7) },
    { type: 'stale-duplicate' },
    { type: 'session-full' },
    { type: 'bad-command' },
    { type: 'split-done' },
    {
      type: 'batch-written',
      applied: true,
      results: [
        { conditionHeld: true, existed: true, version: 9 },
        { conditionHeld: true, existed: false, version: 9 },
      ],
    },
    { type: 'keys-apart' },
  ];
  const kinds = results.map((result) => {
    assert.deepEqual(decodeResult(encodeResult(result)), result);
    return encodeResult(result)[0];
  });
  // The numbers lie in the sessions on disk: a new kind goes to the end of the list.
  assert.deepEqual(kinds, [0, 0, 1, 2, 3, 4, 5, 6, 7, 8]);
});

test('encodeResult() distinguishes the four outcomes of a write', async () => {
  await fc.assert(
    fc.property(fc.boolean(), fc.boolean(), fc.maxSafeNat(), (applied, existed, version) => {
      const result = { type: 'written', applied, existed, version } as const;
      assert.deepEqual(decodeResult(encodeResult(result)), result);
    }),
  );
});

test('encodeResult() round-trips batch results, with one byte per write if the batch applied', async () => {
  const result = fc.record(
    { conditionHeld: fc.boolean(), existed: fc.boolean(), version: fc.maxSafeNat() },
    { noNullPrototype: true },
  );
  await fc.assert(
    fc.property(fc.array(result), (results) => {
      const refused = { type: 'batch-written', applied: false, results } as const;
      assert.deepEqual(decodeResult(encodeResult(refused)), refused);
      const together = results.map((one) => ({ ...one, version: 7 }));
      const applied = { type: 'batch-written', applied: true, results: together } as const;
      assert.deepEqual(decodeResult(encodeResult(applied)), applied);
      assert.ok(encodeResult(applied).length <= 14 + results.length);
    }),
  );
});

test('decodeResult() treats an unknown kind as a bug', () => {
  assert.throws(() => decodeResult(Uint8Array.of(255)), AssertionError);
});
