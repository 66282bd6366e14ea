import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, test } from 'node:test';
import type { DescFile } from '@bufbuild/protobuf';
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf';
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import {
  type CallOptions,
  Client,
  compressionAlgorithms,
  credentials,
  makeClientConstructor,
  type ServiceError,
} from '@grpc/grpc-js';
import { service as healthService } from 'grpc-health-check';
import { startGrpcListener } from '../../../../lib/grpc-server/testing/grpc-listener.ts';
import { type Clock, SystemClock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { KV } from '../../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toMethodDefinition } from '../../../../lib/wire/grpc/grpc.ts';
import { decodeError } from '../../../../lib/wire/protobuf/error-codec.ts';
import type { Method } from '../../../../lib/wire/protobuf/service.ts';
import { ERROR_TRAILER } from '../../../../lib/wire/protobuf/status.ts';
import type { PublicServices } from '../../../server/grpc/public-services.ts';
import { DEFAULT_SERVER_LIMITS, type ServerLimits } from '../../../server/limits.ts';
import {
  addMemoryServices,
  ManualClock,
  MemoryAdmin,
  MemoryKv,
  testContext,
} from '../../../server/testing/memory-services.ts';

const STATUS = { INVALID_ARGUMENT: 3, RESOURCE_EXHAUSTED: 8 };

const KV_DEFINITION = Object.fromEntries(
  Object.entries<Method>(KV.methods).map(([name, method]) => [
    name,
    toMethodDefinition(KV, method),
  ]),
);

interface Started {
  readonly address: string;
  readonly kv: MemoryKv;
  readonly admin: MemoryAdmin;
  readonly handle: PublicServices;
  readonly client: Client;
  /** Calls one method of KV and answers what came back, or rejects with the gRPC error. */
  call(method: string, request: object, options?: CallOptions): Promise<object>;
  checkHealth(service: string): Promise<object>;
  listHealth(): Promise<unknown>;
}

/** The client options for each message encoding. */
const ENCODINGS = {
  identity: {},
  gzip: { 'grpc.default_compression_algorithm': compressionAlgorithms.gzip },
} as const;
type Encoding = keyof typeof ENCODINGS;

function testEachEncoding(name: string, body: (encoding: Encoding) => Promise<void>): void {
  for (const encoding of ['identity', 'gzip'] as const)
    test(`${name} (${encoding})`, () => body(encoding));
}

async function start(
  changes: { clock?: Clock; limits?: Partial<ServerLimits>; encoding?: Encoding } = {},
): Promise<Started> {
  const clock = changes.clock ?? new SystemClock();
  const { server, port, close } = await startGrpcListener();
  const kv = new MemoryKv(clock);
  const admin = new MemoryAdmin();
  const limits = { ...DEFAULT_SERVER_LIMITS, ...changes.limits };
  const handle = addMemoryServices(server, testContext({ clock, limits }), { kv, admin });
  const address = `127.0.0.1:${port}`;
  const insecure = credentials.createInsecure();
  const client = new (makeClientConstructor(KV_DEFINITION, KV.typeName))(
    address,
    insecure,
    ENCODINGS[changes.encoding ?? 'identity'],
  );
  const health = new (makeClientConstructor(healthService, 'Health'))(address, insecure);
  after(async () => {
    await handle.close();
    client.close();
    health.close();
    await close();
  });
  return {
    address,
    kv,
    admin,
    handle,
    client,
    call: (method, request, options = {}) => invoke(client, { method, request, options }),
    checkHealth: (service) => invoke(health, { method: 'check', request: { service } }),
    listHealth: () => invoke(health, { method: 'list', request: {} }),
  };
}

function invoke(
  client: Client,
  { method, request, options = {} }: { method: string; request: object; options?: CallOptions },
): Promise<object> {
  const stub: unknown = Reflect.get(client, method);
  assert.ok(typeof stub === 'function', `The client has no method ${method}`);
  return new Promise((resolve, reject) => {
    stub.call(client, request, options, (error: Error | null, response: object) =>
      error === null ? resolve(response) : reject(error),
    );
  });
}

async function failureOf(call: Promise<object>): Promise<{ status: number; error: MatrixError }> {
  const failure = await call.then(
    () => assert.fail('The call succeeded'),
    (error: ServiceError) => error,
  );
  const [trailer] = failure.metadata.get(ERROR_TRAILER);
  assert.ok(Buffer.isBuffer(trailer), `No error trailer: ${failure.message}`);
  const error = decodeError(trailer);
  assert.ok(error !== undefined);
  return { status: failure.code, error };
}

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);
const KEY = bytes(0xff, 0x00, 0x2f);

