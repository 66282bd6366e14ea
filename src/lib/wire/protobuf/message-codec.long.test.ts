// The generated codecs against another implementation of protobuf, which knows nothing but the
// descriptors: what one writes the other must read, for every message of proto/.

import assert from 'node:assert/strict';
import { glob } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import {
  create,
  createFileRegistry,
  type DescField,
  type DescMessage,
  fromBinary,
  type Message,
  ScalarType,
  toBinary,
} from '@bufbuild/protobuf';
import {
  FieldOptions_JSType,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from '@bufbuild/protobuf/wkt';
import * as fc from 'fast-check';
import { MatrixError } from '../../kernel/errors.ts';
import { CompactionRequest } from '../gen/etcd/rpc_pb.ts';
import { ScanRequest, ScanResponse } from '../gen/matrixkv/v1/kv_pb.ts';
import { StoreDescriptor, StoreHeartbeatResponse } from '../gen/matrixkv/v1/peer_pb.ts';
import { Epoch, Replica, Shard } from '../gen/matrixkv/v1/shard_pb.ts';
import { Heartbeats, Hello } from '../gen/matrixkv/v1/transport_pb.ts';
import { EncodedList } from './encoded-list.ts';
import type { MessageCodec } from './message-codec.ts';
import type { ProtoFile } from './service.ts';
import { fileDescriptorsOf } from './service.ts';

type AnyCodec = MessageCodec<unknown, unknown>;

const UNKNOWN_ENUM_VALUE = 99;
const RUNS = 25;

const codecs: AnyCodec[] = [];
const files: ProtoFile[] = [];
for await (const path of glob('../gen/**/*_pb.ts', { cwd: import.meta.dirname })) {
  for (const value of Object.values(await import(join(import.meta.dirname, path)))) {
    if (typeof value !== 'object' || value === null) continue;
    if ('encode' in value) codecs.push(value as AnyCodec);
    if ('descriptor' in value) files.push(value as ProtoFile);
  }
}
const file = fileDescriptorsOf(...files).map((descriptor) =>
  fromBinary(FileDescriptorProtoSchema, descriptor),
);
const registry = createFileRegistry(create(FileDescriptorSetSchema, { file }));

function schemaOf(codec: AnyCodec): DescMessage {
  const schema = registry.getMessage(codec.typeName);
  assert.ok(schema, `There is no description of ${codec.typeName}`);
  return schema;
}

/** Messages of the other implementation. */
function messagesOf(schema: DescMessage): fc.Arbitrary<Message> {
  const members = schema.members.map((member) => {
    if (member.kind === 'field') return [member.localName, valuesOf(member)];
    const cases = member.fields.map((field) =>
      valuesOf(field).map((value) => ({ case: field.localName, value })),
    );
    return [member.localName, fc.oneof(fc.constant({ case: undefined }), ...cases)];
  });
  const fields = fc.record(Object.fromEntries(members), { requiredKeys: [] });
  return fields.map((init) => create(schema, init));
}

function valuesOf(field: DescField): fc.Arbitrary<unknown> {
  switch (field.fieldKind) {
    case 'scalar':
      return isBig(field) ? bigints(field.scalar) : scalars(field.scalar);
    case 'enum':
      return fc.constantFrom(...field.enum.values.map(({ number }) => number), UNKNOWN_ENUM_VALUE);
    case 'message':
      // The second of two encoded ones replaces the first, so only empty ones merge alike.
      return isEncoded(field) ? fc.constant(create(field.message)) : messagesOf(field.message);
    case 'list': {
      const items = field.listKind === 'message' ? messagesOf(field.message) : undefined;
      const scalar = field.listKind === 'scalar' ? field.scalar : ScalarType.UINT32;
      const enums = field.listKind === 'enum' ? fc.nat(UNKNOWN_ENUM_VALUE) : undefined;
      return fc.array(items ?? enums ?? scalars(scalar), { maxLength: 2 });
    }
    case 'map':
      // Few keys, so that merged maps share some. None is empty, because only we would omit that.
      if (field.mapKind === 'message')
        return fc.dictionary(fc.constantFrom('a', 'b', 'c'), messagesOf(field.message));
      // The other implementation does not take the key `__proto__`.
      return fc.dictionary(fc.stringMatching(/^[a-z]{0,3}$/), fc.string(), { maxKeys: 3 });
  }
}

function scalars(type: ScalarType): fc.Arbitrary<unknown> {
  switch (type) {
    case ScalarType.BOOL:
      return fc.boolean();
    case ScalarType.BYTES:
      return fc.uint8Array({ maxLength: 200 });
    case ScalarType.DOUBLE:
      return fc.double();
    case ScalarType.INT64:
      return fc.maxSafeInteger().map(BigInt);
    case ScalarType.STRING:
      return fc.string({ unit: 'binary' });
    case ScalarType.UINT32:
      return fc.nat(2 ** 32 - 1);
    case ScalarType.UINT64:
      return fc.maxSafeNat().map(BigInt);
    default:
      throw new Error(`No values for the type ${ScalarType[type]}`);
  }
}

function isBig(field: DescField): boolean {
  return field.proto.options?.jstype === FieldOptions_JSType.JS_STRING;
}

/** The other implementation holds them as strings. */
function bigints(type: ScalarType): fc.Arbitrary<string> {
  const min = type === ScalarType.INT64 ? -(2n ** 63n) : 0n;
  return fc.bigInt({ min, max: min + 2n ** 64n - 1n }).map(String);
}

function isEncoded({ name }: DescField): boolean {
  return name === 'request_txn' || name === 'response_txn';
}

/** The same message as our codecs give it. */
function plain(schema: DescMessage, message: Message): object {
  const members = schema.members.map((member) => {
    const value: unknown = Reflect.get(message, member.localName);
    if (member.kind === 'field') return [member.localName, plainValue(member, value)];
    const chosen = value as { readonly case: string | undefined; readonly value: unknown };
    const field = member.fields.find(({ localName }) => localName === chosen.case);
    const same = field && { case: chosen.case, value: plainValue(field, chosen.value) };
    return [member.localName, same ?? { case: undefined }];
  });
  return Object.fromEntries(members);
}

function plainValue(field: DescField, value: unknown): unknown {
  if (isBig(field)) return value === undefined ? value : BigInt(value as string);
  if (isEncoded(field)) return new Uint8Array();
  if (typeof value === 'bigint') return Number(value);
  if (field.fieldKind === 'map') {
    if (field.mapKind !== 'message') return { ...(value as object) };
    const entries = Object.entries(value as Record<string, Message>);
    return entries.map(([key, one]) => ({ key, value: plain(field.message, one) }));
  }
  if (Array.isArray(value)) return value.map((item) => plainValue(field, item));
  if (field.message === undefined || value === undefined) return value;
  return plain(field.message, value as Message);
}

/** Our codecs make a list of a map of messages, and so keep the entries that later ones replace. */
function withoutReplaced(schema: DescMessage, decoded: unknown): unknown {
  const message = decoded as Record<string, { readonly key: string }[]>;
  for (const field of schema.fields) {
    if (field.fieldKind !== 'map' || field.mapKind !== 'message') continue;
    const byKey = new Map(message[field.localName]?.map((entry) => [entry.key, entry]));
    message[field.localName] = [...byKey.values()];
  }
  return message;
}

function withArrays(value: unknown): unknown {
  if (value instanceof EncodedList || Array.isArray(value)) return Array.from(value, withArrays);
  if (value?.constructor !== Object) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withArrays(one)]));
}

