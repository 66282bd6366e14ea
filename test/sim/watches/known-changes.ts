// The changes of each key that anyone has evidence of: acknowledged writes, reads, the records that
// nodes store, and the events of all watches. A write with an unknown outcome and an expiry have no
// other witness.

import type { Operation } from '../../../src/lib/verify/history.ts';
import { violated } from '../invariants/violation.ts';

export interface Change {
  readonly key: string;
  readonly version: number;
  /** Undefined for a delete. */
  readonly value: string | undefined;
}

export interface KnownChange extends Change {
  /** Whether the key existed before, if the writer was told. */
  existed?: boolean | undefined;
  /** When a client sent the write. */
  sentMs?: number | undefined;
}

const LENGTH_SHOWN = 12;

export class KnownChanges {
  readonly #byKey = new Map<string, Map<number, KnownChange>>();
  readonly #versions = new Map<string, number>();

  note(change: Change): KnownChange {
    const { key, version, value } = change;
    const changes = this.#byKey.get(key) ?? new Map<number, KnownChange>();
    const known = changes.get(version) ?? { key, version, value };
    if (known.value !== value) violated(`Both ${describe(known)} and ${describe(change)} happened`);
    this.#byKey.set(key, changes.set(version, known));
    if (value !== undefined && version > (this.versionOf(key, value) ?? 0)) {
      this.#versions.set(`${key}=${value}`, version);
    }
    return known;
  }

  /** Adds what the clients learned, and checks that their calls explain all changes of the keys. */
  noteCalls(operations: readonly Operation[]): void {
    for (const operation of operations) this.#noteCall(operation);
    for (const [key, calls] of Map.groupBy(operations, (operation) => operation.key)) {
      const sent = new Map<string | undefined, number>();
      for (const { action, startMs } of calls.filter(mayHaveWritten)) {
        if (action.type === 'put') sent.set(action.value, startMs);
      }
      for (const change of this.of(key).filter(({ value }) => value !== undefined)) {
        change.sentMs = sent.get(change.value) ?? violated(`No call explains ${describe(change)}`);
      }
    }
  }

  keys(): readonly string[] {
    return [...this.#byKey.keys()];
  }

  /** Oldest first. */
  of(key: string): readonly KnownChange[] {
    return [...(this.#byKey.get(key)?.values() ?? [])].sort((a, b) => a.version - b.version);
  }

  /** The highest one, because a touch writes a value again. */
  versionOf(key: string, value: string): number | undefined {
    return this.#versions.get(`${key}=${value}`);
  }

  #noteCall({ key, action, ending, startMs }: Operation): void {
    if (ending.type !== 'ok' || ending.result.type === 'absent') return;
    const { result } = ending;
    const { version } = result;
    if (result.type === 'found') this.note({ key, version, value: result.value });
    else if (result.applied && (action.type === 'put' || result.existed === true)) {
      const value = action.type === 'put' ? action.value : undefined;
      const known = this.note({ key, version, value });
      known.existed = result.existed;
      known.sentMs = startMs;
    }
  }
}

export function mayHaveWritten({ action, ending }: Operation): boolean {
  if (action.type === 'get' || ending.type === 'fail') return false;
  return ending.type === 'unknown' || (ending.result.type === 'written' && ending.result.applied);
}

export function describe({ key, version, value }: Change): string {
  const action = value === undefined ? 'delete' : `put ${shorten(value)}`;
  return `[${action} of ${shorten(key)} at version ${version}]`;
}

/** Drops the padding of a long key or value. */
export function shorten(text: string): string {
  return text.slice(0, LENGTH_SHOWN);
}
