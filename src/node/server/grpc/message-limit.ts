// Applies a size limit to a request message: to its prefix before it is buffered, and to its output
// while it is decompressed.

import { decompress } from '../../../lib/grpc-server/decompress.ts';
import type { Prefix } from '../../../lib/grpc-server/message-queue.ts';
import type { StatusError } from '../../../lib/grpc-server/status.ts';
import { hasCode, type MatrixError } from '../../../lib/kernel/errors.ts';
import type { Allocation } from '../admission.ts';

/** Incompressible data grows slightly when it is compressed. */
const COMPRESSED_GROWTH = 1.01;

export interface MessageLimit {
  readonly bytesMax: number;
  /** The error for a message that has at least this many bytes. */
  tooLarge(bytes: number): MatrixError | StatusError;
  /** A setting may allow more than `bytesMax`. Only a message that needs it waits for `lookUp`. */
  readonly raised?: { readonly ceilingBytes: number; lookUp(): Promise<number> };
}

export interface DecompressionOptions {
  readonly encoding: string;
  readonly limit: MessageLimit;
  /** Counts the output. */
  readonly allocation: Allocation;
}

/** Throws if no limit allows the message. Returns the pending check if it needs a raised one. */
export function checkPrefix(prefix: Prefix, limit: MessageLimit): Promise<void> | undefined {
  const { raised } = limit;
  if (fits(prefix, limit.bytesMax)) return undefined;
  if (raised === undefined || !fits(prefix, raised.ceilingBytes))
    throw limit.tooLarge(prefix.length);
  return raised.lookUp().then((bytesMax) => {
    if (!fits(prefix, bytesMax)) throw limit.tooLarge(prefix.length);
  });
}

export async function decompressRequest(
  message: Buffer,
  options: DecompressionOptions,
): Promise<Buffer> {
  const { limit } = options;
  try {
    return await decompressWithin(message, options);
  } catch (error) {
    const bytesMax = hasCode(error, 'TOO_LARGE') ? await limit.raised?.lookUp() : undefined;
    if (bytesMax === undefined || bytesMax <= limit.bytesMax) throw error;
    return await decompressWithin(message, { ...options, limit: { ...limit, bytesMax } });
  }
}

function fits({ length, isCompressed }: Prefix, bytesMax: number): boolean {
  return length <= bytesMax * (isCompressed ? COMPRESSED_GROWTH : 1);
}

function decompressWithin(
  message: Buffer,
  { encoding, limit, allocation }: DecompressionOptions,
): Promise<Buffer> {
  return decompress(message, {
    encoding,
    onOutput: ({ bytes, totalBytes }) => {
      if (totalBytes > limit.bytesMax) throw limit.tooLarge(totalBytes);
      allocation.grow(bytes);
    },
  });
}
