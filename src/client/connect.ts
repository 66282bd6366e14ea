// The entry point of the client library, published as `matrixkv/client`. It exports the public API
// and nothing else.

import { SystemClock } from '../lib/kernel/clock.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import { SystemRandom } from '../lib/kernel/random.ts';
import { Client, type ClientOptions } from './client.ts';
import { toAddresses } from './endpoint.ts';
import { dialTcpOn } from './ports.ts';
import { toTrust } from './tls-options.ts';

export type {
  BatchedResult,
  BatchResult,
  IncrementResult,
  Precondition,
  WriteResult,
} from '../lib/api/kv/kv-types.ts';
export type { ErrorCode, Outcome, RetryAdvice } from '../lib/kernel/errors.ts';
export type {
  ClientOptions,
  GetManyOptions,
  IncrementOptions,
  ParallelScanOptions,
  PutOptions,
  Reloadable,
  ScanOptions,
  TlsOptions,
  WriteOptions,
} from './client.ts';
export type { CampaignOptions, Election } from './election.ts';
export type {
  LeaseDetails,
  LeaseStatus,
  ListLeasesOptions,
  LockHolder,
  LockStatus,
  LockWaiter,
} from './inspection.ts';
export type {
  Bytes,
  CallOptions,
  Check,
  DeletedRange,
  Increment,
  Item,
  LifetimeOptions,
  Range,
  TouchOptions,
  Write,
} from './item.ts';
export type { GrantOptions, Lease, Renewal } from './lease.ts';
export type { Lock, LockOptions } from './lock.ts';
export type { Snapshot } from './snapshot.ts';
export type { Transaction } from './transaction.ts';
export type { Watch, WatchBatch, WatchEvent, WatchedRange, WatchOptions } from './watch.ts';
export type { Client };
export { MatrixError };

/**
 * Connects to a cluster and resolves when a node has located the first shard. Rejects with TIMEOUT
 * if no node can, for example without a quorum, or with UNAVAILABLE if no node is reachable and
 * `waitForReady` is false. Rejects with UNAUTHENTICATED if the cluster does not accept the
 * credentials. The message gives the reason.
 */
export async function connect(options: ClientOptions): Promise<Client> {
  const endpoints = toAddresses(options?.endpoints);
  const clock = new SystemClock();
  const client = new Client(
    { clock, random: new SystemRandom(), dial: dialTcpOn(clock, toTrust(options)) },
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
