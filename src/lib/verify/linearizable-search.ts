// Searches for an order of the operations on one key that explains every response. This is the
// algorithm of Wing and Gong with the memoization of Lowe and Porcupine: each pair of placed
// operations and resulting state is tried once. The search is iterative because histories are long,
// and bounded because the worst case is exponential.
//
// Five rules keep the typical case linear:
//   1. An operation that is valid and changes nothing is placed immediately, because it never
//      blocks another one.
//   2. A write with unknown outcome is placed only directly before an operation that needs it.
//      While unused, it remains available for later.
//   3. Versions only increase. A step is pruned if it moves the key past the smallest version in
//      any unexplained response, so acknowledged writes have only one order.
//   4. Only a few writes with unknown outcome are candidates at each step: see `open-writes.ts`.
//   5. A complete prefix of the set of placed operations takes no space in the memo.

import { must } from '../kernel/assert.ts';
import type { Operation } from './history.ts';
import { type OpenWrite, OpenWrites, usesNoMore } from './open-writes.ts';
import { OperationSet } from './operation-set.ts';
import { covers, type KeyState, NEVER_WRITTEN, step } from './register-model.ts';
import { versionBeforeMax } from './version-order.ts';

export type SearchResult =
  | { readonly type: 'found'; readonly steps: number }
  | { readonly type: 'none'; readonly steps: number; readonly deepest: DeadEnd }
  | { readonly type: 'undecided'; readonly steps: number };

/** The point of the search that explained the most responses. */
export interface DeadEnd {
  readonly explained: number;
  /** The last operations of the order that led here, oldest first. */
  readonly last: readonly Operation[];
  readonly state: KeyState;
  /** Operations that could come next, but whose responses contradict the state. */
  readonly stuck: readonly Operation[];
  /** Writes with unknown outcome that were still unused. */
  readonly open: readonly Operation[];
}

const LAST_KEPT = 6;

interface Frame {
  readonly state: KeyState;
  readonly candidates: readonly Candidate[];
  next: number;
  /** The step that led here; the first frame has none. */
  readonly via: Candidate | undefined;
  readonly parent: Frame | undefined;
}

type Candidate = Completed | OpenCandidate;

interface Completed {
  readonly type: 'completed';
  readonly operation: Operation;
  readonly index: number;
  /** The highest version that the key may have before it. Infinite if the response has none. */
  readonly versionBeforeMax: number;
}

interface OpenCandidate {
  readonly type: 'open';
  readonly operation: Operation;
  readonly write: OpenWrite;
}

/** `operations` are the operations on one key, sorted by start, without the failed ones. */
export function searchOrder(operations: readonly Operation[], stepsMax: number): SearchResult {
  return new OrderSearch(operations, stepsMax).run();
}

class OrderSearch {
  readonly #stepsMax: number;
  readonly #completed: readonly Completed[];
  readonly #completedDone: OperationSet;
  readonly #open: OpenWrites;
  /** The completed operations, sorted by response version, and which positions are placed. */
  readonly #byVersion: readonly Completed[];
  readonly #placeByIndex: readonly number[];
  readonly #placesDone: OperationSet;
  /** For each set of explained responses and each state, the open writes that were used. */
  readonly #tried = new Map<string, string[]>();
  #steps = 0;
  #deepest: Frame | undefined;
  #deadEnd: DeadEnd | undefined;

