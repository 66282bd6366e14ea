// Fuzzes the reader of the requests of etcd's gRPC streams. However the bytes are divided, it must
// return the messages that they hold, reject the first invalid one, and free its memory.

import assert from 'node:assert/strict';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { MessageQueue } from '../../../src/lib/grpc-server/message-queue.ts';
import { StatusError } from '../../../src/lib/grpc-server/status.ts';
import { toHex, view } from '../../../src/lib/kernel/bytes.ts';
import { Admission } from '../../../src/node/server/admission.ts';
import { RequestReader } from '../../../src/node/server/grpc/request-reader.ts';
import { DEFAULT_SERVER_LIMITS } from '../../../src/node/server/limits.ts';
import { mutatedBytes } from '../mutations.ts';
import { type Target, target } from '../target.ts';

interface Input {
  readonly bytes: Uint8Array;
  readonly encoding: string;
  /** The sizes of the first chunks. The rest arrives in one. */
  readonly sizes: readonly number[];
}

const BYTES_MAX = 64;
const REJECTED = 'rejected';
const LIMIT = { bytesMax: BYTES_MAX, tooLarge: () => new StatusError(8, 'Too large') };

const frame = (flag: number, body: Uint8Array) =>
  Uint8Array.of(flag, 0, 0, 0, body.length, ...body);
const plain = (bytes: number) => frame(0, Buffer.alloc(bytes, 'abc'));
const compressed = (bytes: number) => frame(1, gzipSync(Buffer.alloc(bytes, 'abc')));
const SAMPLES = [
  Buffer.concat([plain(3), plain(0), compressed(BYTES_MAX), plain(BYTES_MAX)]),
  Buffer.concat([plain(1), compressed(BYTES_MAX + 1)]),
  plain(BYTES_MAX + 1),
];

export const ETCD_GRPC: readonly Target[] = [
  target<Input>({
    name: 'etcd-grpc-requests',
    input: fc.record({
      bytes: fc.oneof(fc.constantFrom(...SAMPLES), mutatedBytes(SAMPLES)),
      encoding: fc.constantFrom('gzip', 'identity', 'unknown'),
      sizes: fc.array(fc.integer({ min: 1, max: 12 }), { maxLength: 40, size: 'max' }),
    }),
    runs: 300,
    open: () => ({
      take: async (input) => assert.deepEqual(await read(input), expectedOf(input)),
    }),
    show: ({ bytes, encoding, sizes }) => `${encoding} hex ${toHex(bytes)} in chunks of ${sizes}`,
  }),
];

async function read({ bytes, encoding, sizes }: Input): Promise<readonly string[]> {
  const admission = new Admission(DEFAULT_SERVER_LIMITS);
  const account = admission.openClient(() => {});
  const call = {
    requests: new MessageQueue(),
    encoding: encoding === 'identity' ? undefined : encoding,
    isHalfClosed: false,
    onReadable: () => {},
    receiveMore: () => {},
  };
  const reader = new RequestReader({ call, account, limit: LIMIT, fail: assert.ifError });
  const sending = (async () => {
    let at = 0;
    for (const size of sizes) {
      await new Promise((resolve) => process.nextTick(resolve));
      call.requests.push(bytes.subarray(at, at + size), bytes.length);
      call.onReadable();
      at += size;
    }
    call.requests.push(bytes.subarray(at), 0);
    call.isHalfClosed = true;
    call.onReadable();
  })();
  const results: string[] = [];
  try {
    for (let one = await reader.next(); one !== undefined; one = await reader.next())
      results.push(toHex(one));
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    results.push(REJECTED);
  }
  reader.close();
  await sending;
  assert.deepEqual([admission.requestBytes, account.receiving.pending], [0, 0]);
  return results;
}

/** Reads the same from all bytes at once. */
function expectedOf({ bytes, encoding }: Input): readonly string[] {
  const results: string[] = [];
  for (let rest = view(bytes); rest.length > 0;) {
    const end = 5 + (rest.length < 5 ? 0 : rest.readUInt32BE(1));
    if (end > Math.min(rest.length, 5 + BYTES_MAX)) return [...results, REJECTED];
    const body = rest.subarray(5, end);
    const isPlain = rest[0] !== 1 || encoding === 'identity';
    const message = isPlain ? body : decompressed(body, encoding);
    if (message === undefined) return [...results, REJECTED];
    results.push(toHex(message));
    rest = rest.subarray(end);
  }
  return results;
}

function decompressed(body: Buffer, encoding: string): Buffer | undefined {
  try {
    return encoding === 'gzip' ? gunzipSync(body, { maxOutputLength: BYTES_MAX }) : undefined;
  } catch {
    return undefined;
  }
}
