import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { toMapKey, utf8 } from '../../../../lib/kernel/bytes.ts';
import { isSplit } from '../../machine/split-command.ts';
import { deleteOf, putOf, stampOf } from '../testing/machine-harness.ts';
import { type Command, decodeCommand, encodeCommand } from './commands.ts';
import { readFastPut } from './fast-put.ts';

const number = fc.maxSafeNat();
const bytes = fc.uint8Array({ maxLength: 40 }).map((array) => Uint8Array.from(array));
const clientId = fc.uint8Array({ minLength: 16, maxLength: 16 });
const plain = { noNullPrototype: true } as const;
const session = fc.record({ clientId, sequence: number, acknowledgedBelow: number }, plain);
const precondition = fc.oneof(
  fc.constant({ type: 'absent' } as const),
  fc.constant({ type: 'present' } as const),
  fc.record({ type: fc.constant('version' as const), version: number }, plain),
);
const header = { generation: number, session, key: bytes };
const put: fc.Arbitrary<Command> = fc
  .record({ ...header, type: fc.constant('put' as const), value: bytes }, plain)
  .chain((base) =>
    fc.oneof(
      fc.constant(base),
      precondition.map((one) => ({ ...base, precondition: one })),
    ),
  );
const remove: fc.Arbitrary<Command> = fc
  .record({ ...header, type: fc.constant('delete' as const) }, plain)
  .chain((base) =>
    fc.oneof(
      fc.constant(base),
      precondition.map((one) => ({ ...base, precondition: one })),
    ),
  );
const keyWrite = fc.oneof(
  fc.record({ type: fc.constant('put' as const), key: bytes, value: bytes }, plain),
  fc.record({ type: fc.constant('delete' as const), key: bytes, precondition }, plain),
);
const writes = fc.uniqueArray(keyWrite, {
  minLength: 1,
  maxLength: 5,
  selector: ({ key }) => toMapKey(key),
});
const batch: fc.Arbitrary<Command> = fc.record(
  { type: fc.constant('batch' as const), generation: number, session, writes },
  plain,
);
const part = fc.record(
  {
    end: bytes,
    shardId: number,
    replicaIds: fc.array(number, { maxLength: 5 }),
    sizeBytes: number,
    keys: number,
  },
  plain,
);
const epoch = fc.record({ generation: number, confVersion: number }, plain);
const split: fc.Arbitrary<Command> = fc.record(
  { type: fc.constant('split' as const), epoch, parts: fc.array(part, { maxLength: 5 }) },
  plain,
);

test('decodeCommand() round-trips every command', async () => {
  await fc.assert(
    fc.property(fc.oneof(put, remove, split, batch), (command) => {
      const decoded = decodeCommand(encodeCommand(command));
      assert.deepEqual(withPlainBytes(decoded), withPlainBytes(command));
      assert.equal(isSplit(encodeCommand(command)), command.type === 'split');
    }),
  );
});

test('decodeCommand() throws only DecodeError on random bytes', async () => {
  const start = fc.constantFrom([], [1], [1, 1], [1, 2], [1, 3], [1, 4], [2, 1], [0xff]);
  await fc.assert(
    fc.property(start, fc.uint8Array({ maxLength: 120 }), (head, rest) => {
      try {
        decodeCommand(Uint8Array.from([...head, ...rest]));
      } catch (error) {
        assert.ok(error instanceof DecodeError, String(error));
      }
    }),
    { numRuns: 2000 },
  );
});

test('decodeCommand() rejects a truncated command and trailing bytes', () => {
  const whole = encodeCommand(putOf('key', 'value', { session: stampOf(1, 1) }));
  for (let length = 0; length < whole.length; length += 1) {
    assert.throws(() => decodeCommand(whole.subarray(0, length)), DecodeError);
  }
  assert.throws(() => decodeCommand(Buffer.concat([whole, Buffer.alloc(1)])), DecodeError);
});