  constructor(operations: readonly Operation[], stepsMax: number) {
    this.#stepsMax = stepsMax;
    this.#completed = operations
      .filter((operation) => operation.ending.type === 'ok')
      .map((operation, index) => ({
        type: 'completed',
        operation,
        index,
        versionBeforeMax: versionBeforeMax(operation),
      }));
    this.#completedDone = new OperationSet(this.#completed.length);
    this.#open = new OpenWrites(operations);
    this.#byVersion = this.#completed.toSorted(compareVersions);
    const places: number[] = [];
    this.#byVersion.forEach(({ index }, place) => {
      places[index] = place;
    });
    this.#placeByIndex = places;
    this.#placesDone = new OperationSet(places.length);
  }

  run(): SearchResult {
    let frame = this.#enter({ state: NEVER_WRITTEN, via: undefined, parent: undefined });
    while (this.#completedDone.size < this.#completed.length) {
      const candidate = frame.candidates[frame.next];
      frame.next += 1;
      if (candidate === undefined) {
        if (frame.via !== undefined) this.#unmark(frame.via);
        if (frame.parent === undefined) return this.#none();
        frame = frame.parent;
        continue;
      }
      this.#steps += 1;
      if (this.#steps > this.#stepsMax) return { type: 'undecided', steps: this.#steps };
      frame = this.#tryNext(frame, candidate) ?? frame;
    }
    return { type: 'found', steps: this.#steps };
  }

  /** Returns the next frame, or undefined if the candidate is invalid, useless or already tried. */
  #tryNext(frame: Frame, candidate: Candidate): Frame | undefined {
    const state = place(frame.state, candidate);
    if (state === undefined) return undefined;
    if (frame.via?.type === 'open' && frame.parent !== undefined) {
      const without = place(frame.parent.state, candidate);
      if (without !== undefined && covers(without, state)) return undefined;
    }
    this.#mark(candidate);
    const isUseful = state.version <= this.#versionMax() && this.#isNew(state);
    if (isUseful) return this.#enter({ state, via: candidate, parent: frame });
    this.#unmark(candidate);
    return undefined;
  }

  /** The highest version that is consistent with every unexplained response. */
  #versionMax(): number {
    let place = this.#placesDone.firstCandidate();
    while (this.#placesDone.has(place)) place += 1;
    return this.#byVersion[place]?.versionBeforeMax ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Records a state of the search. Returns false if an earlier path placed the same completed
   * operations and reached this state, and used no write of unknown outcome that this path lacks.
   */
  #isNew(state: KeyState): boolean {
    const value = state.value === undefined ? 'absent' : `=${state.value}`;
    const key = `${this.#completedDone.text()}|${state.version}|${state.isExact}|${value}`;
    const used = this.#open.usedText();
    const before = this.#tried.get(key);
    if (before?.some((fewer) => usesNoMore({ fewer, than: used })) === true) return false;
    if (before === undefined) this.#tried.set(key, [used]);
    else before.push(used);
    return true;
  }

  #enter(place: Pick<Frame, 'state' | 'via' | 'parent'>): Frame {
    const frame: Frame = { ...place, candidates: this.#candidatesAt(place.state), next: 0 };
    const explained = this.#completedDone.size;
    if (this.#deadEnd === undefined || explained > this.#deadEnd.explained) {
      this.#deepest = frame;
      this.#deadEnd = { explained, last: lastOf(frame), state: frame.state, stuck: [], open: [] };
    }
    return frame;
  }

  /** The operations that can come next: no other unplaced operation ended before they started. */
  #candidatesAt(state: KeyState): readonly Candidate[] {
    const completed: Completed[] = [];
    let firstEnd = Number.POSITIVE_INFINITY;
    for (let at = this.#completedDone.firstCandidate(); at < this.#completed.length; at += 1) {
      if (this.#completedDone.has(at)) continue;
      const candidate = must(this.#completed[at], () => `No operation at ${at}`);
      if (candidate.operation.start > firstEnd) break;
      firstEnd = Math.min(firstEnd, endOf(candidate));
      completed.push(candidate);
    }
    const possible = completed.filter((candidate) => candidate.operation.start <= firstEnd);
    const free = possible.find((candidate) => step(state, candidate.operation) === state);
    if (free !== undefined) return [free];
    possible.sort((a, b) => endOf(a) - endOf(b));
    const versionNext = this.#versionMax();
    const open = this.#open.candidates({ startMax: firstEnd, versionNext, state });
    return [
      ...possible,
      ...open.map((write): Candidate => ({ type: 'open', operation: write.operation, write })),
    ];
  }

  #none(): SearchResult {
    const deadEnd = must(this.#deadEnd, 'The search has no frame');
    const candidates = this.#deepest?.candidates ?? [];
    const operationsOf = (type: Candidate['type']): readonly Operation[] =>
      candidates.filter((one) => one.type === type).map((one) => one.operation);
    const deepest = { ...deadEnd, stuck: operationsOf('completed'), open: operationsOf('open') };
    return { type: 'none', steps: this.#steps, deepest };
  }

  #mark(candidate: Candidate): void {
    if (candidate.type === 'open') {
      this.#open.take(candidate.write);
      return;
    }
    this.#completedDone.add(candidate.index);
    this.#placesDone.add(this.#placeOf(candidate));
  }

  #unmark(candidate: Candidate): void {
    if (candidate.type === 'open') {
      this.#open.giveBack(candidate.write);
      return;
    }
    this.#completedDone.delete(candidate.index);
    this.#placesDone.delete(this.#placeOf(candidate));
  }

  #placeOf({ index }: Completed): number {
    return must(this.#placeByIndex[index], () => `Operation ${index} has no position`);
  }
}

/** The state after the candidate. A write whose version a read observed gets that version. */
function place(state: KeyState, candidate: Candidate): KeyState | undefined {
  const next = step(state, candidate.operation);
  if (next === undefined || candidate.type === 'completed') return next;
  const { version } = candidate.write;
  if (version === undefined) return next;
  return next.version <= version ? { value: next.value, version, isExact: true } : undefined;
}

function compareVersions(a: Completed, b: Completed): number {
  if (a.versionBeforeMax === b.versionBeforeMax) return a.index - b.index;
  return a.versionBeforeMax < b.versionBeforeMax ? -1 : 1;
}

function endOf(candidate: Completed): number {
  return candidate.operation.end ?? Number.POSITIVE_INFINITY;
}

function lastOf(frame: Frame): readonly Operation[] {
  const last: Operation[] = [];
  let at: Frame | undefined = frame;
  while (at?.via !== undefined && last.length < LAST_KEPT) {
    last.unshift(at.via.operation);
    at = at.parent;
  }
  return last;
}
