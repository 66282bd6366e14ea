// Searches for one order of calls that explains all their reads and respects real time. The check
// in `invariants/serializability.ts` orders calls by versions, so it cannot see a phantom or an
// expiry: an absent key has no version.

import { violated } from '../invariants/violation.ts';

export interface KeyState {
  readonly key: string;
  /** Unique for its key. Undefined if the key is absent. */
  readonly value?: string | undefined;
  readonly ttlMs?: number;
}

export interface Effects {
  readonly reads: readonly KeyState[];
  readonly writes: readonly KeyState[];
}

export interface AtomicCall extends Effects {
  readonly name: string;
  readonly startMs: number;
  /** Infinite if the outcome is unknown: the call takes effect at any later time, or never. */
  readonly endMs: number;
}

type State = Readonly<Record<string, KeyState>>;

/** The result of ordering the first `started` calls, except those that are `open`. */
interface Prefix {
  readonly state: State;
  readonly started: number;
  readonly open: readonly AtomicCall[];
}

const STEPS_MAX = 200_000;

/** Throws InvariantViolation. */
export function checkSerialOrder(history: readonly AtomicCall[]): void {
  const calls = withoutInvisible(history).toSorted((a, b) => a.startMs - b.startMs);
  const ids = new Map(calls.map((call, id) => [call, id]));
  const keys = [...new Set(calls.flatMap(({ writes }) => writes.map(({ key }) => key)))];
  const visited = new Set<string>();
  let longest: Prefix = { state: {}, started: 0, open: [] };
  const stack = [longest];
  for (let top = stack.pop(); top !== undefined && visited.size < STEPS_MAX; top = stack.pop()) {
    const prefix = withStarted(top, calls);
    const { state, started, open } = prefix;
    if (!open.some(({ endMs }) => Number.isFinite(endMs))) return;
    const values = keys.map((key) => state[key]?.value);
    const name = `${started} ${open.map((call) => ids.get(call))} ${values}`;
    if (visited.has(name)) continue;
    visited.add(name);
    if (started - open.length >= longest.started - longest.open.length) longest = prefix;
    stack.push(...successorsOf(prefix));
  }
  const verdict = visited.size < STEPS_MAX ? 'No serial order explains' : 'The search gave up on';
  const state = describe(Object.values(longest.state));
  const stuck = longest.open.map(describeCall).join('\n');
  violated(`${verdict} the reads. The longest order leaves ${state}, before one of:\n${stuck}`);
}

/** A call with an unknown outcome matters only if it was read, or may have removed a key. */
function withoutInvisible(calls: readonly AtomicCall[]): readonly AtomicCall[] {
  const seen = new Set(calls.flatMap(({ reads }) => reads.map(({ value }) => value)));
  const isVisible = ({ key, value, ttlMs }: KeyState, { reads }: Effects): boolean => {
    if (value !== undefined && seen.has(value)) return true;
    const wasAbsent = reads.some((read) => read.key === key && read.value === undefined);
    return !wasAbsent && (value === undefined || ttlMs !== undefined);
  };
  return calls.filter(
    (call) => Number.isFinite(call.endMs) || call.writes.some((write) => isVisible(write, call)),
  );
}

/** Opens the calls that start before an open one ends. */
function withStarted(prefix: Prefix, calls: readonly AtomicCall[]): Prefix {
  const { state, started, open } = prefix;
  const next = calls[started];
  if (next === undefined || open.some(({ endMs }) => endMs <= next.startMs)) return prefix;
  return withStarted({ state, started: started + 1, open: [...open, next] }, calls);
}

/** The most likely one is last. A read that fits now gains nothing from coming later. */
function successorsOf({ state, started, open }: Prefix): readonly Prefix[] {
  const read = open.find((call) => call.writes.length === 0 && fits(state, call));
  return (read ? [read] : open.toSorted((a, b) => b.endMs - a.endMs)).flatMap((call) => {
    // A key with a TTL expires when the first call finds it absent.
    const expired = call.reads.filter(({ key, value }) => value === undefined && state[key]?.ttlMs);
    const before = changed(state, expired);
    if (!fits(before, call)) return [];
    const rest = open.filter((other) => other !== call);
    return { state: changed(before, call.writes), started, open: rest };
  });
}

function fits(state: State, { reads }: Effects): boolean {
  return reads.every(({ key, value }) => state[key]?.value === value);
}

function changed(state: State, changes: readonly KeyState[]): State {
  return { ...state, ...Object.fromEntries(changes.map((change) => [change.key, change])) };
}

function describeCall({ name, startMs, endMs, reads, writes }: AtomicCall): string {
  const time = `${startMs.toFixed(3)}..${endMs.toFixed(3)} ms`;
  return `  ${name} at ${time} reads ${describe(reads)} and writes ${describe(writes)}`;
}

function describe(states: readonly KeyState[]): string {
  const texts = states.map(
    ({ key, value = 'absent', ttlMs }) => `${key}=${value}${ttlMs ? ' with a TTL' : ''}`,
  );
  return `[${texts.join(', ')}]`;
}