describe('generated codecs', () => {
  for (const codec of codecs) {
    test(`${codec.typeName} encodes and decodes as protobuf specifies`, async () => {
      const schema = schemaOf(codec);
      const check = (message: Message, other: Message): void => {
        const bytes = toBinary(schema, message);
        const expected = plain(schema, message);
        assert.deepEqual(withArrays(codec.decode(bytes)), expected);
        assert.deepEqual(codec.encode(codec.decode(bytes)), codec.encode(expected));
        const written = codec.encode(expected);
        assert.deepEqual(fromBinary(schema, written), fromBinary(schema, bytes));
        assert.equal(written.length, bytes.length);
        // Of a message that comes twice, the second adds to the first.
        const both = Uint8Array.from([...bytes, ...toBinary(schema, other)]);
        const merged = withoutReplaced(schema, withArrays(codec.decode(both)));
        assert.deepEqual(merged, plain(schema, fromBinary(schema, both)));
      };
      await fc.assert(fc.property(messagesOf(schema), messagesOf(schema), check), {
        numRuns: RUNS,
      });
    });
  }

  test('every message has a codec', () => {
    const messages = [...registry].filter(({ kind }) => kind === 'message');
    assert.ok(messages.length > 50);
    const names = messages.map(({ typeName }) => typeName).sort();
    assert.deepEqual(codecs.map(({ typeName }) => typeName).sort(), names);
  });
});

