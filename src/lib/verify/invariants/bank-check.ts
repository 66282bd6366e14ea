// Checks a history of transfers. An account's value is its balance and the number of the batch that
// wrote it, so every read identifies one batch. A batch overwrites only values that were read, so
// the reads show which batches with an unknown outcome took effect.

import type { BatchResult } from '../../api/kv/kv-types.ts';
import type { Entry, Stored } from './checked-store.ts';
import { type Ended, effectOf } from './round.ts';

export type RecordedGet = { readonly type: 'get'; readonly key: string } & Ended<Stored | null>;
export type RecordedBatch = {
  readonly type: 'batch';
  readonly entries: readonly Entry[];
} & Ended<BatchResult>;

/** test/chaos/porcupine reads this as JSON. */
export interface BankHistory {
  readonly total: number;
  /** The keys are absent before the first operation. */
  readonly operations: readonly (RecordedGet | RecordedBatch)[];
  /** The values of all accounts, each confirmed at one moment by a batch of checks. */
  readonly audits: readonly Audit[];
  /** The audit after the last transfer. */
  readonly final: Audit | undefined;
}

export type Audit = Readonly<Record<string, Stored>>;

export function accountValue(balance: number, batch: number): string {
  return `${balance} #${batch}`;
}

export function balanceOf(value: string): number {
  return Number.parseInt(value, 10);
}

/** Returns the first violation, or undefined if there is none. */
export function checkBank(history: BankHistory): string | undefined {
  const { total, operations, audits, final } = history;
  for (const audit of final === undefined ? audits : [...audits, final]) {
    const sum = Object.values(audit).reduce((all, { text }) => all + balanceOf(text), 0);
    if (sum !== total) return `The total is ${sum} instead of ${total}: ${JSON.stringify(audit)}`;
  }
  const batches = operations.filter((operation) => operation.type === 'batch');
  const writers = new Map(
    batches.flatMap((batch) => putsOf(batch).map(({ key, value }) => [`${key}=${value}`, batch])),
  );
  const committed = new Set(batches.filter((batch) => effectOf(batch) === 'applied'));
  /** The value of each version that was read. */
  const values = new Map<string, string>();
  for (const read of operations) {
    if (read.type !== 'get' || read.outcome !== 'ok') continue;
    if (read.value === null) return `Account ${read.key} has disappeared`;
    const { text, version } = read.value;
    const writer = writers.get(`${read.key}=${text}`);
    if (writer === undefined || effectOf(writer) === 'rejected') {
      const source = writer === undefined ? 'no transfer' : 'a rejected transfer';
      return `Account ${read.key} had the value "${text}", which ${source} wrote`;
    }
    committed.add(writer);
    values.set(`${read.key}@${version}`, text);
  }
  return checkSuccession([...committed].flatMap(putsOf), { values, final });
}

type Put = Extract<Entry, { type: 'put' }>;

function putsOf({ entries }: RecordedBatch): readonly Put[] {
  return entries.filter((entry) => entry.type === 'put');
}

/** Each committed value must be replaced exactly once, or else be the final value. */
function checkSuccession(
  puts: readonly Put[],
  {
    values,
    final,
  }: { readonly values: ReadonlyMap<string, string>; readonly final: Audit | undefined },
): string | undefined {
  const successors = new Map<string, string>();
  for (const { key, value, onlyIf } of puts) {
    const old = onlyIf?.type === 'version' ? values.get(`${key}@${onlyIf.version}`) : '';
    const other = successors.get(`${key}=${old}`);
    if (other !== undefined) {
      return `Lost update: both "${other}" and "${value}" replaced "${old}" in account ${key}`;
    }
    successors.set(`${key}=${old}`, value);
  }
  if (final === undefined) return undefined;
  const lost = puts.find(
    ({ key, value }) => !successors.has(`${key}=${value}`) && final[key]?.text !== value,
  );
  if (lost === undefined) return undefined;
  return `A committed transfer wrote "${lost.value}" to account ${lost.key}, but the account ends with "${final[lost.key]?.text}"`;
}
