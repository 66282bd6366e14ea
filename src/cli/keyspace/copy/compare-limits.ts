// Finds out whether the target of a copy accepts the requests that its source does.

import type { KeyspaceKey } from '../../../lib/api/keyspace/keyspace-service.ts';
import {
  DEFAULT_REQUEST_LIMITS,
  HIGHEST_REQUEST_LIMITS,
  type RequestLimits,
  recommendedMiB,
} from '../../../lib/api/keyspace/request-limits.ts';
import { describeKey } from '../../../lib/api/kv/batches.ts';
import { messageOf } from '../../../lib/kernel/error-text.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { formatSize } from '../../../lib/kernel/quantity.ts';
import { KEY_BYTES_MAX } from '../../../node/features/etcd/etcd-limits.ts';
import { type Page, putSizeOf } from './copy.ts';
import type { EtcdClient } from './etcd-client.ts';

type Keys = Pick<Page, 'keys'>;

interface Sides {
  readonly name: string;
  readonly etcd: EtcdClient;
  readonly warn: (text: string) => void;
}

/** Warns if the etcd's limits are higher, because its clients may rely on them. */
export async function findHigherLimits(
  etcd: EtcdClient,
  { name, maxRequestBytes, maxTxnOps }: RequestLimits & { readonly name: string },
): Promise<readonly string[]> {
  const warnings: string[] = [];
  const report = (limit: string, flag: string, isHighest: boolean): void => {
    const remedy = isHighest
      ? 'No keyspace allows more, so check that its clients stay within it'
      : `If its clients need more, raise it with \`mkv keyspace set ${name} ${flag}\``;
    warnings.push(
      `${etcd.description} allows more than ${limit}, the limit of keyspace ${name}. ${remedy}`,
    );
  };
  const highest = HIGHEST_REQUEST_LIMITS;
  if (((await etcd.maxRequestBytes()) ?? 0) > maxRequestBytes) {
    const limit = `${formatSize(maxRequestBytes)} in a request`;
    report(limit, '--max-request-bytes', maxRequestBytes === highest.maxRequestBytes);
  }
  if (await etcd.allowsOperations(maxTxnOps + 1)) {
    const limit = `${maxTxnOps} operations in a transaction`;
    report(limit, '--max-txn-ops', maxTxnOps === highest.maxTxnOps);
  }
  return warnings;
}

export async function warnIfEtcdAllowsLess(
  { name, etcd, warn }: Sides,
  { maxRequestBytes, maxTxnOps }: RequestLimits,
): Promise<void> {
  const report = (flag: string): void =>
    warn(`${etcd.description} allows less than keyspace ${name}: its clients may need ${flag}`);
  const isRaised = maxRequestBytes > DEFAULT_REQUEST_LIMITS.maxRequestBytes;
  if (isRaised && ((await etcd.maxRequestBytes()) ?? maxRequestBytes) < maxRequestBytes)
    report(`--max-request-bytes ${maxRequestBytes}`);
  if (maxTxnOps > DEFAULT_REQUEST_LIMITS.maxTxnOps && !(await etcd.allowsOperations(maxTxnOps)))
    report(`--max-txn-ops ${maxTxnOps}`);
}

/**
 * Throws if a key of the page is too large for a client to update. It first reads the other pages,
 * so that the error recommends a limit that fits the largest key of the whole source.
 */
export async function checkSizes(
  { name, maxRequestBytes }: { readonly name: string; readonly maxRequestBytes: number },
  { page, rest }: { readonly page: Keys; readonly rest: AsyncIterable<Keys> | Iterable<Keys> },
): Promise<void> {
  let largest = largestOf(page.keys.map(checkKeyLength));
  if (largest === undefined || putSizeOf(largest) <= maxRequestBytes) return;
  for await (const { keys } of rest)
    largest = largestOf([largest, ...keys.map(checkKeyLength)]) ?? largest;
  const bytes = putSizeOf(largest);
  const highest = HIGHEST_REQUEST_LIMITS.maxRequestBytes;
  const remedy =
    bytes > highest
      ? `no keyspace allows more than ${formatSize(highest)}`
      : `run the copy again with --max-request-bytes ${recommendedMiB(bytes)}MiB`;
  const text = `Key ${describeKey(largest.key)} is too large, because its update needs a request of ${bytes} bytes, and the limit is ${maxRequestBytes}: ${remedy}. Keyspace ${name} stays closed`;
  throw new MatrixError('TOO_LARGE', text);
}

/** Returns an error with advice if the etcd rejected the keys for their size, else undefined. */
export function tooLargeForEtcd(
  cause: unknown,
  { etcd, keys }: { readonly etcd: EtcdClient; readonly keys: readonly KeyspaceKey[] },
): MatrixError | undefined {
  const largest = largestOf(keys);
  if (largest === undefined || !/request is too large|larger than max/.test(messageOf(cause)))
    return undefined;
  const bytes = keys.reduce((sum, one) => sum + putSizeOf(one), 0);
  const text = `${etcd.description} has rejected a request of ${bytes} bytes with key ${describeKey(largest.key)}: restart it with a higher --max-request-bytes, and copy again`;
  return new MatrixError('TOO_LARGE', text, { cause });
}

function checkKeyLength(one: KeyspaceKey): KeyspaceKey {
  if (one.key.length <= KEY_BYTES_MAX) return one;
  const text = `Key ${describeKey(one.key)} is too large: a keyspace allows ${formatSize(KEY_BYTES_MAX)} for a key`;
  throw new MatrixError('TOO_LARGE', text);
}

function largestOf(keys: readonly KeyspaceKey[]): KeyspaceKey | undefined {
  let largest: KeyspaceKey | undefined;
  for (const one of keys)
    if (largest === undefined || putSizeOf(one) > putSizeOf(largest)) largest = one;
  return largest;
}