function hex(text: string): Uint8Array {
  return Buffer.from(text.replaceAll(' ', ''), 'hex');
}

function refuses(codec: AnyCodec, text: string, reason: RegExp): void {
  assert.throws(
    () => codec.decode(hex(text)),
    (error) => {
      assert.ok(error instanceof MatrixError, String(error));
      assert.equal(error.code, 'INVALID_ARGUMENT');
      assert.match(error.text, reason);
      return true;
    },
    text,
  );
}

describe('reading a message', () => {
  test('a signed number saturates at the largest safe integer', () => {
    const read = (text: string) => CompactionRequest.decode(hex(text)).revision;
    assert.equal(read('08 ffffffffffffffff7f'), Number.MAX_SAFE_INTEGER);
    assert.equal(read('08 80808080808080808001'), Number.MIN_SAFE_INTEGER);
  });

  test('unknown fields of any wire type are skipped', () => {
    const known = { generation: 3, confVersion: 4 };
    const unknown = [
      '18 ffffffffffffffffff01',
      '19 0102030405060708',
      '1a 03 ffffff',
      '1d 01020304',
    ];
    for (const field of [...unknown, unknown.join('')]) {
      assert.deepEqual(Epoch.decode(hex(`08 03 ${field} 10 04`)), known);
    }
    assert.deepEqual(Epoch.decode(hex('08 03 9a0600 10 04')), known);
  });

  test('repeated numbers are read packed and unpacked', () => {
    const { fullStoreIds } = StoreHeartbeatResponse.decode(hex('2a 03 01 8002 28 07 2a 01 09'));
    assert.deepEqual(fullStoreIds, [1, 256, 7, 9]);
    const one = '000000000000f03f';
    const { shardId, sleep } = Heartbeats.decode(
      hex(`0a 10 ${one}${one} 09 ${one} 48 01 4a 02 0001`),
    );
    assert.deepEqual(shardId, [1, 1, 1]);
    assert.deepEqual(sleep, [true, false, true]);
  });

  test('a truncated message is rejected everywhere except at a field boundary', () => {
    const replicas = [{ replicaId: 300, storeId: 2, role: 1 }] as const;
    const bytes = Shard.encode({ id: 300, start: hex('01'), epoch: { generation: 9 }, replicas });
    const whole: number[] = [];
    for (let length = 0; length <= bytes.length; length += 1) {
      try {
        Shard.decode(bytes.subarray(0, length));
        whole.push(length);
      } catch (error) {
        assert.ok(error instanceof MatrixError && error.code === 'INVALID_ARGUMENT');
      }
    }
    assert.deepEqual(whole, [0, 3, 6, 10, bytes.length]);
  });

  test('numbers are accepted up to 2^53-1, and not beyond', () => {
    const largest = { generation: Number.MAX_SAFE_INTEGER, confVersion: 2 ** 52 };
    assert.deepEqual(Epoch.decode(Epoch.encode(largest)), largest);
    refuses(Epoch, '08 8080808080808010', /Field 1 exceeds 2\^53-1/);
    refuses(Epoch, '08 ffffffffffffffffff01', /exceeds 2\^53-1/);
    refuses(Epoch, '08 8080808080808080808000', /more than ten bytes/);
    refuses(ScanRequest, '18 8080808010', /exceeds 32 bits/);
  });

  test('invalid protobuf is rejected', () => {
    refuses(Epoch, '0a 01 00', /wire type 2, expected 0/);
    refuses(Shard, '10 01', /wire type 0, expected 2/);
    refuses(Epoch, '1b 1c', /unknown wire type 3/);
    refuses(Epoch, '00 01', /has an invalid field number/);
    refuses(Hello, '0a 01 ff', /not valid UTF-8/);
    // The epoch ends before its field does, though the shard goes on.
    refuses(Shard, '22 01 08 05', /longer than the message/);
    refuses(Shard, '22 ffffffff07 08', /is truncated/);
  });

  test('bytes fields are Uint8Array views of the received buffer', () => {
    const bytes = Buffer.from(Shard.encode({ start: hex('0102') }));
    const { start } = Shard.decode(bytes);
    assert.deepEqual(start, Uint8Array.of(1, 2));
    assert.equal(start.buffer, bytes.buffer);
  });

  test('a label named __proto__ is an ordinary label', () => {
    const labels = JSON.parse('{"__proto__":"a","zone":"b"}');
    const store = StoreDescriptor.decode(StoreDescriptor.encode({ labels }));
    assert.deepEqual(Object.entries(store.labels), Object.entries(labels));
    assert.equal(Object.getPrototypeOf(store.labels), Object.prototype);
  });
});

