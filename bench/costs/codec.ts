// Measures the microseconds needed to encode and decode peer messages, compared with the
// descriptor-based @bufbuild/protobuf. Run `node bench/costs/codec.ts`; ADR 0021 has results.

import { create, createFileRegistry, fromBinary, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { utf8 } from '../../src/lib/kernel/bytes.ts';
import type { EnvelopeInit } from '../../src/lib/wire/gen/matrixkv/v1/raft_pb.ts';
import {
  type AnswerInit,
  type CallInit,
  ExchangeRequest,
  type ExchangeRequestInit,
  ExchangeResponse,
  type ExchangeResponseInit,
  Peer,
} from '../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { MessageCodec } from '../../src/lib/wire/protobuf/message-codec.ts';
import { fileDescriptorsOf } from '../../src/lib/wire/protobuf/service.ts';

const BATCH = 64;
const VALUE = new Uint8Array(128).fill(7);
const ROUNDS = 500;
const RUNS_PER_ROUND = 10;

const keyOf = (number: number): Uint8Array => utf8(`user:${String(number).padStart(8, '0')}`);
const many = <Item>(make: (number: number) => Item): Item[] =>
  Array.from({ length: BATCH }, (_, at) => make(at));

function envelope(number: number, body: EnvelopeInit['body']): EnvelopeInit {
  return {
    shardId: 100 + number,
    toStoreId: 2,
    from: { replicaId: 1000 + number, storeId: 1, role: 1 },
    to: { replicaId: 2000 + number, storeId: 2, role: 1 },
    start: keyOf(number),
    end: keyOf(number + 1),
    epoch: { generation: 3, confVersion: 5 },
    term: 7,
    body,
  };
}

function append(number: number): EnvelopeInit {
  const previous = { term: 7, index: 100_000 + number };
  const entries = [{ term: 7, index: 100_001 + number, kind: 1, data: VALUE } as const];
  return envelope(number, { case: 'append', value: { previous, entries, commit: 100_000 } });
}

function call(number: number): CallInit {
  const session = { clientId: VALUE.subarray(0, 16), sequence: number, acknowledgedBelow: 1 };
  const operation = { case: 'put', value: { key: keyOf(number), value: VALUE } } as const;
  const value = { shardId: 100, generation: 3, operation, session };
  return {
    id: number,
    toStoreId: 2,
    timeoutMs: 10_000,
    request: { request: { case: 'shard', value } },
  };
}

function answer(number: number): AnswerInit {
  const result = { case: 'put', value: { applied: true, existed: false, version: 9 } } as const;
  return { id: number, response: { response: { case: 'shard', value: { result } } } };
}

const column = (value: number): number[] => many(() => value);
const HEARTBEATS = {
  shardId: many((number) => number),
  toStoreId: column(2),
  term: column(7),
  fromReplicaId: column(1000),
  toReplicaId: column(2000),
  commit: column(100_000),
  readSequence: column(0),
  isResponse: many(() => false),
  sleep: many(() => false),
};

const requests: Readonly<Record<string, ExchangeRequestInit>> = {
  [`${BATCH} appends`]: { envelopes: many(append) },
  [`${BATCH} puts`]: { calls: many(call) },
  [`${BATCH} heartbeats`]: { heartbeats: HEARTBEATS },
  '1 put': { calls: [call(1)] },
  '1 append': { envelopes: [append(1)] },
};
const responses: Readonly<Record<string, ExchangeResponseInit>> = {
  [`${BATCH} answers`]: { answers: many(answer) },
  '1 answer': { answers: [answer(1)] },
};

const file = fileDescriptorsOf(Peer.file).map((descriptor) =>
  fromBinary(FileDescriptorProtoSchema, descriptor),
);
const registry = createFileRegistry(create(FileDescriptorSetSchema, { file }));

/** Takes the fastest of many rounds, to filter out noise from other processes. */
function microseconds(run: () => unknown): string {
  let shortest = Number.POSITIVE_INFINITY;
  for (let round = 0; round < ROUNDS; round += 1) {
    const start = performance.now();
    for (let count = 0; count < RUNS_PER_ROUND; count += 1) run();
    shortest = Math.min(shortest, performance.now() - start);
  }
  return ((shortest * 1000) / RUNS_PER_ROUND).toFixed(1);
}

function measure<Init>(codec: MessageCodec<Init, unknown>, frames: Readonly<Record<string, Init>>) {
  const schema = registry.getMessage(codec.typeName);
  if (schema === undefined) throw new Error(`There is no description of ${codec.typeName}`);
  return Object.entries(frames).map(([frame, init]) => {
    const bytes = codec.encode(init);
    const message = fromBinary(schema, bytes);
    return {
      frame,
      bytes: bytes.length,
      write: microseconds(() => codec.encode(init)),
      'write by descriptor': microseconds(() => toBinary(schema, message)),
      read: microseconds(() => codec.decode(bytes)),
      'read by descriptor': microseconds(() => fromBinary(schema, bytes)),
    };
  });
}

console.table([...measure(ExchangeRequest, requests), ...measure(ExchangeResponse, responses)]);
