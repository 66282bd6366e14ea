// The keys that the clients use. Each slot holds one key at a time. After enough operations, the
// key is retired and replaced. When its last call completes, its history is checked and discarded.
// This bounds the memory of a long run, and keeps the length and the unknown outcomes of each
// history small enough for the checker to decide.

import { must } from '../../../src/lib/kernel/assert.ts';
import {
  type Action,
  type Ending,
  History,
  type Moment,
  type Operation,
} from '../../../src/lib/verify/history.ts';

/** These limits keep the checker's search short; see `linearizable-search.ts`. */
const OPERATIONS_MAX = 2_000;
const UNKNOWN_WRITES_MAX = 40;

export interface LiveKeysOptions {
  readonly slots: number;
  /** Milliseconds since the start of the run. */
  readonly now: () => number;
  readonly onOperation: (operation: Operation) => void;
  /** Receives the complete history of a key that will not be used again. */
  readonly onRetired: (key: string, operations: readonly Operation[]) => void;
}

interface LiveKey {
  readonly name: string;
  readonly history: History;
  pending: number;
  operations: number;
  unknownWrites: number;
  isRetired: boolean;
}

/** A call in flight. */
export interface PendingCall {
  readonly key: LiveKey;
  readonly id: number;
}

/** The current keys at one moment, for a scan that may read any of them. */
export type Marks = ReadonlyMap<string, { readonly key: LiveKey; readonly began: Moment }>;

export class LiveKeys {
  readonly #options: LiveKeysOptions;
  readonly #slots: LiveKey[];
  #retired = 0;

  constructor(options: LiveKeysOptions) {
    this.#options = options;
    this.#slots = Array.from({ length: options.slots }, (_, slot) => this.#make(slot, 0));
  }

  get slots(): number {
    return this.#slots.length;
  }

  /** Slot order matches the byte order of the keys. */
  name(slot: number): string {
    return this.#at(slot).name;
  }

  begin(slot: number, call: { readonly process: number; readonly action: Action }): PendingCall {
    const key = this.#at(slot);
    key.pending += 1;
    key.operations += 1;
    return { key, id: key.history.begin({ ...call, key: key.name }) };
  }

  end({ key, id }: PendingCall, ending: Ending): void {
    key.history.end(id, ending);
    key.pending -= 1;
    const operation = must(key.history.operations()[id], `There is an operation ${id}`);
    this.#options.onOperation(operation);
    if (ending.type === 'unknown' && operation.action.type !== 'get') key.unknownWrites += 1;
    this.#lookAgain(key);
  }

  /** Marks the start of a scan, whose keys are known only from its response. */
  mark(): Marks {
    return new Map(this.#slots.map((key) => [key.name, { key, began: key.history.mark() }]));
  }

  /** Records one key of such a scan as a read, unless the key has since been retired. */
  record(
    marks: Marks,
    read: {
      readonly process: number;
      readonly key: string;
      readonly action: Action;
      readonly ending: Ending;
    },
  ): void {
    const mark = marks.get(read.key);
    if (mark === undefined || mark.key.isRetired) return;
    const { history } = mark.key;
    const { ending, ...call } = read;
    history.record(call, { began: mark.began, ending });
    mark.key.operations += 1;
    this.#options.onOperation(must(history.operations().at(-1), 'It was recorded'));
    this.#lookAgain(mark.key);
  }

  /** Call this when no more calls will begin. */
  retireAll(): void {
    for (const slot of this.#slots.keys()) this.#replace(slot);
  }

  #lookAgain(key: LiveKey): void {
    const hasSeenEnough =
      key.operations >= OPERATIONS_MAX || key.unknownWrites >= UNKNOWN_WRITES_MAX;
    if (hasSeenEnough && !key.isRetired) this.#replace(this.#slots.indexOf(key));
    else this.#judgeWhenOver(key);
  }

  #replace(slot: number): void {
    const key = this.#at(slot);
    key.isRetired = true;
    this.#retired += 1;
    this.#slots[slot] = this.#make(slot, this.#retired);
    this.#judgeWhenOver(key);
  }

  #judgeWhenOver(key: LiveKey): void {
    if (!key.isRetired || key.pending > 0 || key.operations === 0) return;
    this.#options.onRetired(key.name, key.history.operations());
  }

  #make(slot: number, generation: number): LiveKey {
    return {
      name: `key-${String(slot).padStart(3, '0')}-${String(generation).padStart(6, '0')}`,
      history: new History(this.#options.now),
      pending: 0,
      operations: 0,
      unknownWrites: 0,
      isRetired: false,
    };
  }

  #at(slot: number): LiveKey {
    return must(this.#slots[slot], `There is a slot ${slot}`);
  }
}