describe('writing a message', () => {
  test('an omitted field has its default, and takes no bytes', () => {
    assert.equal(Shard.encode({}).length, 0);
    assert.equal(Shard.encode({ id: 0, start: hex(''), replicas: [], epoch: undefined }).length, 0);
    assert.equal(ScanResponse.decode(ScanResponse.encode({})).next, undefined);
    assert.equal(ScanResponse.decode(ScanResponse.encode({ next: hex('') })).next?.length, 0);
  });

  test('an unsafe integer fails an assertion, and corrupts no other message', () => {
    for (const generation of [-1, 0.5, 2 ** 53, Number.NaN]) {
      assert.throws(() => Epoch.encode({ generation, confVersion: 1 }), { name: 'AssertionError' });
    }
    assert.throws(() => ScanRequest.encode({ limit: 2 ** 32 }), { name: 'AssertionError' });
    assert.deepEqual(Epoch.encode({ generation: 1 }), Uint8Array.of(8, 1));
  });

  test('messages of any size keep their bytes when others are written', () => {
    const sizes = [10, 100_000, 0, 16_384, 3, 2 ** 21, 70];
    const written = sizes.map((size) =>
      Shard.encode({ id: size, start: new Uint8Array(size).fill(7) }),
    );
    for (const [at, bytes] of written.entries()) {
      const { id, start } = Shard.decode(bytes);
      assert.deepEqual([id, start.length], [sizes[at], sizes[at]]);
      assert.ok(start.every((byte) => byte === 7));
    }
  });

  test('a value that only a newer release knows passes through', () => {
    const role = Replica.decode(hex(`18 ${UNKNOWN_ENUM_VALUE.toString(16)}`)).role;
    assert.equal(Replica.decode(Replica.encode({ role })).role, UNKNOWN_ENUM_VALUE);
  });
});
