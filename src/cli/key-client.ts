// Gives a command its own client library connection. The library is loaded on demand, so that
// commands that do not use it start faster.

import type { CallOptions, Client } from '../client/connect.ts';
import { MatrixError } from '../kernel/errors.ts';
import { type CommandContext, endpointsOf, type GlobalOptions } from './command-context.ts';

/** Calls `work` with a connected client and the remainder of the command's timeout. */
export async function withClient<Value>(
  options: GlobalOptions,
  context: CommandContext,
  work: (kv: Client, call: CallOptions) => Promise<Value>,
): Promise<Value> {
  const { endpoints } = await endpointsOf(options, context);
  const { connect } = await import('../client/connect.ts');
  const deadline = performance.now() + options.timeout;
  const once = { discover: false, waitForReady: false } as const;
  try {
    await using kv = await connect({ endpoints, timeoutMs: options.timeout, ...once });
    return await work(kv, { timeoutMs: Math.max(1, deadline - performance.now()) });
  } catch (error) {
    throw withRemedy(error);
  }
}

/** Adds advice to the error when no node is reachable. */
function withRemedy(error: unknown): unknown {
  if (!(error instanceof MatrixError) || error.code !== 'UNAVAILABLE') return error;
  const remedy = 'start a local cluster with `npm start`, or specify a node with --endpoint';
  return new MatrixError('UNAVAILABLE', `${error.text}: ${remedy}`, { cause: error });
}
