import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { encodeCommand } from '../../features/kv/state/commands.ts';
import {
  decodeHashCommand,
  decodeHashResult,
  encodeHashCommand,
  encodeHashResult,
  HASH_BYTES,
  type HashCommand,
  isHashCommand,
} from './hash-commands.ts';

const indexes = fc.maxSafeNat();
const commands: fc.Arbitrary<HashCommand> = fc.oneof(
  fc.constant({ type: 'compute-hash' } as const),
  fc.record({
    type: fc.constant('verify-hash' as const),
    index: indexes,
    hash: fc.uint8Array({ minLength: HASH_BYTES, maxLength: HASH_BYTES }),
  }),
);

test('a hash command round-trips, and is distinguished from all other commands', async () => {
  await fc.assert(
    fc.property(commands, (command) => {
      const bytes = encodeHashCommand(command);
      assert.ok(isHashCommand(bytes));
      const read = decodeHashCommand(bytes);
      assert.equal(read.type, command.type);
      assert.deepEqual(encodeHashCommand(read), bytes);
    }),
  );
  const session = { clientId: new Uint8Array(16), sequence: 1, acknowledgedBelow: 1 };
  const key = new Uint8Array(1);
  assert.ok(!isHashCommand(encodeCommand({ type: 'delete', generation: 1, session, key })));
});

test('a malformed hash command is rejected with a DecodeError', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        assert.deepEqual(encodeHashCommand(decodeHashCommand(bytes)), Buffer.from(bytes));
      } catch (error) {
        assert.ok(error instanceof DecodeError, String(error));
      }
    }),
  );
});

test('the result of a hash command contains the index of its entry', async () => {
  await fc.assert(
    fc.property(indexes, (index) => {
      assert.equal(decodeHashResult(encodeHashResult(index)), index);
    }),
  );
});
