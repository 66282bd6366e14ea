// `mkv set`, `mkv get` and `mkv delete`: the commands that take a key.

import { type Command, Option } from 'commander';
import type { Precondition, WriteResult } from '../../client/connect.ts';
import { HIGHEST_REQUEST_LIMITS } from '../../lib/api/keyspace/request-limits.ts';
import { VALUE_BYTES_CEILING } from '../../lib/api/kv/kv-limits.ts';
import { describeVersion } from '../../lib/api/kv/kv-types.ts';
import { utf8 } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import {
  type CommandContext,
  type GlobalOptions,
  parseInteger,
  printJson,
} from '../command-context.ts';
import { usageError } from '../exit-codes.ts';
import {
  type KeysOptions,
  keyspaceOption,
  withClient,
  withKeys,
  withKeyspace,
} from '../key-client.ts';
import { toKeyTtl, toLeaseId } from '../lifetime-options.ts';
import { readLimited } from '../limited-input.ts';
import { keyToJson } from '../output/key-json.ts';
import { type DeleteRangeOptions, runDeleteRange } from './delete-range.ts';

export interface WriteOptions extends GlobalOptions {
  readonly ifVersion?: number;
  readonly ifAbsent?: boolean;
  readonly ifPresent?: boolean;
}

interface SetOptions extends WriteOptions, KeysOptions {
  /** Milliseconds. */
  readonly ttl?: number;
  readonly lease?: string;
  readonly keepTtl?: boolean;
}

interface DeleteOptions extends WriteOptions, DeleteRangeOptions {
  readonly all?: boolean;
}

/** Matches the id of an etcd lease in hex, as etcdctl prints it. */
const ETCD_LEASE_ID = /^-?(?!0+$)(?:[0-7][\da-f]{15}|[\da-f]{1,15})$/i;

export function addKeyCommands(program: Command, context: CommandContext): void {
  const set = program
    .command('set')
    .description('write a value')
    .argument('<key>', 'at most 4096 bytes')
    .argument('<value>', 'the value, or - to read raw bytes from standard input');
  addConditions(set)
    .addOption(new Option('--if-absent', 'only if the key does not exist').conflicts(['ifVersion']))
    .option('--ttl <time>', 'delete the key after this time, such as 30s, 12h or 7d', toKeyTtl)
    .addOption(
      new Option('--lease <id>', 'delete the key when this lease ends')
        .argParser((text) => (ETCD_LEASE_ID.test(text) ? text : toLeaseId(text)))
        .conflicts('ttl'),
    )
    .addOption(
      new Option('--keep-ttl', 'keep the TTL or lease of the key, which must exist').conflicts([
        'ttl',
        'lease',
      ]),
    )
    .addOption(keyspaceOption())
    .addHelpText('after', SET_EXAMPLES)
    .action((key: string, value: string, options: SetOptions) =>
      runSet({ key, value }, options, context),
    );

  program
    .command('get')
    .description('print the raw value of a key')
    .argument('<key>')
    .addOption(keyspaceOption())
    .addHelpText('after', GET_EXAMPLES)
    .action((key: string, options: KeysOptions) => runGet(key, options, context));

  const conditions = ['ifVersion', 'ifPresent'];
  const remove = program
    .command('delete')
    .description('delete a key, or all keys with a prefix; a missing key is not an error')
    .argument('[key]')
    .addOption(
      new Option('--prefix <prefix>', 'delete all keys with this prefix').conflicts(conditions),
    )
    .addOption(new Option('--all', 'delete every key').conflicts(['prefix', ...conditions]))
    .option('--dry-run', 'with --prefix or --all: count the keys, and delete none');
  addConditions(remove)
    .addOption(keyspaceOption())
    .addHelpText('after', DELETE_EXAMPLES)
    .action((key: string | undefined, options: DeleteOptions) => {
      if ((key !== undefined) === (options.prefix !== undefined || options.all === true)) {
        throw usageError('Specify exactly one of a key, --prefix PREFIX and --all');
      }
      if (key === undefined) return runDeleteRange(options, context);
      if (options.dryRun === true) throw usageError('--dry-run needs --prefix or --all');
      return runDelete(key, options, context);
    });
}

const SET_EXAMPLES = `
Without --ttl, --lease or --keep-ttl, the key becomes permanent.

Examples:
  mkv set greeting hello
  mkv set photo - < cat.jpg
  mkv set session:1 ada --ttl 30m
  mkv set owner me --if-absent           exit code 1 if the key exists
  mkv set counter 2 --if-version 17      compare-and-set; \`mkv get counter -o json\` shows the version
  mkv set -- degrees -5                  a value that begins with a dash`;

