// Reads a large response of the etcd API as a gRPC client would, for tests that run below gRPC.

import assert from 'node:assert/strict';
import type { Clock } from '../../src/lib/kernel/clock.ts';
import type { MessageCodec } from '../../src/lib/wire/protobuf/message-codec.ts';
import { HEAD_BYTES } from '../../src/lib/wire/streams/frame-reader.ts';
import type { EtcdCall } from '../../src/node/features/etcd/etcd-call.ts';
import { LargeResponse } from '../../src/node/features/etcd/large-response.ts';
import { frameParts } from '../../src/node/features/etcd/server/grpc-parts.ts';
import { sendParts } from '../../src/node/features/etcd/server/response-parts.ts';

interface Reader<Response> {
  readonly codec: MessageCodec<never, Response>;
  readonly clock: Clock;
  readonly call: EtcdCall;
  readonly ready?: () => Promise<void> | undefined;
}

/** For the result of a unary method. */
export function receive<Response>(result: object, reader: Reader<Response>): Promise<Response> {
  const { codec } = reader;
  if (!(result instanceof LargeResponse))
    return Promise.resolve(codec.decode(codec.encode(result as never)));
  return receiveLarge(result.message, reader).catch((error) =>
    Promise.reject(result.explain(error)),
  );
}

export async function receiveLarge<Response>(
  message: object,
  { codec, clock, call, ready = () => undefined }: Reader<Response>,
): Promise<Response> {
  const stream = { clock, call, sink: { ready } };
  const pieces: Uint8Array[] = [];
  const parts = await frameParts(codec as MessageCodec<unknown, Response>, message, stream);
  await sendParts(parts, stream, (more) => pieces.push(...more));
  const frame = Buffer.concat(pieces);
  assert.equal(frame.readUInt32BE(1), frame.length - HEAD_BYTES);
  return codec.decode(new Uint8Array(frame.subarray(HEAD_BYTES)));
}