function pick(message: object, ...names: string[]): Record<string, unknown> {
  return Object.fromEntries(names.map((name) => [name, Reflect.get(message, name)]));
}

testEachEncoding(
  'Put, Get and Delete carry any bytes, versions and whether the key existed',
  async (encoding) => {
    const { call } = await start({ encoding });
    const written = await call('put', { key: KEY, value: bytes(0, 255) });
    assert.deepEqual(pick(written, 'applied', 'existed', 'version'), {
      applied: true,
      existed: false,
      version: 1,
    });
    const found = await call('get', { key: KEY });
    assert.deepEqual(pick(found, 'found', 'value', 'version'), {
      found: true,
      value: bytes(0, 255),
      version: 1,
    });
    const removed = await call('delete', { key: KEY });
    assert.deepEqual(pick(removed, 'applied', 'existed'), { applied: true, existed: true });
    const missing = await call('get', { key: KEY });
    assert.deepEqual(pick(missing, 'found', 'version'), { found: false, version: 0 });
  },
);

test('a failed precondition is a normal response with the current version', async () => {
  const { call, kv } = await start();
  await call('put', { key: KEY, value: bytes(1) });
  const absent = { condition: { case: 'absent', value: true } };
  const refused = await call('put', { key: KEY, value: bytes(2), precondition: absent });
  assert.deepEqual(pick(refused, 'applied', 'existed', 'version'), {
    applied: false,
    existed: true,
    version: 1,
  });
  const exactly = { condition: { case: 'version', value: 1 } };
  const applied = await call('put', { key: KEY, value: bytes(2), precondition: exactly });
  assert.equal(Reflect.get(applied, 'applied'), true);
  assert.equal(kv.size, 1);
});

test('Scan pages through keys in both directions', async () => {
  const { call } = await start();
  for (const letter of ['a', 'b', 'c']) {
    await call('put', { key: Buffer.from(letter), value: bytes(1) });
  }
  const first = await call('scan', { limit: 2 });
  assert.deepEqual(keysOf(first), ['a', 'b']);
  const second = await call('scan', { limit: 2, start: Reflect.get(first, 'next') });
  assert.deepEqual(keysOf(second), ['c']);
  assert.equal(Reflect.get(second, 'next'), undefined);
  const back = await call('scan', { limit: 2, reverse: true });
  assert.deepEqual(keysOf(back), ['c', 'b']);
  const rest = await call('scan', { reverse: true, end: Reflect.get(back, 'next') });
  assert.deepEqual(keysOf(rest), ['a']);
});

function keysOf(page: object): string[] {
  const items: unknown = Reflect.get(page, 'items');
  assert.ok(Array.isArray(items));
  return items.map(({ key }) => Buffer.from(key).toString());
}

test('Batch writes atomically, and Count returns the number of keys', async () => {
  const { call } = await start();
  const [a, b] = [Buffer.from('a'), Buffer.from('b')];
  const put = (key: Uint8Array, precondition?: object): object => ({
    write: { case: 'put', value: { key, value: bytes(1), precondition } },
  });
  const results = (answer: object): unknown => {
    const each: unknown = Reflect.get(answer, 'results');
    assert.ok(Array.isArray(each));
    return each.map((one) => pick(one, 'conditionHeld', 'existed', 'version'));
  };
  const written = await call('batch', { writes: [put(a), put(b)] });
  const one = { conditionHeld: true, existed: false, version: 1 };
  assert.deepEqual([Reflect.get(written, 'applied'), results(written)], [true, [one, one]]);
  const removal = { write: { case: 'delete', value: { key: a } } };
  const refused = await call('batch', { writes: [removal, put(b, absentIs(true))] });
  assert.equal(Reflect.get(refused, 'applied'), false);
  assert.deepEqual(results(refused), [
    { conditionHeld: true, existed: true, version: 1 },
    { conditionHeld: false, existed: true, version: 1 },
  ]);
  assert.deepEqual(pick(await call('count', {}), 'count', 'next'), { count: 2, next: undefined });
  assert.equal(Reflect.get(await call('count', { start: b }), 'count'), 1);
});

