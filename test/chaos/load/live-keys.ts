// The keys that the clients work on. Each slot has one key at a time. A key that has seen enough is
// retired: the slot goes on with a new one, and once its last call is over, the old key's history
// is judged and forgotten. So a run of any length needs no more memory than a short one, and no
// history becomes too long, or too full of unknown outcomes, to be decided.

import { must } from '../../../src/kernel/assert.ts';
import {
  type Action,
  type Ending,
  History,
  type Moment,
  type Operation,
} from '../../../src/verify/history.ts';

/** What keeps the search for an order short; see `linearizable-search.ts`. */
const OPERATIONS_MAX = 2_000;
const UNKNOWN_WRITES_MAX = 40;

export interface LiveKeysOptions {
  readonly slots: number;
  /** Milliseconds since the beginning of the run. */
  readonly now: () => number;
  readonly onOperation: (operation: Operation) => void;
  /** Nobody will ask for this key again, and this is all that was ever asked. */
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

/** One call that is under way. */
export interface Ticket {
  readonly key: LiveKey;
  readonly id: number;
}

/** The keys of one moment, for a call that asks for all of them. */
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

  /** Slots in the order of their numbers are keys in the order of bytes. */
  name(slot: number): string {
    return this.#at(slot).name;
  }

  begin(slot: number, call: { readonly process: number; readonly action: Action }): Ticket {
    const key = this.#at(slot);
    key.pending += 1;
    key.operations += 1;
    return { key, id: key.history.begin({ ...call, key: key.name }) };
  }

  end({ key, id }: Ticket, ending: Ending): void {
    key.history.end(id, ending);
    key.pending -= 1;
    const operation = must(key.history.operations()[id], `There is an operation ${id}`);
    this.#options.onOperation(operation);
    if (ending.type === 'unknown' && operation.action.type !== 'get') key.unknownWrites += 1;
    this.#lookAgain(key);
  }

  /** Now begins a call of which its answer will tell what it has read. */
  mark(): Marks {
    return new Map(this.#slots.map((key) => [key.name, { key, began: key.history.mark() }]));
  }

  /** One of the reads that such a call turned out to be, unless the key was retired meanwhile. */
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

  /** No more calls will begin. */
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
