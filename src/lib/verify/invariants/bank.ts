// The `transfers` workload, a bank test: clients move money between accounts in different shards,
// with optimistic transactions. Some steps audit all accounts instead.

import { between, chance, type Random } from '../../kernel/random.ts';
import {
  type Audit,
  accountValue,
  balanceOf,
  checkBank,
  type RecordedBatch,
  type RecordedGet,
} from './bank-check.ts';
import type { Entry, Stored } from './checked-store.ts';
import {
  type Caller,
  effectOf,
  pickTwo,
  type Round,
  type RoundResult,
  spreadKeys,
  verdictOf,
} from './round.ts';

const ACCOUNTS = 6;
const FIRST_BALANCE = 1_000;
const AMOUNT_MAX = 100;
const AUDIT_PERCENT = 15;

export class BankRound implements Round {
  readonly keys: readonly string[];
  readonly #caller: Caller;
  readonly #operations: (RecordedGet | RecordedBatch)[] = [];
  readonly #audits: Audit[] = [];
  #batches = 0;
  #acknowledged = 0;
  #isPrepared = false;

  constructor(caller: Caller, prefixes: readonly string[]) {
    this.#caller = caller;
    this.keys = spreadKeys(prefixes, ACCOUNTS);
  }

  async prepare(): Promise<void> {
    const onlyIf = { type: 'absent' } as const;
    const isPrepared = await this.#caller.persist(async () => {
      const value = accountValue(FIRST_BALANCE, this.#nextNumber());
      const batch = await this.#batch(
        this.keys.map((key) => ({ type: 'put', key, value, onlyIf })),
      );
      // A failed condition shows that an earlier attempt took effect.
      return batch.outcome === 'ok' ? true : undefined;
    });
    this.#isPrepared = isPrepared === true;
  }

  async step(random: Random): Promise<void> {
    if (chance(random, AUDIT_PERCENT, 100)) {
      const audit = await this.#audit();
      if (audit !== undefined) this.#audits.push(audit);
      return;
    }
    const accounts = await this.#read(pickTwo(random, this.keys));
    if (accounts === undefined) return;
    const amount = between(random, 1, AMOUNT_MAX);
    const number = this.#nextNumber();
    const batch = await this.#batch(
      accounts.map(([key, { text, version }], at) => ({
        type: 'put',
        key,
        value: accountValue(balanceOf(text) + (at === 0 ? -amount : amount), number),
        onlyIf: { type: 'version', version },
      })),
    );
    if (effectOf(batch) === 'applied') this.#acknowledged += 1;
  }

  async finish(): Promise<RoundResult> {
    const caller = this.#caller;
    const final = this.#isPrepared ? await caller.persist(() => this.#audit()) : undefined;
    const total = ACCOUNTS * FIRST_BALANCE;
    const history = { total, operations: this.#operations, audits: this.#audits, final };
    const verdict = verdictOf(
      checkBank(history),
      final === undefined ? caller.obstacle : undefined,
    );
    return { verdict, acknowledged: this.#acknowledged, history };
  }

  async #audit(): Promise<Audit | undefined> {
    const accounts = await this.#read(this.keys);
    if (accounts === undefined) return undefined;
    const batch = await this.#batch(
      accounts.map(([key, { version }]) => ({
        type: 'check',
        key,
        onlyIf: { type: 'version', version },
      })),
    );
    return effectOf(batch) === 'applied' ? Object.fromEntries(accounts) : undefined;
  }

  /** Reads sequentially, because a linearizability search is exponential in concurrent calls. */
  async #read(
    keys: readonly string[],
  ): Promise<readonly (readonly [string, Stored])[] | undefined> {
    const accounts: (readonly [string, Stored])[] = [];
    for (const key of keys) {
      const read = await this.#caller.read(async (kv, call) => {
        const item = await kv.get(key, call);
        return item === undefined ? null : { text: item.text, version: item.version };
      });
      if (read.outcome !== 'ok') return undefined;
      this.#operations.push({ type: 'get', key, ...read });
      if (read.value === null) return undefined;
      accounts.push([key, read.value]);
    }
    return accounts;
  }

  async #batch(entries: readonly Entry[]): Promise<RecordedBatch> {
    const ended = await this.#caller.write((kv, call) => kv.batch(entries, call));
    const batch: RecordedBatch = { type: 'batch', entries, ...ended };
    this.#operations.push(batch);
    return batch;
  }

  #nextNumber(): number {
    this.#batches += 1;
    return this.#batches;
  }
}
