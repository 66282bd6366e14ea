// Implements `mkv verify`: runs a workload or reads a history, checks it, prints the verdict and
// saves the evidence. Loaded on demand.

import { writeFile } from 'node:fs/promises';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import type { WorkloadName } from '../../lib/verify/invariants/workload-names.ts';
import {
  type CommandContext,
  endpointsOf,
  type GlobalOptions,
  printJson,
} from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { listenForInterrupts } from '../interrupts.ts';
import { HistoryOutput } from './history-output.ts';
import { KeyRemoval } from './key-removal.ts';
import { type FindNodes, LiveNodes } from './live-nodes.ts';
import { SWEEP_TIMEOUTS, verifyLive } from './live-run.ts';
import { checkFile } from './recorded-run.ts';
import { prefixesOf, prefixOf } from './run-id.ts';
import {
  formatOutcome,
  outcomeError,
  outcomePage,
  outcomeToJson,
  type VerifyOutcome,
} from './verify-outcome.ts';

export interface VerifyOptions extends GlobalOptions {
  readonly workload?: readonly WorkloadName[];
  readonly duration: number;
  readonly clients: number;
  readonly keys: number;
  readonly seed?: number;
  readonly history?: string;
  readonly report?: string;
  readonly check?: string;
  readonly clean?: string;
}

export async function runVerify(options: VerifyOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  if (options.clean !== undefined) {
    await cleanRun({ runId: options.clean, ...(await nodesOf(options, context)) });
    if (options.output === 'json') printJson(terminal, { run: options.clean, keysLeft: 0 });
    else terminal.out(`OK, no keys remain from run ${options.clean}\n`);
    return;
  }
  const outcome =
    options.check === undefined ? await runLive(options, context) : await checkFile(options.check);
  if (options.output === 'json') printJson(terminal, outcomeToJson(outcome));
  else terminal.out(formatOutcome(outcome));
  await keepEvidence(outcome, { options, context });
  const error = outcomeError(outcome);
  if (error !== undefined) throw error;
}

async function runLive(options: VerifyOptions, context: CommandContext): Promise<VerifyOutcome> {
  using interrupts = listenForInterrupts();
  const { duration, clients, keys, seed, history } = options;
  const workloads = options.workload ?? ['register'];
  const request = { workloads, durationMs: duration, clients, keys, seed, historyPath: history };
  const { terminal, random } = context;
  return await verifyLive(
    { ...request, ...(await nodesOf(options, context)) },
    { terminal, interrupts, clock: new SystemClock(), random },
  );
}

/** Deletes the keys that a run left behind. Throws if keys remain. */
async function cleanRun(options: FindNodes & { readonly runId: string }): Promise<void> {
  const nodes = await LiveNodes.find(options);
  const kv = await nodes.connect();
  const removal = new KeyRemoval({ clock: new SystemClock(), kv });
  const left = await removal.sweep(prefixesOf(options.runId), SWEEP_TIMEOUTS * options.timeoutMs);
  await Promise.all([kv.close(), nodes.close()]);
  if (left === 0) return;
  const reason = removal.lastError === '' ? '' : `: ${removal.lastError}`;
  throw new CliError('unavailable', `Keys remain under ${prefixOf(options.runId)}${reason}`);
}

async function nodesOf(options: VerifyOptions, context: CommandContext) {
  return { ...(await endpointsOf(options, context)), timeoutMs: options.timeout };
}

/** A violation may never recur, so its evidence is saved even if the user did not request it. */
async function keepEvidence(
  outcome: VerifyOutcome,
  { options, context }: { readonly options: VerifyOptions; readonly context: CommandContext },
): Promise<void> {
  const { terminal } = context;
  const isViolation = outcome.verdict?.type === 'violation';
  const name = options.check ?? `mkv-verify-${String(outcome.details['run'])}`;
  const report = options.report ?? (isViolation ? `${name}.html` : undefined);
  const { historyFailure } = outcome;
  // A live run has already streamed the requested history to its file.
  const recorded = historyFailure === undefined ? options.history : undefined;
  const failures = historyFailure === undefined ? [] : [historyFailure.message];
  const keep = async (path: string, write: (path: string) => Promise<void>): Promise<void> => {
    try {
      await write(path);
      terminal.note(`Written: ${path}`);
    } catch (error) {
      failures.push(`Cannot write the evidence: ${messageOf(error)}`);
    }
  };
  if (recorded !== undefined) terminal.note(`Written: ${recorded}`);
  else if (isViolation && options.check === undefined) {
    await keep(`${name}.jsonl`, (path) => writeHistory(path, outcome));
  }
  if (report !== undefined) await keep(report, (path) => writeFile(path, outcomePage(outcome)));
  for (const { name: workload, verdict, history } of outcome.invariants) {
    if (verdict.type !== 'violation') continue;
    await keep(`${name}-${workload}.json`, (path) => writeFile(path, JSON.stringify(history)));
  }
  if (failures.length === 0) return;
  // The verdict matters more than the report, so it decides the exit code.
  if (outcomeError(outcome) === undefined) throw new CliError('failed', failures.join('; '));
  for (const text of failures) terminal.note(text);
}

async function writeHistory(path: string, { operations }: VerifyOutcome): Promise<void> {
  const output = await HistoryOutput.open(path);
  await output.write(operations);
  await output.close();
  if (output.failure !== undefined) throw output.failure;
}
