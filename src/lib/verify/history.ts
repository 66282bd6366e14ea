// The requests and responses of a run's clients, in the order in which they occurred. Starts and
// ends get their positions from one counter, so the real-time order is exact even within one
// millisecond.

import { assert, must } from '../kernel/assert.ts';

/** A compare-and-set condition. The checker shares no types with the system that it checks. */
export type Precondition =
  | { readonly type: 'absent' }
  | { readonly type: 'present' }
  | { readonly type: 'version'; readonly version: number };

export type Action =
  /** `scan` is the number of the scan that this read belongs to. */
  | { readonly type: 'get'; readonly scan?: number }
  | ({ readonly type: 'put'; readonly value: string } & WriteTerms)
  | ({ readonly type: 'delete' } & WriteTerms);

interface WriteTerms {
  readonly precondition?: Precondition;
  /** The number of the atomic batch that this write belongs to. */
  readonly batch?: number;
}

export type Result =
  | { readonly type: 'found'; readonly value: string; readonly version: number }
  | { readonly type: 'absent' }
  | {
      readonly type: 'written';
      readonly applied: boolean;
      /** Absent if the result was inferred from another write of the batch. */
      readonly existed?: boolean;
      readonly version: number;
    };

/**
 * `ok`: the operation completed with this result. `fail`: it was not applied and never will be.
 * `unknown`: it may have been applied, or may be applied at any later time. An operation without a
 * response is also `unknown`.
 */
export type Ending =
  | { readonly type: 'ok'; readonly result: Result }
  | { readonly type: 'fail' }
  | { readonly type: 'unknown' };

export interface Operation {
  readonly id: number;
  /** A process runs one operation at a time. After an unknown outcome the client gets a new one. */
  readonly process: number;
  readonly key: string;
  readonly action: Action;
  /** The positions of the start and, if the operation has ended, of the end. */
  readonly start: number;
  readonly end: number | undefined;
  readonly startMs: number;
  readonly endMs: number | undefined;
  readonly ending: Ending;
}

/** A point in a run. It marks the start of operations that are identified only later. */
export interface Moment {
  readonly position: number;
  readonly ms: number;
}

/** Bounds the memory of an endless run. */
const OPERATIONS_MAX = 1_000_000;

export class History {
  readonly #now: () => number;
  readonly #operations: Operation[] = [];
  #position = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  begin(call: { readonly process: number; readonly key: string; readonly action: Action }): number {
    assert(this.#operations.length < OPERATIONS_MAX, 'The history is full');
    const id = this.#operations.length;
    this.#operations.push({
      ...call,
      id,
      start: this.#takePosition(),
      end: undefined,
      startMs: this.#now(),
      endMs: undefined,
      ending: { type: 'unknown' },
    });
    return id;
  }

  end(id: number, ending: Ending): void {
    const operation = must(this.#operations[id], () => `There is no operation ${id}`);
    assert(operation.end === undefined, () => `Operation ${id} has already ended`);
    this.#operations[id] = {
      ...operation,
      end: this.#takePosition(),
      endMs: this.#now(),
      ending,
    };
  }

  mark(): Moment {
    return { position: this.#takePosition(), ms: this.#now() };
  }

  /** Records an operation that started at `began` and ends now, such as one read of a scan page. */
  record(
    call: { readonly process: number; readonly key: string; readonly action: Action },
    { began, ending }: { readonly began: Moment; readonly ending: Ending },
  ): void {
    const id = this.begin(call);
    const operation = must(this.#operations[id], 'The new operation is missing');
    this.#operations[id] = { ...operation, start: began.position, startMs: began.ms };
    this.end(id, ending);
  }

  operations(): readonly Operation[] {
    return this.#operations;
  }

  #takePosition(): number {
    this.#position += 1;
    return this.#position;
  }
}

export function describeOperation(operation: Operation): string {
  const { id, process, action, startMs, endMs } = operation;
  const time = `${startMs.toFixed(3)}..${endMs === undefined ? '' : endMs.toFixed(3)} ms`;
  return `#${id} process ${process} ${time}: ${describeAction(action)} -> ${describeEnding(operation.ending)}`;
}

function describeAction(action: Action): string {
  if (action.type === 'get')
    return action.scan === undefined ? 'get' : `get in scan ${action.scan}`;
  const what = action.type === 'put' ? `put ${JSON.stringify(action.value)}` : 'delete';
  const place = action.batch === undefined ? '' : ` in batch ${action.batch}`;
  const condition = action.precondition;
  if (condition === undefined) return `${what}${place}`;
  const state = condition.type === 'version' ? `version ${condition.version}` : condition.type;
  return `${what} if ${state}${place}`;
}

function describeEnding(ending: Ending): string {
  if (ending.type === 'fail') return 'not applied (error)';
  if (ending.type === 'unknown') return 'unknown';
  const { result } = ending;
  if (result.type === 'absent') return 'absent';
  if (result.type === 'found') return `${JSON.stringify(result.value)} version ${result.version}`;
  if (result.existed === undefined) {
    return `applied as version ${result.version}, inferred from a read of its batch`;
  }
  const before = result.existed ? 'existed' : 'was absent';
  return `${result.applied ? 'applied' : 'condition failed'}, ${before}, version ${result.version}`;
}
