// Repeats an idempotent call to the cluster with backoff. The service chooses the node.

import { sleep } from '../../kernel/clock.ts';
import { isFinal, MatrixError } from '../../kernel/errors.ts';
import { nextBackoffMs } from '../../retry/backoff.ts';
import type { CallOptions } from '../api/call-options.ts';
import { type BackupContext, notify } from '../context.ts';
import { throwIfCancelled } from './cancellation.ts';

export const CALL_TIMEOUT_MS = 30_000;
/** With the backoff below, the waits add up to about 40 s, which outlasts several elections. */
const ATTEMPTS_MAX = 10;
const BACKOFF = { firstMs: 250, maxMs: 10_000 };

export interface RetriedCall<Result> {
  /** Completes "Cannot ...". */
  readonly action: string;
  readonly call: (options: CallOptions) => Promise<Result>;
  readonly timeoutMs?: number;
  /** The call is not retried once this much time has passed since the first attempt. */
  readonly patienceMs?: number;
}

export async function callWithRetries<Result>(
  context: BackupContext,
  { action, call, timeoutMs = CALL_TIMEOUT_MS, patienceMs }: RetriedCall<Result>,
): Promise<Result> {
  const giveUpAt = context.clock.now() + (patienceMs ?? Number.POSITIVE_INFINITY);
  for (let round = 0; ; round += 1) {
    throwIfCancelled(context.signal);
    try {
      return await call(callOptions(context, timeoutMs));
    } catch (error) {
      throwIfCancelled(context.signal);
      if (!(error instanceof MatrixError)) throw error;
      // The node's message may name the action too.
      const reason = error.text.replace(`Cannot ${action}: `, '');
      if (isFinal(error) || round + 1 === ATTEMPTS_MAX || context.clock.now() >= giveUpAt) {
        throw new MatrixError(error.code, `Cannot ${action}: ${reason}`, { cause: error });
      }
      notify(context, `Cannot ${action} yet, retrying: ${reason}`);
    }
    await backOff(context, round);
  }
}

export function callOptions(
  { clock, signal }: Pick<BackupContext, 'clock' | 'signal'>,
  timeoutMs: number,
): CallOptions {
  return { deadline: clock.now() + timeoutMs, ...(signal === undefined ? {} : { signal }) };
}

export async function backOff(context: BackupContext, round: number): Promise<void> {
  const { clock, random, signal } = context;
  await sleep(clock, nextBackoffMs(random, { ...BACKOFF, round }), signal);
  throwIfCancelled(signal);
}
