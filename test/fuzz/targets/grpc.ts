// Sends corrupt and hostile messages to every public and peer method of a real gRPC server. Each
// call must end with a response or a client error, and the server must keep running.

import assert from 'node:assert/strict';
import { Client, credentials, type ServiceError } from '@grpc/grpc-js';
import * as fc from 'fast-check';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import type { ErrorCode } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import {
  ExchangeRequest,
  InstallSnapshotRequest,
} from '../../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { fromServiceError } from '../../../src/lib/wire/grpc/grpc.ts';
import type { MessageCodec } from '../../../src/lib/wire/protobuf/message-codec.ts';
import { NOOP_EVENTS } from '../../../src/lib/wire/streams/link.ts';
import { GrpcWire } from '../../../src/node/core/transport/grpc-wire.ts';
import { NodeTransport } from '../../../src/node/core/transport/node-transport.ts';
import { addMemoryServices } from '../../../src/node/server/testing/memory-services.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { mutatedFrames } from '../hostile-fields.ts';
import { RECORDED } from '../recorded-frames.ts';
import { type Target, target } from '../target.ts';

interface Call {
  readonly path: string;
  /** One message for a public method, several for a peer stream. */
  readonly messages: readonly Uint8Array[];
  readonly isAborted: boolean;
}

const PATIENCE_MS = 10_000;
/** Every round uses this address, because each server stops before the next one starts. */
const address = `127.0.0.1:${await findFreePorts(1)}`;
const HELLO = {
  clusterId: 'test',
  fromAddress: '127.0.0.1:1',
  protocolVersion: 1,
  supportedVersion: SUPPORTED_CLUSTER_VERSION,
};
/** Codes that indicate a server fault or a missing response. */
const WRONG: readonly ErrorCode[] = ['INTERNAL', 'OUTCOME_UNKNOWN', 'TIMEOUT'];

const unary = fc.oneof(
  publicCalls(KV.methods.get, { key: Buffer.from('key') }),
  publicCalls(KV.methods.put, { key: Buffer.from('key'), value: Buffer.from('value') }),
  publicCalls(KV.methods.put, {
    key: Buffer.from('k'),
    precondition: { condition: { case: 'version', value: 3 } },
  }),
  publicCalls(KV.methods.delete, {
    key: Buffer.from('key'),
    precondition: { condition: { case: 'present', value: true } },
  }),
  publicCalls(KV.methods.batch, {
    writes: [
      { write: { case: 'put', value: { key: Buffer.from('a'), value: Buffer.from('1') } } },
      { write: { case: 'delete', value: { key: Buffer.from('b') } } },
    ],
  }),
  publicCalls(KV.methods.increment, { key: Buffer.from('a'), by: -5n, ttlMs: 9 }),
  publicCalls(KV.methods.touch, { key: Buffer.from('key'), ttlMs: 9 }),
  publicCalls(KV.methods.count, { start: Buffer.from('a'), end: Buffer.from('z') }),
  publicCalls(KV.methods.scan, {
    start: Buffer.from('a'),
    end: Buffer.from('z'),
    limit: 10,
    reverse: true,
  }),
);
const streams = fc.oneof(
  peerStreams(
    'Exchange',
    mutatedFrames(ExchangeRequest, [ExchangeRequest.encode({ hello: HELLO })]),
  ),
  peerStreams('Exchange', mutatedFrames(ExchangeRequest, RECORDED.requests)),
  peerStreams(
    'InstallSnapshot',
    mutatedFrames(InstallSnapshotRequest, [
      InstallSnapshotRequest.encode({
        hello: HELLO,
        header: Buffer.from('header'),
        chunk: Buffer.from('chunk'),
      }),
      InstallSnapshotRequest.encode({ isLast: true }),
    ]),
  ),
);
const isAborted = fc.nat(9).map((chance) => chance === 9);

export const GRPC: readonly Target[] = [
  target<Call>({
    name: 'grpc',
    input: fc
      .tuple(fc.oneof(unary, streams), isAborted)
      .map(([call, aborted]) => ({ ...call, isAborted: aborted })),
    runs: 300,
    open: async () => {
      const close = await startServer();
      const client = new Client(address, credentials.createInsecure());
      return {
        take: (call) => take(client, call),
        close: async () => {
          client.close();
          await close();
        },
      };
    },
    show: ({ path, messages }) =>
      `${path} ${messages.map((message) => Buffer.from(message).toString('hex')).join(' ')}`,
  }),
];

function publicCalls<Init, Message extends Init & object>(
  { name, request }: { readonly name: string; readonly request: MessageCodec<Init, Message> },
  sample: Init,
): fc.Arbitrary<Omit<Call, 'isAborted'>> {
  return mutatedFrames(request, [request.encode(sample)]).map((message) => ({
    path: `/${KV.typeName}/${name}`,
    messages: [message],
  }));
}

/** Some streams start with a valid hello, and the others with a mutated message. */
function peerStreams(
  method: string,
  message: fc.Arbitrary<Uint8Array>,
): fc.Arbitrary<Omit<Call, 'isAborted'>> {
  const hello = ExchangeRequest.encode({ hello: HELLO });
  return fc
    .tuple(fc.boolean(), fc.array(message, { minLength: 1, maxLength: 4 }))
    .map(([isGreeting, rest]) => ({
      path: `/matrixkv.v1.Peer/${method}`,
      messages: isGreeting ? [hello, ...rest] : rest,
    }));
}

/** Resolves with a function that stops the server. */
async function startServer(): Promise<() => Promise<void>> {
  const clock = new SystemClock();
  const observer = NOOP_OBSERVER;
  const wire = new GrpcWire({
    clock,
    addServices: (server) => {
      const kv = addMemoryServices(server);
      closers.push(() => kv.close());
    },
  });
  const closers: (() => void)[] = [];
  const transport = new NodeTransport({
    wire,
    clock,
    observer,
    random: new SeededRandom(1),
    clusterId: HELLO.clusterId,
    listenAddress: address,
    address,
  });
  await transport.start({
    onEnvelope: () => {},
    onCall: async () => ({ response: { case: undefined } }),
    onSnapshot: async (_peer, _header, chunks) => {
      for await (const _chunk of chunks);
    },
    onClient: () => NOOP_EVENTS,
    onUnreachable: () => {},
    onLeftBehind: () => {},
  });
  return async () => {
    for (const close of closers) close();
    await transport.close();
  };
}

async function take(client: Client, { path, messages, isAborted }: Call): Promise<void> {
  const error = await new Promise<ServiceError | undefined>((resolve) => {
    const deadline = Date.now() + PATIENCE_MS;
    const stream = client.makeBidiStreamRequest(path, Buffer.from, Buffer.from, { deadline });
    stream.on('data', () => {});
    stream.on('error', (error: ServiceError) => resolve(error));
    stream.on('end', () => resolve(undefined));
    for (const message of messages) stream.write(message);
    if (isAborted) stream.cancel();
    else stream.end();
  });
  if (error === undefined) return;
  // grpc-js itself rejects a message that cannot be decoded, with INTERNAL.
  if (error.details === 'Error deserializing request') return;
  assert.ok(!WRONG.includes(fromServiceError(error).code), error.message);
}
