// Reads and writes the keys with lifetimes, and records the calls in a history of their own.

import type { GetResult, KeyWrite, Lifetime } from '../../../src/lib/api/kv/kv-types.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { type Action, History, type Result } from '../../../src/lib/verify/history.ts';
import { violated } from '../invariants/violation.ts';
import type { ActorContext } from '../simulation.ts';
import { shorten } from './known-changes.ts';
import type { Lifetimes, Term } from './lifetimes.ts';
import { callNode, type Response } from './node-calls.ts';

export interface LifetimeKeysOptions {
  readonly lifetimes: Lifetimes;
  /** How long a key may outlive its TTL. */
  readonly lateMsMax: number;
}

export class LifetimeKeys {
  readonly history: History;
  readonly #context: ActorContext;
  readonly #options: LifetimeKeysOptions;
  #values = 0;

  constructor(context: ActorContext, options: LifetimeKeysOptions) {
    this.#context = context;
    this.#options = options;
    this.history = new History(() => context.scheduler.now());
  }

  /** Returns a value for each key that no other write has. */
  newValues(keys: readonly string[]): readonly string[] {
    this.#values += 1;
    return keys.map((_, position) => `t${this.#values}.${position}`);
  }

  /** Writes one key with a put, or several with a batch. Returns true if that succeeded. */
  async put(keys: readonly string[], term: Term, values = this.newValues(keys)): Promise<boolean> {
    const { scheduler, world } = this.#context;
    const sentMs = scheduler.now();
    const puts = keys.map((key, position) => {
      const value = values[position] ?? '';
      this.#options.lifetimes.add(value, term);
      return { type: 'put', key: utf8(key), value: utf8(value), ...lifetimeOf(term) } as const;
    });
    if (term.lease === undefined) {
      term.extend(sentMs);
      term.dueMs = Number.POSITIVE_INFINITY;
    }
    const calls = keys.map((key, at) => {
      return { key, action: { type: 'put', value: values[at] ?? '' } } as const;
    });
    const response = await this.#record(calls, () => this.#write(puts));
    if (response.type !== 'ok') {
      if (response.code === 'NOT_FOUND') term.ended(scheduler.now());
      if (response.code === 'TOO_LARGE') world.count('lease full');
      return false;
    }
    term.accepted(sentMs);
    if (term.lease === undefined) term.dueMs = scheduler.now() + term.ttlMs;
    return true;
  }

  /** Replaces the values that reads find and keeps their terms, unless a write comes between. */
  async keep(keys: readonly string[]): Promise<void> {
    const { lifetimes } = this.#options;
    const values = this.newValues(keys);
    const reads = await Promise.all(keys.map((key) => this.get(key)));
    const calls = keys.flatMap((key, at) => {
      const [read, value = ''] = [reads[at], values[at]];
      if (read?.found !== true) return [];
      const term = must(lifetimes.termOf(view(read.value).toString()), 'Nobody touches the key');
      lifetimes.add(value, term);
      const precondition = { type: 'version', version: read.version } as const;
      return [{ key, term, action: { type: 'put', value, precondition } as const }];
    });
    if (calls.length === 0) return;
    const puts = calls.map(({ key, action }) => {
      return { ...action, key: utf8(key), value: utf8(action.value), keepTtl: true } as const;
    });
    const response = await this.#record(calls, () => this.#write(puts));
    const [result] = response.type === 'ok' ? response.result : [];
    if (result?.type !== 'written' || !result.applied) return;
    for (const { term } of calls.filter((call) => Number.isFinite(call.term.ttlMs))) {
      this.#context.world.count(`put that keeps a ${term.lease === undefined ? 'TTL' : 'lease'}`);
    }
  }

