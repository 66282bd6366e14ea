import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  credentials,
  type handleUnaryCall,
  makeClientConstructor,
  Server,
  ServerCredentials,
  type ServiceError,
  status,
} from '@grpc/grpc-js';
import { ScanItem, type ScanItemInit } from '../gen/matrixkv/v1/kv_pb.ts';
import type { Service } from '../protobuf/service.ts';
import { toServiceDefinition, toServiceOfBytes } from './grpc.ts';

/** A service of its own, so that this test does not change when the product's services do. */
const ECHO: Service = {
  typeName: 'test.Echo',
  file: { descriptor: '', imports: [] },
  methods: {
    sayOnce: {
      name: 'SayOnce',
      request: ScanItem,
      response: ScanItem,
      isRequestStream: false,
      isResponseStream: false,
    },
    sayMany: {
      name: 'SayMany',
      request: ScanItem,
      response: ScanItem,
      isRequestStream: true,
      isResponseStream: true,
    },
  },
};

describe('a service description adapted to grpc-js', () => {
  test('provides paths, names and stream types', () => {
    const definition = toServiceDefinition(ECHO);
    assert.deepEqual(Object.keys(definition), ['sayOnce', 'sayMany']);
    assert.equal(definition['sayOnce']?.path, '/test.Echo/SayOnce');
    assert.equal(definition['sayOnce']?.requestStream, false);
    assert.equal(definition['sayMany']?.requestStream, true);
    assert.equal(definition['sayMany']?.responseStream, true);
  });

  test('serializes fields, and deserializes a complete message with Uint8Array fields', () => {
    const method = toServiceDefinition(ECHO)['sayOnce'];
    assert.ok(method);
    const sent = method.requestSerialize({ key: new Uint8Array([1, 2]) });
    const received = method.requestDeserialize(sent);
    // A Buffer would not be equal.
    const whole = { key: new Uint8Array([1, 2]), value: new Uint8Array(), version: 0 };
    assert.deepEqual(received, { ...whole, ttlMs: 0, leased: false, boundVersion: 0 });
    assert.deepEqual(method.responseSerialize(received), sent);
  });

  test('toServiceOfBytes() passes the bytes of a request through undecoded', () => {
    const method = toServiceOfBytes(ECHO)['sayOnce'];
    const broken = Buffer.of(0xff);
    assert.equal(method?.requestDeserialize(broken), broken);
  });

  test('carries a real call and an error', async () => {
    const sayOnce: handleUnaryCall<ScanItem, ScanItemInit> = (call, answer) => {
      if (call.request.version === 0) answer({ code: status.INVALID_ARGUMENT });
      else answer(null, { version: call.request.version * 2 });
    };
    const server = new Server();
    server.addService(toServiceDefinition(ECHO), { sayOnce, sayMany: () => undefined });
    const { promise: bound, resolve, reject } = Promise.withResolvers<number>();
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) =>
      error === null ? resolve(port) : reject(error),
    );
    const Client = makeClientConstructor(toServiceDefinition(ECHO), ECHO.typeName);
    const client = new Client(`127.0.0.1:${await bound}`, credentials.createInsecure());
    const say = (version: number): Promise<ScanItem> =>
      new Promise((done, fail) => {
        client['sayOnce']?.({ version }, (error: ServiceError | null, item: ScanItem) =>
          error === null ? done(item) : fail(error),
        );
      });
    try {
      assert.equal((await say(2 ** 50)).version, 2 ** 51);
      await assert.rejects(say(0), { code: status.INVALID_ARGUMENT });
    } finally {
      client.close();
      server.forceShutdown();
    }
  });
});
