// `mkv delete --prefix` and `mkv delete --all`: deletes many keys, or counts them in a dry run.

import { MatrixError } from '../../lib/kernel/errors.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { interruptibly } from '../interrupts.ts';
import { type KeysOptions, withClient, withKeyspace } from '../key-client.ts';

export interface DeleteRangeOptions extends KeysOptions {
  /** Absent with `--all`. */
  readonly prefix?: string;
  readonly dryRun?: boolean;
}

export async function runDeleteRange(
  options: DeleteRangeOptions,
  context: CommandContext,
): Promise<void> {
  const { prefix, keyspace, dryRun = false } = options;
  if (prefix === '') {
    throw usageError('The prefix is empty: to delete every key, use --all instead');
  }
  const count = await (keyspace === undefined
    ? deleteNative(options, context)
    : withKeyspace({ ...options, keyspace }, context, (kv) =>
        kv.deletePrefix(prefix ?? '', dryRun),
      ));
  const keys = counted(count, 'key');
  if (options.output === 'json') printJson(context.terminal, { count, dryRun });
  else context.terminal.out(dryRun ? `Would delete ${keys}\n` : `OK, deleted ${keys}\n`);
}

function deleteNative(options: DeleteRangeOptions, context: CommandContext): Promise<number> {
  const { prefix, dryRun = false } = options;
  return withClient(options, context, (kv) => {
    if (dryRun) return kv.count({ prefix: prefix ?? '' });
    const range = prefix === undefined ? ({ all: true } as const) : { prefix };
    return interruptibly((signal) =>
      kv.deleteRange({ ...range, signal }).catch((error: unknown) => {
        throw withAdvice(error, signal);
      }),
    );
  });
}

function withAdvice(error: unknown, signal: AbortSignal): unknown {
  const advice = 'Some keys may be deleted already: run the command again for the rest';
  if (signal.aborted) return new CliError('failed', `Interrupted. ${advice}`, 'CANCELLED');
  if (!(error instanceof MatrixError) || error.outcome !== 'unknown') return error;
  return new CliError('outcomeUnknown', `${error.text}. ${advice}`, error.code);
}