const GET_EXAMPLES = `
Examples:
  mkv get greeting
  mkv get photo > cat.jpg
  mkv get greeting -o json               include the version, and the remaining TTL if there is one`;

const DELETE_EXAMPLES = `
Deleting native keys by prefix is not atomic, and a key that is written meanwhile may remain.

Examples:
  mkv delete greeting
  mkv delete --prefix session: --dry-run   count the keys
  mkv delete --prefix session:`;

export function addConditions(command: Command): Command {
  return command
    .addOption(
      new Option('--if-version <version>', 'only if the key has this version').argParser(
        parseInteger({ min: 1, max: Number.MAX_SAFE_INTEGER }),
      ),
    )
    .addOption(
      new Option('--if-present', 'only if the key exists').conflicts(['ifVersion', 'ifAbsent']),
    );
}

export function conditionOf(options: WriteOptions): { readonly onlyIf?: Precondition } {
  if (options.ifAbsent === true) return { onlyIf: { type: 'absent' } };
  if (options.ifPresent === true) return { onlyIf: { type: 'present' } };
  if (options.ifVersion === undefined) return {};
  return { onlyIf: { type: 'version', version: options.ifVersion } };
}

async function runSet(
  { key, value }: { readonly key: string; readonly value: string },
  options: SetOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const { keyspace, ttl: ttlMs, lease, keepTtl } = options;
  checkLifetime(options);
  const bytesMax =
    keyspace === undefined ? VALUE_BYTES_CEILING : HIGHEST_REQUEST_LIMITS.maxRequestBytes;
  const limit = { bytesMax, what: 'The value on standard input' };
  const bytes = value === '-' ? await readLimited(terminal.input(), limit) : utf8(value);
  const common = { ...conditionOf(options), keepTtl };
  const result = await (keyspace === undefined
    ? withClient(options, context, (kv, call) =>
        kv.put(key, bytes, { ...call, ...common, ttlMs, lease }),
      )
    : withKeyspace({ ...options, keyspace, storesKeys: true }, context, (kv) =>
        kv.put({
          ...common,
          key: utf8(key),
          value: bytes,
          ttlSeconds: ttlMs && ttlMs / 1000,
          lease: lease === undefined ? undefined : fromHex(lease),
        }),
      ));
  const { version, existed } = applied(result);
  if (options.output === 'json') printJson(terminal, { key, version, existed });
  else terminal.out(`OK, version ${version}${existed ? '' : ' (new key)'}\n`);
}

function checkLifetime({ keyspace, ttl = 0, lease }: SetOptions): void {
  if (keyspace !== undefined && ttl % 1000 !== 0)
    throw usageError('In a keyspace, --ttl takes whole seconds, such as 30s');
  if (lease === undefined || ETCD_LEASE_ID.test(lease) === (keyspace !== undefined)) return;
  const program = keyspace === undefined ? 'mkv' : 'etcdctl';
  throw usageError(`--lease is invalid. Use the id that \`${program} lease grant\` printed.`);
}

function fromHex(text: string): bigint {
  return text.startsWith('-') ? -fromHex(text.slice(1)) : BigInt(`0x${text}`);
}

async function runGet(key: string, options: KeysOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const item = await withKeys(options, context, (kv, call) => kv.get(key, call));
  if (item === undefined) throw new MatrixError('NOT_FOUND', 'Key not found');
  if (options.output === 'json') return printJson(terminal, keyToJson(item));
  const { value } = item;
  terminal.out(value);
  // In a terminal, the prompt should start on a new line. Scripts get the exact bytes.
  if (terminal.isInteractive && value.at(-1) !== 0x0a) terminal.out('\n');
}

async function runDelete(
  key: string,
  options: DeleteOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const { keyspace } = options;
  const condition = conditionOf(options);
  const result = await (keyspace === undefined
    ? withClient(options, context, (kv, call) => kv.delete(key, { ...call, ...condition }))
    : withKeyspace({ ...options, keyspace }, context, (kv) =>
        kv.delete({ key: utf8(key), ...condition }),
      ));
  const { version, existed } = applied(result);
  if (options.output === 'json') printJson(terminal, { key, version, existed });
  else terminal.out(existed ? 'OK, deleted\n' : 'OK, it was not there\n');
}

/** Turns a failed precondition into an error, so that scripts see it in the exit code. */
export function applied(result: WriteResult): WriteResult {
  if (result.applied) return result;
  const text = `Nothing was written because ${describeVersion(result.version)}`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}
