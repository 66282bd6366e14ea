// The options and the connection that the commands of `mkv keyspace` share.

import { type Command, InvalidArgumentError } from 'commander';
import {
  type KeyspaceService,
  type KeyspaceSettings,
  QUOTA_BYTES_MAX,
  QUOTA_BYTES_MIN,
} from '../../lib/api/keyspace/keyspace-service.ts';
import {
  HIGHEST_REQUEST_LIMITS as HIGHEST,
  DEFAULT_REQUEST_LIMITS as LOWEST,
  type RequestLimits,
} from '../../lib/api/keyspace/request-limits.ts';
import type { WaitLimit } from '../../lib/kernel/budget.ts';
import { parseSize } from '../../lib/kernel/quantity.ts';
import {
  type CommandContext,
  type Endpoints,
  endpointsOf,
  type GlobalOptions,
} from '../command-context.ts';
import { Api } from '../http/api.ts';
import { HttpCaller } from '../http/http-caller.ts';
import { millisecondsIn } from '../lifetime-options.ts';
import { httpKeyspaceService } from './http-keyspaces.ts';

export interface SettingsOptions extends GlobalOptions, Partial<RequestLimits> {
  readonly quota?: number;
  readonly retention?: number;
}

export interface Keyspaces {
  readonly service: KeyspaceService;
  /** Returns the deadline for a request that starts now. */
  readonly limit: () => WaitLimit;
}

export function addSettingsOptions(command: Command): Command {
  return command
    .option(
      '--quota <size>',
      'limit on the keys and values of all stored revisions (new keyspace: 2GiB)',
      toQuota,
    )
    .option(
      '--retention <time>',
      'compact older revisions; 0 leaves compaction to the clients (new keyspace: 1h)',
      toRetention,
    )
    .option(
      '--max-request-bytes <size>',
      'limit on the size of a request, up to 10MiB (new keyspace: 1.5MiB)',
      toRequestBytes,
    )
    .option(
      '--max-txn-ops <count>',
      'limit on the operations of a transaction, up to 1024 (new keyspace: 128)',
      toTxnOps,
    );
}

export function settingsOf(options: SettingsOptions): Partial<KeyspaceSettings> {
  const { quota, retention, maxRequestBytes, maxTxnOps } = options;
  return {
    ...(quota !== undefined && { quotaBytes: quota }),
    ...(retention !== undefined && { retentionMs: retention }),
    ...(maxRequestBytes !== undefined && { maxRequestBytes }),
    ...(maxTxnOps !== undefined && { maxTxnOps }),
  };
}

export async function keyspacesOf(
  options: GlobalOptions,
  context: CommandContext,
): Promise<Keyspaces & { readonly api: Api; readonly target: Endpoints }> {
  const clock = { now: () => performance.now() };
  const target = await endpointsOf(options, context);
  return {
    target,
    service: httpKeyspaceService(target, clock),
    api: new Api(new HttpCaller({ ...target, timeoutMs: options.timeout })),
    limit: () => ({ deadline: clock.now() + options.timeout }),
  };
}

function toQuota(text: string): number {
  const bytes = parseSize(text);
  if (bytes !== undefined && bytes >= QUOTA_BYTES_MIN && bytes <= QUOTA_BYTES_MAX) return bytes;
  throw new InvalidArgumentError('Use a size from 64KiB to 8GiB, such as 512MiB.');
}

function toRequestBytes(text: string): number {
  const bytes = parseSize(text) ?? 0;
  if (bytes >= LOWEST.maxRequestBytes && bytes <= HIGHEST.maxRequestBytes) return bytes;
  throw new InvalidArgumentError('Use a size from 1.5MiB to 10MiB, such as 4MiB.');
}

function toTxnOps(text: string): number {
  const count = /^\d+$/.test(text) ? Number(text) : 0;
  if (count >= LOWEST.maxTxnOps && count <= HIGHEST.maxTxnOps) return count;
  throw new InvalidArgumentError('Use a number from 128 to 1024.');
}

function toRetention(text: string): number {
  const milliseconds = millisecondsIn(text);
  if (milliseconds !== undefined && (milliseconds === 0 || milliseconds >= 1000))
    return milliseconds;
  throw new InvalidArgumentError('Use 0, or at least 1s with s, m, h or d, such as 30m.');
}
