// The door of the client library, which the published package offers as `matrixkv/client`:
// everything that its users may call or name, and nothing else.

import { SystemClock } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import { SystemRandom } from '../kernel/random.ts';
import { Client, type ClientOptions } from './client.ts';
import { toAddresses } from './endpoint.ts';
import { dialTcpOn } from './ports.ts';

export type { ErrorCode, Outcome, RetryAdvice } from '../kernel/errors.ts';
export type {
  BatchedResult,
  BatchResult,
  Precondition,
  WriteResult,
} from '../kernel/kv-types.ts';
export type {
  ClientOptions,
  ParallelScanOptions,
  ScanOptions,
  WriteOptions,
} from './client.ts';
export type { Bytes, CallOptions, DeletedRange, Item, Range, Write } from './item.ts';
export type { Client };
export { MatrixError };

/** Finds a node that answers. Rejects with TIMEOUT when there is none, and says why. */
export async function connect(options: ClientOptions): Promise<Client> {
  const endpoints = toAddresses(options?.endpoints);
  const clock = new SystemClock();
  const client = new Client(
    { clock, random: new SystemRandom(), dial: dialTcpOn(clock) },
    { ...options, endpoints },
  );
  try {
    await client.ready();
    return client;
  } catch (error) {
    await client.close();
    throw error;
  }
}
