// Checks the events of a watch against the writes and the final state. Each put has its own value.

import type { SeenEvent, Stored } from './checked-store.ts';
import type { Effect } from './round.ts';

export interface MirrorWrite {
  readonly key: string;
  /** Undefined for a delete. */
  readonly value: string | undefined;
  readonly startMs: number;
  readonly effect: Effect;
  /** The version of an acknowledged change. A delete of an absent key changes nothing. */
  readonly version: number | undefined;
}

export interface Mirror {
  /** When the watch had listed the existing keys. Undefined if it never did. */
  readonly listedMs: number | undefined;
  readonly events: readonly SeenEvent[];
}

/** The value of each key, or null if it is absent. */
export type StoreState = Readonly<Record<string, Stored | null>>;

export interface MirrorHistory {
  readonly writes: readonly MirrorWrite[];
  readonly mirrors: readonly Mirror[];
  /** Undefined if the mirrors had no chance to catch up. */
  readonly final: StoreState | undefined;
}

/** Returns the first violation, or undefined if there is none. */
export function checkMirrors({ writes, mirrors, final }: MirrorHistory): string | undefined {
  for (const mirror of mirrors) {
    for (const key of new Set([...writes.map((write) => write.key), ...Object.keys(final ?? {})])) {
      const own = writes.filter((write) => write.key === key);
      const events = mirror.events.filter(({ name }) => name === key);
      const problem =
        checkEvents(events, own) ??
        findGap(events, own, { listedMs: mirror.listedMs, isComplete: final !== undefined });
      if (problem !== undefined) return `The watch of key ${key} ${problem}`;
    }
    const difference = final && findDifference(mirror, final);
    if (difference !== undefined) return difference;
  }
  return undefined;
}

/** Compares the state that the events add up to with the store. */
function findDifference({ listedMs, events }: Mirror, store: StoreState): string | undefined {
  if (listedMs === undefined) return 'The watch never finished listing the existing keys';
  const last = new Map(events.map((event) => [event.name, event]));
  for (const [key, stored] of Object.entries(store)) {
    const event = last.get(key);
    const mirrored = describe(event?.type === 'put' ? event : null);
    if (mirrored !== describe(stored)) {
      return `Key ${key} is ${describe(stored)} in the store, but ${mirrored} in the mirror`;
    }
  }
  return undefined;
}

/** Each event must have its own write, and the versions must increase. */
function checkEvents(
  events: readonly SeenEvent[],
  writes: readonly MirrorWrite[],
): string | undefined {
  const unused = new Set(writes.filter(({ effect }) => effect !== 'rejected'));
  let previous = 0;
  for (const { type, text, version } of events) {
    if (version === previous) return `reported version ${version} twice`;
    if (version < previous) return `reported version ${version} after version ${previous}`;
    previous = version;
    const value = type === 'put' ? text : undefined;
    const candidates = [...unused].filter((write) => write.value === value);
    const source =
      candidates.find((write) => write.version === version) ??
      candidates.find(({ effect }) => effect === 'unknown');
    if (source === undefined)
      return `reported a ${type} at version ${version} that no write explains`;
    unused.delete(source);
  }
  return undefined;
}

/** A watch must report every change after its first event for the key, or after its listing. */
function findGap(
  events: readonly SeenEvent[],
  writes: readonly MirrorWrite[],
  watch: { readonly listedMs: number | undefined; readonly isComplete: boolean },
): string | undefined {
  const { listedMs = Number.POSITIVE_INFINITY, isComplete } = watch;
  const seen = new Set(events.map(({ version }) => version));
  const first = events[0]?.version ?? Number.POSITIVE_INFINITY;
  const last = isComplete ? Number.POSITIVE_INFINITY : (events.at(-1)?.version ?? 0);
  const missed = writes.find(
    ({ version, startMs }) =>
      version !== undefined &&
      !seen.has(version) &&
      version < last &&
      (version > first || startMs > listedMs),
  );
  return missed && `missed the acknowledged write at version ${missed.version}`;
}

function describe(stored: Stored | null): string {
  return stored === null ? 'absent' : `"${stored.text}" at version ${stored.version}`;
}
