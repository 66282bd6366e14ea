// Gives a command its own connection to the native keys or to a keyspace. Their clients are loaded
// on demand, so that commands that do not use them start faster.

import { Option } from 'commander';
import type { CallOptions, Client, ClientOptions } from '../client/connect.ts';
import { checkKeyspaceName, DEFAULT_KEYSPACE } from '../lib/api/keyspace/keyspace-name.ts';
import { type ErrorCode, hasCode, MatrixError } from '../lib/kernel/errors.ts';
import { type CommandContext, endpointsOf, type GlobalOptions } from './command-context.ts';
import { CliError, EXIT_CODES } from './exit-codes.ts';
import { isHttps, type Target, unreachableRemedy } from './http/endpoints.ts';
import type { Keys } from './keys.ts';
import type { KeyspaceKeys } from './keyspace/keyspace-keys.ts';

export interface KeysOptions extends GlobalOptions {
  readonly keyspace?: string;
}

interface Use {
  readonly signal?: AbortSignal;
  /** The command stores keys, so a node may create the keyspace `default` for it. */
  readonly storesKeys?: true;
}

export function keyspaceOption(): Option {
  const description = 'use this keyspace of the etcd API instead of the native keys';
  return new Option('--keyspace <name>', description).argParser(checkKeyspaceName);
}

/** Like `withClient`, for a command with `keyspaceOption`. */
export async function withKeys<Value>(
  options: KeysOptions & Use,
  context: CommandContext,
  work: (kv: Keys, call: CallOptions) => Promise<Value>,
): Promise<Value> {
  const { keyspace } = options;
  if (keyspace === undefined) return await withClient(options, context, work);
  return await withKeyspace({ ...options, keyspace }, context, (keys) => work(keys, {}));
}

export async function withKeyspace<Value>(
  options: GlobalOptions & Use & { readonly keyspace: string },
  context: CommandContext,
  work: (keys: KeyspaceKeys) => Promise<Value>,
): Promise<Value> {
  const { keyspace, timeout: timeoutMs, signal } = options;
  const target = await endpointsOf(options, context);
  if (keyspace === DEFAULT_KEYSPACE && !options.storesKeys) await requireDefault(target, timeoutMs);
  const { KeyspaceKeys } = await import('./keyspace/keyspace-keys.ts');
  using keys = await KeyspaceKeys.open({ ...target, keyspace, timeoutMs, signal });
  return await work(keys);
}

/** Asks the HTTP API, because any etcd call may create the keyspace. */
async function requireDefault(target: Target, timeoutMs: number): Promise<void> {
  const { httpKeyspaceService } = await import('./keyspace/http-keyspaces.ts');
  const clock = { now: () => performance.now() };
  const deadline = clock.now() + timeoutMs;
  try {
    await httpKeyspaceService(target, clock).status(DEFAULT_KEYSPACE, { deadline });
  } catch (error) {
    if (hasCode(error, 'TIMEOUT')) throw error;
    // The etcd call reports any other failure better, and a proxy may forward only gRPC.
    if (hasCode(error, 'NOT_FOUND') && error.text.startsWith('Keyspace ')) throw error;
  }
}

/** Calls `work` with a connected client and the remainder of the command's timeout. */
export async function withClient<Value>(
  options: GlobalOptions,
  context: CommandContext,
  work: (kv: Client, call: CallOptions) => Promise<Value>,
): Promise<Value> {
  const target = await endpointsOf(options, context);
  const { connect } = await import('../client/connect.ts');
  const deadline = performance.now() + options.timeout;
  const once = { discover: false, waitForReady: false } as const;
  try {
    await using kv = await connect({
      ...toClientOptions(target),
      timeoutMs: options.timeout,
      ...once,
    });
    return await work(kv, { timeoutMs: Math.max(1, deadline - performance.now()) });
  } catch (error) {
    throw withRemedy(error, target);
  }
}

export function toClientOptions({ endpoints, ca, keyPair, token }: Target): ClientOptions {
  if (!endpoints.some(isHttps)) return { endpoints };
  const certificate = keyPair && {
    cert: async () => (await keyPair()).cert,
    key: async () => (await keyPair()).key,
  };
  return { endpoints, token, tls: { ca, ...certificate } };
}

const CHECK_STATUS = '. Run `mkv status` to check the cluster';

/** Appended to the message of an error. */
const REMEDIES: Partial<Record<ErrorCode, string>> = {
  TIMEOUT: CHECK_STATUS,
  OUTCOME_UNKNOWN: CHECK_STATUS,
  DISK_FULL: ' (DISK_FULL)',
};

function withRemedy(error: unknown, target: Target): unknown {
  if (!(error instanceof MatrixError)) return error;
  const { code, text, outcome } = error;
  const isUnknown = CliError.from(error).exitCode === EXIT_CODES.outcomeUnknown;
  const remedy = code === 'UNAVAILABLE' ? unreachableRemedy(text, target) : (REMEDIES[code] ?? '');
  const parts = [text, isUnknown ? '. The write may still be applied' : '', remedy];
  return new MatrixError(code, parts.join(''), { cause: error, outcome });
}