test('requests beyond the limits are rejected before they reach the service', async () => {
  const { call, kv } = await start({ limits: { valueBytesMax: 10 } });
  const twice = { write: { case: 'delete', value: { key: KEY } } };
  const wrong: [string, object, string][] = [
    ['get', { key: bytes() }, 'INVALID_ARGUMENT'],
    ['put', { key: new Uint8Array(4097), value: bytes() }, 'TOO_LARGE'],
    ['put', { key: KEY, value: new Uint8Array(11) }, 'TOO_LARGE'],
    ['put', { key: KEY, value: bytes(), precondition: {} }, 'INVALID_ARGUMENT'],
    ['delete', { key: KEY, precondition: versionIs(0) }, 'INVALID_ARGUMENT'],
    ['delete', { key: KEY, precondition: absentIs(false) }, 'INVALID_ARGUMENT'],
    ['batch', {}, 'INVALID_ARGUMENT'],
    ['batch', { writes: [{}] }, 'INVALID_ARGUMENT'],
    ['batch', { writes: [twice, twice] }, 'INVALID_ARGUMENT'],
    ['count', { end: new Uint8Array(4098) }, 'TOO_LARGE'],
    ['scan', { limit: 1001 }, 'INVALID_ARGUMENT'],
    ['scan', { start: new Uint8Array(4098) }, 'TOO_LARGE'],
  ];
  for (const [method, request, code] of wrong) {
    const { status, error } = await failureOf(call(method, request));
    assert.equal(error.code, code, method);
    assert.equal(error.outcome, 'not-applied');
    assert.equal(status, STATUS.INVALID_ARGUMENT);
  }
  assert.deepEqual(kv.calls, []);
});

function versionIs(value: number): object {
  return { condition: { case: 'version', value } };
}

function absentIs(value: boolean): object {
  return { condition: { case: 'absent', value } };
}

testEachEncoding(
  'a malformed request, or one with a number beyond 2^53-1, is rejected',
  async (encoding) => {
    const { client, kv } = await start({ encoding });
    const version = new BinaryWriter()
      .tag(3, 0)
      .uint64(2n ** 60n)
      .finish();
    const beyond = new BinaryWriter().tag(2, 2).bytes(version).finish();
    for (const request of [bytes(0xff), beyond]) {
      const call = new Promise<object>((resolve, reject) => {
        const asItIs = (message: Buffer): Buffer => message;
        const path = '/matrixkv.v1.KV/Delete';
        client.makeUnaryRequest(path, asItIs, asItIs, Buffer.from(request), (error, answer) =>
          error === null ? resolve(answer ?? {}) : reject(error),
        );
      });
      const { status, error } = await failureOf(call);
      assert.equal(error.code, 'INVALID_ARGUMENT');
      assert.equal(status, STATUS.INVALID_ARGUMENT);
    }
    assert.deepEqual(kv.calls, []);
  },
);

testEachEncoding('the trailer carries the complete error', async (encoding) => {
  const { call, kv } = await start({ encoding });
  kv.failure = new MatrixError('OUTCOME_UNKNOWN', 'The leader went away');
  const { error } = await failureOf(call('put', { key: KEY, value: bytes(1) }));
  assert.deepEqual(
    [error.code, error.text, error.outcome],
    ['OUTCOME_UNKNOWN', 'The leader went away', 'unknown'],
  );
});

