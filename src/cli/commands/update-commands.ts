// `mkv increment` and `mkv touch`: the writes that send no value.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { COUNTER_RULE, parseCounter } from '../../lib/api/kv/counters.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { usageError } from '../exit-codes.ts';
import { withClient } from '../key-client.ts';
import { toKeyTtl } from '../lifetime-options.ts';
import { addConditions, applied, conditionOf, type WriteOptions } from './key-commands.ts';

interface IncrementOptions extends GlobalOptions {
  readonly by?: bigint;
  /** Milliseconds. */
  readonly ttl?: number;
}

interface TouchOptions extends WriteOptions {
  /** Milliseconds. */
  readonly ttl?: number;
  readonly permanent?: boolean;
}

const INCREMENT_EXAMPLES = `
A counter is ${COUNTER_RULE}, and a missing key counts as 0.

Examples:
  mkv increment visits
  mkv increment stock --by -3
  mkv increment requests:ada --ttl 1m      the first request starts the minute`;

const TOUCH_EXAMPLES = `
The key keeps its value, gets a new version, and leaves its lease if it has one.

Examples:
  mkv touch session:1 --ttl 30m
  mkv touch session:1 --permanent`;

export function addUpdateCommands(program: Command, context: CommandContext): void {
  const { terminal } = context;
  program
    .command('increment')
    .description('add to a counter atomically, and print its new value')
    .argument('<key>')
    .option('--by <amount>', 'the amount, which may be negative (default: 1)', toAmount)
    .option('--ttl <time>', 'the TTL of a new key; an existing key keeps its own', toKeyTtl)
    .addHelpText('after', INCREMENT_EXAMPLES)
    .action(async (key: string, options: IncrementOptions) => {
      const { value, version, existed } = await withClient(options, context, (kv, call) =>
        kv.increment(key, { ...call, by: options.by, ttlMs: options.ttl }),
      );
      if (options.output === 'json')
        printJson(terminal, { key, value: String(value), version, existed });
      else terminal.out(`${value}\n`);
    });

  const touch = program
    .command('touch')
    .description('set or remove the TTL of a key; exit code 1 if it does not exist')
    .argument('<key>')
    .option('--ttl <time>', 'delete the key after this time, such as 30s, 12h or 7d', toKeyTtl)
    .addOption(new Option('--permanent', 'remove the TTL').conflicts('ttl'));
  addConditions(touch)
    .addHelpText('after', TOUCH_EXAMPLES)
    .action(async (key: string, options: TouchOptions) => {
      const ttlMs = options.permanent === true ? null : options.ttl;
      if (ttlMs === undefined) throw usageError('Specify --ttl TIME or --permanent');
      const result = await withClient(options, context, (kv, call) =>
        kv.touch(key, { ...call, ...conditionOf(options), ttlMs }),
      );
      if (!result.existed) throw new MatrixError('NOT_FOUND', 'Key not found');
      const { version } = applied(result);
      if (options.output === 'json') printJson(terminal, { key, version });
      else terminal.out(`OK, version ${version}\n`);
    });
}

function toAmount(text: string): bigint {
  const amount = parseCounter(text);
  if (amount === undefined) throw new InvalidArgumentError(`Expected ${COUNTER_RULE}.`);
  return amount;
}