  /** Gives `value` a term without a lease. The key must never have another value. */
  async touch({ key, value }: { key: string; value: string }, term: Term): Promise<void> {
    const { scheduler, world } = this.#context;
    const { lifetimes } = this.#options;
    const before = must(lifetimes.termOf(value), 'The value has a term');
    lifetimes.forget(value);
    term.extend(scheduler.now());
    const touch = { type: 'touch', key: utf8(key), ...lifetimeOf(term) } as const;
    const response = await callNode(this.#context, (kv, context) => kv.batch([touch], context));
    scheduler.record(`touch of ${key} with the ${term.name}: ${JSON.stringify(response)}`);
    if (response.type === 'unknown') return;
    const isApplied = response.type === 'ok' && response.result.applied;
    term.dueMs = scheduler.now() + term.ttlMs;
    lifetimes.add(value, isApplied ? term : before);
    if (isApplied) world.count('touch');
  }

  /** Returns undefined if the call failed. */
  async get(key: string): Promise<GetResult | undefined> {
    const sentMs = this.#context.scheduler.now();
    let read: GetResult | undefined;
    const response = await this.#record([{ key, action: { type: 'get' } }], () =>
      callNode(this.#context, async (kv, context): Promise<readonly Result[]> => {
        read = await kv.get(utf8(key), context);
        if (!read.found) return [{ type: 'absent' }];
        return [{ type: 'found', value: view(read.value).toString(), version: read.version }];
      }),
    );
    if (response.type !== 'ok') return undefined;
    if (read?.found === true) this.#checkFound(read, sentMs);
    return read;
  }

  /** Deletes the value that a read finds, unless the key is written in between. */
  async delete(key: string): Promise<void> {
    const read = await this.get(key);
    if (read?.found !== true) return;
    this.#options.lifetimes.deleting(view(read.value).toString(), this.#context.scheduler.now());
    const precondition = { type: 'version', version: read.version } as const;
    await this.#record([{ key, action: { type: 'delete', precondition } }], () =>
      this.#write([{ type: 'delete', key: utf8(key), precondition }]),
    );
  }

  /** Locks the keys for a moment if they span shards, and changes nothing. */
  async check(keys: readonly string[]): Promise<void> {
    const precondition = { type: 'present' } as const;
    const checks = keys.map((key) => ({ type: 'check', key: utf8(key), precondition }) as const);
    await callNode(this.#context, (kv, context) => kv.batch(checks, context));
  }

  #checkFound(read: Extract<GetResult, { found: true }>, sentMs: number): void {
    const { lifetimes, lateMsMax } = this.#options;
    const value = view(read.value).toString();
    if (!lifetimes.has(value)) violated(`No client wrote the value ${value}`);
    const term = lifetimes.termOf(value);
    if (term === undefined) return;
    const { ttlMs, lease } = lifetimeOf(term);
    const found = `A read finds the value ${shorten(value)} with the ${term.name}`;
    if ((read.ttlMs === undefined) !== (ttlMs === undefined) || !read.isLeased !== !lease) {
      violated(`${found} as ${JSON.stringify({ ttlMs: read.ttlMs, isLeased: read.isLeased })}`);
    }
    if (sentMs > term.revokedMs) violated(`${found} after a revoke has returned`);
    const lateMs = sentMs - term.dueMs;
    if (lease === undefined && lateMs > lateMsMax)
      violated(`${found} ${lateMs.toFixed(1)} ms after its end`);
  }

  #write(writes: readonly KeyWrite[]): Promise<Response<readonly Result[]>> {
    const [first] = writes;
    return callNode(this.#context, async (kv, context): Promise<readonly Result[]> => {
      if (first !== undefined && writes.length === 1) {
        const result = first.type === 'put' ? kv.put(first, context) : kv.delete(first, context);
        return [{ type: 'written', ...(await result) }];
      }
      const { applied, results } = await kv.batch(writes, context);
      return results.map(({ existed, version }) => ({
        type: 'written',
        applied,
        existed,
        version,
      }));
    });
  }

  async #record(
    calls: readonly { readonly key: string; readonly action: Action }[],
    send: () => Promise<Response<readonly Result[]>>,
  ): Promise<Response<readonly Result[]>> {
    const ids = calls.map(({ key, action }) => this.history.begin({ key, action, process: 0 }));
    const response = await send();
    ids.forEach((id, position) => {
      const result = response.type === 'ok' ? response.result[position] : undefined;
      if (result !== undefined) this.history.end(id, { type: 'ok', result });
      else this.history.end(id, { type: response.type === 'fail' ? 'fail' : 'unknown' });
    });
    if (calls[0]?.action.type !== 'get') {
      const texts = calls.map(({ key, action }) => `${shorten(key)} ${JSON.stringify(action)}`);
      this.#context.scheduler.record(`${texts.join(', ')}: ${JSON.stringify(response)}`);
    }
    return response;
  }
}

function lifetimeOf({ ttlMs, lease }: Term): Lifetime {
  if (lease !== undefined) return { lease };
  return Number.isFinite(ttlMs) ? { ttlMs } : {};
}
