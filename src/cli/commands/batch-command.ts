// `mkv batch`: applies the writes of a JSON file atomically.

import { createReadStream } from 'node:fs';
import type { Command } from 'commander';
import type { Check, Increment, Write } from '../../client/connect.ts';
import { describeRejection } from '../../lib/api/kv/batches.ts';
import { VALUE_BYTES_CEILING } from '../../lib/api/kv/kv-limits.ts';
import type { BatchEntry } from '../../lib/api/kv/kv-types.ts';
import { formatLeaseId } from '../../lib/api/kv/lease-id.ts';
import type { RangeCheck } from '../../lib/api/kv/reads.ts';
import { assert } from '../../lib/kernel/assert.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { numberIn, objectsIn } from '../../lib/kernel/json-reader.ts';
import { batchResultToJson, parseBatch } from '../../node/features/kv/server/batch-json.ts';
import {
  type CommandContext,
  callerOf,
  type GlobalOptions,
  printJson,
} from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { decodeJson } from '../http/api.ts';
import { withClient } from '../key-client.ts';
import { readLimited } from '../limited-input.ts';

/** Room for the largest batch that a node can accept, with every byte escaped. */
const INPUT_BYTES_MAX = 7 * VALUE_BYTES_CEILING;

const EXAMPLES = `
The file has the form of the body of POST /v1/batch. "if" is "absent", "present" or a version.
If a condition fails, nothing is written and the exit code is 1. A put may have "ttlMs", "lease" or
"keepTtl". With -o json, the result of an increment has the new value. An entry can also be the
"check" of a page from POST /v1/read, which holds while that range is unchanged.

Example:
  mkv batch - <<'EOF'
  {"writes": [
    {"type": "check", "key": "account/1", "if": "present"},
    {"type": "put", "key": "order/7", "value": "paid", "if": "absent"},
    {"type": "increment", "key": "orders", "by": 1},
    {"type": "delete", "key": "cart/1"}
  ]}
  EOF`;

export function addBatchCommand(program: Command, context: CommandContext): void {
  program
    .command('batch')
    .description('apply several writes atomically')
    .argument('<file>', 'a JSON file, or - for standard input')
    .addHelpText('after', EXAMPLES)
    .action(async (file: string, options: GlobalOptions) => {
      const { terminal } = context;
      const { body, entries } = await readBatch(file, context);
      const { json, versions } = entries.every((entry) => entry.type !== 'check-range')
        ? await sendWrites(entries, options, context)
        : await postBody(body, options, context);
      const version = versions[entries.findIndex(({ type }) => !type.startsWith('check'))];
      if (options.output === 'json') printJson(terminal, json);
      else
        terminal.out(
          version === undefined ? 'OK, all checks passed\n' : `OK, version ${version}\n`,
        );
    });
}

interface Applied {
  readonly json: object;
  readonly versions: readonly number[];
}

async function sendWrites(
  entries: readonly BatchEntry[],
  options: GlobalOptions,
  context: CommandContext,
): Promise<Applied> {
  const result = await withClient(options, context, (kv, call) =>
    kv.batch(entries.map(toWrite), call),
  );
  if (!result.applied) throw new MatrixError('PRECONDITION_FAILED', describeRejection(result));
  return { json: batchResultToJson(result), versions: result.results.map((one) => one.version) };
}

/** Sends a batch with range checks over HTTP, because `Client.batch` does not accept them. */
async function postBody(
  body: Uint8Array,
  options: GlobalOptions,
  context: CommandContext,
): Promise<Applied> {
  const caller = await callerOf(options, context);
  const response = await caller.call({ method: 'POST', path: '/v1/batch', body });
  return decodeJson(response.body, (json) => {
    return { json, versions: objectsIn(json, 'results').map((one) => numberIn(one, 'version')) };
  });
}

async function readBatch(
  file: string,
  { terminal }: CommandContext,
): Promise<{ readonly body: Uint8Array; readonly entries: readonly (BatchEntry | RangeCheck)[] }> {
  const name = file === '-' ? 'standard input' : file;
  try {
    const input = file === '-' ? terminal.input() : createReadStream(file);
    const body = await readLimited(input, {
      bytesMax: INPUT_BYTES_MAX,
      what: `The batch in ${name}`,
    });
    return { body, entries: parseBatch(body) };
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw usageError(`Cannot read a batch from ${name}: ${MatrixError.from(error).text}`);
  }
}

function toWrite(entry: BatchEntry): Write | Check | Increment {
  assert(entry.type !== 'touch', 'A batch file has no touch');
  if (entry.type === 'increment') return entry;
  if (entry.type === 'check') return { type: 'check', key: entry.key, onlyIf: entry.precondition };
  const { key, precondition: onlyIf } = entry;
  if (entry.type === 'delete') return { type: 'delete', key, onlyIf };
  const { value, ttlMs, lease, keepTtl } = entry;
  return { type: 'put', key, value, onlyIf, ttlMs, keepTtl, lease: lease && formatLeaseId(lease) };
}