testEachEncoding(
  'a request beyond the in-flight limit is rejected as retryable',
  async (encoding) => {
    const { call, kv } = await start({ encoding, limits: { requestsInFlightMax: 1 } });
    const release = kv.stall();
    const arrived = kv.nextCall();
    const first = call('get', { key: KEY });
    await arrived;
    const { status, error } = await failureOf(call('get', { key: KEY }));
    assert.equal(status, STATUS.RESOURCE_EXHAUSTED);
    assert.equal(error.code, 'OVERLOADED');
    release();
    await first;
    await call('get', { key: KEY });
  },
);

testEachEncoding(
  'the deadline of the client reaches the service, and is bounded',
  async (encoding) => {
    const { call, kv } = await start({ encoding });
    const clock = new SystemClock();
    const { timeoutDefaultMs, timeoutMaxMs } = DEFAULT_SERVER_LIMITS;
    const long = kv.nextCall();
    const before = clock.now();
    await call('get', { key: KEY }, { deadline: Date.now() + 3_600_000 });
    const { deadline } = await long;
    assert.ok(deadline <= clock.now() + timeoutMaxMs && deadline > before + timeoutDefaultMs);
    const none = kv.nextCall();
    await call('get', { key: KEY });
    assert.ok((await none).deadline <= clock.now() + timeoutDefaultMs);
  },
);

testEachEncoding('a cancelled call is aborted in the service', async (encoding) => {
  const { client, kv } = await start({ encoding });
  kv.stall();
  const arrived = kv.nextCall();
  const stub: unknown = Reflect.get(client, 'get');
  assert.ok(typeof stub === 'function');
  const call = stub.call(client, { key: KEY }, () => {});
  const { signal } = await arrived;
  assert.ok(signal !== undefined && !signal.aborted);
  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
  call.cancel();
  await aborted;
});

test('the health service reports the health of the node, and NOT_SERVING at shutdown', async () => {
  const clock = new ManualClock();
  const { checkHealth, admin, handle } = await start({ clock });
  assert.deepEqual(pick(await checkHealth(''), 'status'), { status: 'SERVING' });
  assert.deepEqual(pick(await checkHealth('matrixkv.v1.KV'), 'status'), { status: 'SERVING' });
  admin.healthNow = { ...admin.healthNow, isReady: false };
  clock.advance(1000);
  assert.deepEqual(pick(await checkHealth(''), 'status'), { status: 'NOT_SERVING' });
  admin.healthNow = { ...admin.healthNow, isReady: true };
  clock.advance(1000);
  assert.deepEqual(pick(await checkHealth(''), 'status'), { status: 'SERVING' });
  await handle.close();
  assert.deepEqual(pick(await checkHealth(''), 'status'), { status: 'NOT_SERVING' });
});

test('the health service lists the status of each service', async () => {
  const serving = { status: 'SERVING' };
  const statuses = { '': serving, 'matrixkv.v1.KV': serving };
  assert.deepEqual(await (await start()).listHealth(), { statuses });
});

test('a health watch receives only changes of the status', async () => {
  const clock = new ManualClock();
  const { address, admin, handle } = await start({ clock });
  const everything = await watchHealth(address, '');
  const keys = await watchHealth(address, 'matrixkv.v1.KV');
  const other = await watchHealth(address, 'matrixkv.v1.Nothing');
  clock.advance(5000);
  admin.healthNow = { ...admin.healthNow, isReady: false };
  clock.advance(5000);
  const late = await watchHealth(address, '');
  admin.healthNow = { ...admin.healthNow, isReady: true };
  clock.advance(5000);
  await handle.close();
  for (const { heard, until } of [everything, keys]) {
    await until(4);
    assert.deepEqual(heard, ['SERVING', 'NOT_SERVING', 'SERVING', 'NOT_SERVING']);
  }
  await late.until(3);
  assert.deepEqual(late.heard, ['NOT_SERVING', 'SERVING', 'NOT_SERVING']);
  assert.deepEqual(other.heard, ['SERVICE_UNKNOWN']);
});

interface Watching {
  readonly heard: unknown[];
  /** Resolves when so much has been heard. */
  until(count: number): Promise<void>;
}

