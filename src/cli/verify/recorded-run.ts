// `mkv verify --check FILE`: checks a history that any program recorded earlier.

import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { EMPTY } from '../../lib/kernel/bytes.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { FileText } from '../../lib/kernel/file-text.ts';
import {
  Availability,
  type AvailabilitySummary,
  type Outcome,
} from '../../lib/verify/availability.ts';
import type { Operation } from '../../lib/verify/history.ts';
import { HistoryReader } from '../../lib/verify/history-file.ts';
import { checkLinearizable, type Verdict } from '../../lib/verify/linearizable.ts';
import { CliError } from '../exit-codes.ts';
import type { VerifyOutcome } from './verify-outcome.ts';

/** Higher than for a live run, because no workload is waiting for the checker. */
const STEPS_MAX_PER_KEY = 2_000_000;

export async function checkFile(
  path: string,
): Promise<VerifyOutcome & { readonly verdict: Verdict }> {
  const operations = await readHistory(path);
  const verdict = checkLinearizable(operations, { stepsMaxPerKey: STEPS_MAX_PER_KEY });
  return {
    verdict,
    operations,
    invariants: [],
    availability: availabilityOf(operations),
    facts: [['History', path]],
    details: { history: path },
  };
}

async function readHistory(path: string): Promise<readonly Operation[]> {
  const reader = new HistoryReader();
  const input = Readable.from(piecesOf(path));
  try {
    for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
      reader.push(line);
    }
    return reader.finish();
  } finally {
    input.destroy();
  }
}

/** Streams the text of a file, which may be too large for one string. */
async function* piecesOf(path: string): AsyncGenerator<string> {
  const text = new FileText();
  try {
    for await (const bytes of createReadStream(path)) yield text.decode(bytes, { isLast: false });
    yield text.decode(EMPTY, { isLast: true });
  } catch (error) {
    throw new CliError('failed', `Cannot read ${path}: ${messageOf(error)}`);
  }
}

/** An operation without an end is counted at its start. The reads of one scan count as one call. */
function availabilityOf(operations: readonly Operation[]): AvailabilitySummary {
  const scans = new Set<number>();
  const endings: { readonly atMs: number; readonly fate: Outcome }[] = [];
  for (const { action, startMs, endMs = startMs, ending } of operations) {
    const scan = action.type === 'get' ? action.scan : undefined;
    if (scan !== undefined && scans.has(scan)) continue;
    if (scan !== undefined) scans.add(scan);
    endings.push({ atMs: endMs, fate: ending.type });
  }
  endings.sort((a, b) => a.atMs - b.atMs);
  const untilMs = endings.at(-1)?.atMs ?? 0;
  const fromMs = operations.reduce((least, { startMs }) => Math.min(least, startMs), untilMs);
  const availability = new Availability();
  availability.resume(fromMs);
  for (const { atMs, fate } of endings) availability.count(fate, atMs);
  availability.pause(untilMs);
  return availability.summary(untilMs);
}
