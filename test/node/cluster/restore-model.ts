// What a keyspace held at each true time, and when nothing kept a backup from saving it. It knows
// only what clients did, and shares no code with the product.

/** How long a continuous backup may take to recover from a disturbance, and to save a change. */
export const RECOVERY_MS = 20_000;
export const SAVE_MS = 6000;
/** The covered period of an idle keyspace grows only this often. */
const IDLE_SAVE_MS = 61_000;
/** A restore may lack the changes of this long before its moment. */
const LACK_MS = { calm: 1000, disturbed: 10_000 };

export interface ModelKey {
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
}

export interface ModelConfig {
  readonly quotaBytes: number;
  readonly retentionMs: number;
  readonly maxTxnOps: number;
  readonly users: readonly string[];
}

export interface ModelState {
  readonly revision: number;
  readonly keys: Readonly<Record<string, ModelKey>>;
  readonly config: ModelConfig;
}

export interface Span {
  readonly from: number;
  until: number;
}

export class KeyspaceModel {
  /** Each state began at some time in its span. Undefined is a keyspace that does not exist. */
  readonly #changes: (Span & { readonly state: ModelState | undefined })[] = [];
  readonly #disturbances: Span[] = [];

  get state(): ModelState | undefined {
    return this.#changes.at(-1)?.state;
  }

  get wasDeleted(): boolean {
    return this.#changes.some(({ state }) => state === undefined);
  }

  record(state: ModelState | undefined, span: Span): void {
    this.#changes.push({ ...span, state });
  }

  /** The caller sets the span's end once it knows it. */
  disturb(span: Span): void {
    this.#disturbances.push(span);
  }

  /** Whether the moment must be saved by `now`. */
  isCalm(at: number, now: number): boolean {
    const next = this.#changes.find(({ from }) => from > at)?.until ?? Number.POSITIVE_INFINITY;
    const savedAt = Math.min(next + SAVE_MS, at + IDLE_SAVE_MS);
    const isClear = ({ from, until }: Span): boolean => from > savedAt || until + RECOVERY_MS < at;
    return savedAt <= now && this.#disturbances.every(isClear);
  }

  /** The states that a restore to this moment may return. */
  statesAt(at: number, now: number): ModelState[] {
    return this.#statesBetween(at - (this.isCalm(at, now) ? LACK_MS.calm : LACK_MS.disturbed), at);
  }

  /** The states that a restore without a moment may return: none is older than a saved one. */
  newestStates(now: number): ModelState[] {
    const saved = this.#changes.findLast(({ from }) => this.isCalm(from - 1, now));
    return this.#statesBetween(saved === undefined ? 0 : saved.until + 1, now);
  }

  /** When the keyspace had the states with this revision, for a failure's message. */
  spansOf(revision: number): Span[] {
    return this.#changes.flatMap(({ state, from }, index) =>
      state?.revision === revision
        ? [{ from, until: this.#changes[index + 1]?.until ?? Number.POSITIVE_INFINITY }]
        : [],
    );
  }

  #statesBetween(first: number, last: number): ModelState[] {
    return this.#changes.flatMap(({ state, from }, index) => {
      const end = this.#changes[index + 1]?.until ?? Number.POSITIVE_INFINITY;
      return state !== undefined && from <= last && end >= first ? [state] : [];
    });
  }
}

/** Applies a put, or without a value a delete, as etcd does. */
export function written(state: ModelState, key: string, value?: string): ModelState {
  const { [key]: old, ...others } = state.keys;
  const revision = state.revision + 1;
  if (value === undefined) return old === undefined ? state : { ...state, revision, keys: others };
  const [createRevision, version] = [old?.createRevision ?? revision, (old?.version ?? 0) + 1];
  const keys = { ...others, [key]: { value, createRevision, modRevision: revision, version } };
  return { ...state, revision, keys };
}