/** Resolves when the first answer is there. */
async function watchHealth(address: string, service: string): Promise<Watching> {
  const client = new Client(address, credentials.createInsecure());
  after(() => client.close());
  const watch = healthService['Watch'];
  assert.ok(watch !== undefined);
  const stream = client.makeServerStreamRequest(
    watch.path,
    watch.requestSerialize,
    watch.responseDeserialize,
    { service },
  );
  const heard: unknown[] = [];
  stream.on('data', (answer: object) => heard.push(Reflect.get(answer, 'status')));
  stream.on('error', () => {}); // The server ends before its watchers do.
  const until = async (count: number): Promise<void> => {
    while (heard.length < count) await once(stream, 'data');
  };
  await until(1);
  return { heard, until };
}

testEachEncoding('close() waits for calls in flight, for a bounded time', async (encoding) => {
  const clock = new ManualClock();
  const { call, kv, handle } = await start({ encoding, clock });
  for (const isInTime of [true, false]) {
    const release = kv.stall();
    const arrived = kv.nextCall();
    const inFlight = call('get', { key: Buffer.from('a') });
    await arrived;
    let isClosed = false;
    const closed = handle.close().then(() => {
      isClosed = true;
    });
    await assert.rejects(call('get', {}));
    assert.equal(isClosed, false);
    if (isInTime) release();
    else clock.advance(DEFAULT_SERVER_LIMITS.closeGraceMs);
    await closed;
    release();
    await inFlight;
  }
});

// server.reflection.v1: ServerReflectionRequest and -Response, as far as they are needed here.
const FILE_CONTAINING_SYMBOL = 4;
const LIST_SERVICES = 7;
const FILE_RESPONSE = 4;
const LIST_RESPONSE = 6;

test('reflection lists the services and describes them so that a tool can call them', async () => {
  const { address } = await start();
  const listed = await reflect(address, { field: LIST_SERVICES, text: '*' });
  const services = fieldsOf(listed, LIST_RESPONSE).flatMap((list) => fieldsOf(list, 1));
  const names = services.flatMap((service) => fieldsOf(service, 1)).map(String);
  assert.deepEqual(names.sort(), ['grpc.health.v1.Health', 'matrixkv.v1.KV']);
  for (const name of names) {
    const described = await reflect(address, { field: FILE_CONTAINING_SYMBOL, text: name });
    const files = fieldsOf(described, FILE_RESPONSE).flatMap((file) => fieldsOf(file, 1));
    const [proto] = files.map((file) => fromBinary(FileDescriptorProtoSchema, file));
    assert.ok(proto !== undefined, `${name} has no file`);
    assert.ok(proto.service.some((service) => `${proto.package}.${service.name}` === name));
    const registry = createFileRegistry(proto, (): DescFile | undefined => undefined);
    const [method, field, kind] =
      name === 'matrixkv.v1.KV' ? ['Scan', 'items', 'list'] : ['List', 'statuses', 'map'];
    const output = registry.getService(name)?.methods.find((one) => one.name === method)?.output;
    assert.equal(output?.field[field]?.fieldKind, kind);
  }
});

/** One reflection request over a real stream; answers the encoded response. */
function reflect(
  address: string,
  { field, text }: { field: number; text: string },
): Promise<Buffer> {
  const client = new Client(address, credentials.createInsecure());
  const request = Buffer.from(
    new BinaryWriter()
      .uint32((field << 3) | 2)
      .string(text)
      .finish(),
  );
  return new Promise<Buffer>((resolve, reject) => {
    const stream = client.makeBidiStreamRequest(
      '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
      (sent: Buffer) => sent,
      (received: Buffer) => received,
    );
    stream.on('data', resolve);
    stream.on('error', reject);
    stream.write(request);
    stream.end();
  }).finally(() => client.close());
}

/** All length-delimited fields with this number. */
function fieldsOf(message: Uint8Array, wanted: number): Buffer[] {
  const reader = new BinaryReader(message);
  const found: Buffer[] = [];
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    if (field === wanted) found.push(Buffer.from(reader.bytes()));
    else reader.skip(type, field);
  }
  return found;
}