test('decodeCommand() rejects an unknown version, kind or precondition', () => {
  const bytesOf = (): Uint8Array =>
    Uint8Array.from(encodeCommand(deleteOf('key', { session: stampOf(1, 1) })));
  const changed = (at: number, value: number): Uint8Array => {
    const copy = bytesOf();
    copy[at] = value;
    return copy;
  };
  const preconditionAt = 2 + 8 + 16 + 8 + 8;
  assert.throws(() => decodeCommand(changed(0, 2)), /Unknown command version 2/);
  assert.throws(() => decodeCommand(changed(1, 9)), /Unknown command kind 9/);
  assert.throws(() => decodeCommand(changed(preconditionAt, 4)), /Unknown precondition 4/);
  assert.equal(decodeCommand(changed(preconditionAt, 2)).type, 'delete');
});

test('decodeCommand() rejects a batch with a duplicate key or an unknown operation', () => {
  const [session, key] = [stampOf(1, 1), utf8('key')];
  const batchOf = (...keys: readonly Uint8Array[]): Uint8Array => {
    const deletes = keys.map((one) => ({ type: 'delete', key: one }) as const);
    return encodeCommand({ type: 'batch', generation: 1, session, writes: deletes });
  };
  assert.throws(() => decodeCommand(batchOf(key, utf8('other'), key)), /"key" appears twice/);
  assert.throws(() => decodeCommand(batchOf()), /must have at least one write/);
  const bytes = Uint8Array.from(batchOf(key));
  const kindAt = 2 + 8 + 16 + 8 + 8 + 4;
  bytes[kindAt] = 3;
  assert.throws(() => decodeCommand(bytes), /Unknown write kind 3 in a batch/);
});

test('isSplit() returns false for a split of an unknown version', () => {
  assert.equal(isSplit(Uint8Array.of(1, 3)), true);
  assert.equal(isSplit(Uint8Array.of(2, 3)), false);
  assert.equal(isSplit(Uint8Array.of()), false);
});

/** Bytes as text, so that a Buffer equals a Uint8Array. */
function withPlainBytes(command: Command): unknown {
  return JSON.parse(
    JSON.stringify(command, (_, value: unknown) => {
      const isBuffer = typeof value === 'object' && value !== null && 'data' in value;
      if (isBuffer && Array.isArray(value.data)) return Buffer.from(value.data).toString('hex');
      return value instanceof Uint8Array ? Buffer.from(value).toString('hex') : value;
    }),
  );
}

/** As `decodeCommand` has it; undefined for every other command, and for what is none. */
function plainPutIn(bytes: Uint8Array): Command | undefined {
  try {
    const command = decodeCommand(bytes);
    return command.type === 'put' && command.precondition === undefined ? command : undefined;
  } catch {
    return undefined;
  }
}

test('readFastPut() agrees with decodeCommand() on valid and corrupt commands', async () => {
  const change = fc.option(fc.tuple(fc.nat(), fc.nat(255)), { freq: 1 });
  const length = fc.option(fc.nat(), { freq: 1 });
  let found = 0;
  await fc.assert(
    fc.property(fc.oneof(put, remove, batch), change, length, (one, changed, cutTo) => {
      const bytes = Buffer.from(encodeCommand(one));
      if (changed !== null) bytes[changed[0] % bytes.length] = changed[1];
      const given = cutTo === null ? bytes : bytes.subarray(0, cutTo % bytes.length);
      const read = readFastPut(given);
      if (read !== undefined) found += 1;
      const { clientId, sequence, acknowledgedBelow, ...rest } = read ?? {};
      const session = { clientId, sequence, acknowledgedBelow };
      assert.deepEqual(read && { type: 'put', session, ...rest }, plainPutIn(given));
    }),
    { numRuns: 3000 },
  );
  assert.ok(found > 300, `${found} plain puts`);
});
