// Checks the events of one watch: each change of its range once, in order per key, from its start.

import type { WatchEvent } from '../../../src/lib/api/kv/watch-types.ts';
import { type KeyRange, rangeContains, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { violated } from '../invariants/violation.ts';
import { type Change, describe, type KnownChanges } from './known-changes.ts';

export interface WatchViewOptions {
  readonly name: string;
  readonly range: KeyRange;
  readonly initial: boolean;
  readonly known: KnownChanges;
  /** Adds a line to the trace. */
  readonly record: (line: string) => void;
  /** Called with each value that an event reports as deleted. */
  readonly onDeleted: (put: Change, isExpired: boolean) => void;
}

/** An event of a node or of the client library. */
type Event = Omit<WatchEvent, 'isInitial'> & { readonly isInitial?: boolean };

export class WatchView {
  readonly #options: WatchViewOptions;
  readonly #events = new Map<string, Change[]>();
  readonly #listed = new Set<string>();
  /** When the first result arrived. */
  #establishedMs = Number.POSITIVE_INFINITY;
  #isListing: boolean;

  constructor(options: WatchViewOptions) {
    this.#options = options;
    this.#isListing = options.initial;
  }

  get name(): string {
    return this.#options.name;
  }

  get isEstablished(): boolean {
    return Number.isFinite(this.#establishedMs);
  }

  establish(nowMs: number): void {
    this.#establishedMs = Math.min(this.#establishedMs, nowMs);
  }

  take(result: { readonly events: readonly Event[]; readonly isListing: boolean }): void {
    const { events, isListing } = result;
    for (const event of events) this.#takeEvent(event);
    if (isListing && !this.#isListing) this.#violated('begins to list keys');
    this.#isListing = isListing;
  }

  /** Checks that no known change is missing before the last event of each key. */
  checkGaps(): void {
    for (const [key, events] of this.#events) {
      const [first, last] = [events[0]?.version ?? 0, events.at(-1)?.version ?? 0];
      const seen = new Set(events.map(({ version }) => version));
      const wasAbsent = this.#options.initial && !this.#listed.has(key);
      let exists = wasAbsent ? false : undefined;
      for (const change of this.#options.known.of(key)) {
        if (change.version > last) break;
        if (seen.has(change.version)) {
          if (exists !== undefined && change.existed === !exists) {
            this.#violated(`misses a change before ${describe(change)}`);
          }
          exists = change.value !== undefined;
        } else if (change.version > first || this.#isOwed(change.sentMs)) {
          this.#violated(`misses ${describe(change)}`);
        }
      }
    }
  }

  /** Describes a change that the watch has yet to report. `present` has all keys that exist. */
  findLag(present: ReadonlySet<string>): string | undefined {
    const { known, range, initial, name } = this.#options;
    if (this.#isListing) return `${name} still lists keys`;
    for (const key of known.keys().filter((one) => rangeContains(range, utf8(one)))) {
      const last = this.#events.get(key)?.at(-1);
      const missing = known.of(key).findLast(({ version, sentMs }) => {
        if (last !== undefined) return version > last.version;
        return initial ? present.has(key) : this.#isOwed(sentMs);
      });
      if (missing !== undefined) return `${name} never reports ${describe(missing)}`;
      if (last?.value !== undefined && !present.has(key)) {
        return `${name} never reports that ${describe(last)} was deleted`;
      }
    }
    return undefined;
  }

  /** With `initial`, the listing stands for all changes before the first event of a key. */
  #isOwed(sentMs = Number.NEGATIVE_INFINITY): boolean {
    return !this.#options.initial && sentMs > this.#establishedMs;
  }

  #takeEvent(event: Event): void {
    const { range, known, initial, onDeleted } = this.#options;
    const key = view(event.key).toString();
    const value = event.type === 'put' ? view(event.value).toString() : undefined;
    const change = { key, version: event.version, value };
    const events = this.#events.get(key) ?? [];
    const last = events.at(-1);
    const reports = `reports ${describe(change)}`;
    this.#options.record(`${this.name} ${reports}`);
    if (!rangeContains(range, event.key)) this.#violated(`${reports} outside its range`);
    if (event.isInitial === true && (last !== undefined || !this.#isListing)) {
      this.#violated(`${reports} as initial after its listing`);
    }
    if (last !== undefined && last.version >= change.version) {
      this.#violated(`${reports} after ${describe(last)}`);
    }
    if (value === undefined) {
      if (last?.value !== undefined) onDeleted(last, event.isExpired === true);
      else if (last !== undefined || initial) this.#violated(`${reports}, which was absent`);
    }
    if (event.isInitial === true) this.#listed.add(key);
    known.note(change);
    events.push(change);
    this.#events.set(key, events);
  }

  #violated(text: string): never {
    return violated(`${this.name} ${text}`);
  }
}
