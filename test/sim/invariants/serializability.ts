// Checks that batches are strictly serializable over all their keys. A check of each key on its own
// misses anomalies such as write skew.
//
// Versions order the calls on a key: a write precedes the reads of its version, and those precede
// the next write. A call also precedes all calls that start after its end. A cycle in these
// relations proves that no serial order exists. Calls without a result are left out, which can only
// remove edges.

import type { Operation } from '../../../src/lib/verify/history.ts';
import { violated } from './violation.ts';

interface Step {
  readonly name: string;
  readonly after: Set<Step>;
  readonly before: Set<Step>;
}

interface Call extends Step {
  readonly start: number;
  readonly end: number;
}

interface Access {
  readonly call: Call;
  readonly key: string;
  readonly version: number;
  readonly isWrite: boolean;
}

/** Throws InvariantViolation. */
export function checkSerializable(history: readonly Operation[]): void {
  const groups = groupsOf(history);
  const accesses = groups.flatMap((operations) => {
    const call = callOf(operations);
    return operations.flatMap((operation) => accessOf(operation, call));
  });
  const calls = [...new Set(accesses.map(({ call }) => call))];
  for (const ofKey of Map.groupBy(accesses, ({ key }) => key).values()) orderByVersion(ofKey);
  const cycle = findCycle([...calls, ...orderByTime(calls)]);
  if (cycle.length > 0) violated(`No serial order fits these calls: ${cycle.join(', before ')}`);
}

/** The keys of a rejected batch may be read at different moments, so each is a call of its own. */
function groupsOf(history: readonly Operation[]): readonly (readonly Operation[])[] {
  const batchOf = ({ action }: Operation) => (action.type === 'get' ? undefined : action.batch);
  const ended = history.filter(({ ending }) => ending.type === 'ok');
  const applied = new Set(ended.filter(isApplied).map(batchOf));
  const nameOf = (one: Operation): string =>
    batchOf(one) !== undefined && applied.has(batchOf(one)) ? `batch ${batchOf(one)}` : `${one.id}`;
  return [...Map.groupBy(ended, nameOf).values()];
}

function isApplied({ ending }: Operation): boolean {
  return ending.type === 'ok' && ending.result.type === 'written' && ending.result.applied;
}

function callOf(operations: readonly Operation[]): Call {
  const keys = operations.map((one) => `${isApplied(one) ? 'write' : 'read'} ${one.key}`);
  return {
    ...stepNamed(`${keys.join(' and ')} at ${operations[0]?.startMs.toFixed(3)} ms`),
    start: Math.min(...operations.map(({ start }) => start)),
    end: Math.max(...operations.map(({ end }) => end ?? Number.POSITIVE_INFINITY)),
  };
}

/** An absent key has no version, so reading or deleting it orders nothing. */
function accessOf(operation: Operation, call: Call): readonly Access[] {
  const { key, action, ending } = operation;
  if (ending.type !== 'ok' || ending.result.type === 'absent') return [];
  const { result } = ending;
  const isWrite = isApplied(operation);
  const staysAbsent =
    result.type === 'written' && result.existed === false && (!isWrite || action.type === 'delete');
  return staysAbsent ? [] : [{ call, key, version: result.version, isWrite }];
}

function orderByVersion(accesses: readonly Access[]): void {
  const sorted = accesses.toSorted(
    (a, b) => a.version - b.version || Number(b.isWrite) - Number(a.isWrite),
  );
  let write: Call | undefined;
  let reads: Call[] = [];
  for (const { call, isWrite } of sorted) {
    if (write !== undefined) link(write, call);
    if (!isWrite) {
      reads.push(call);
      continue;
    }
    for (const read of reads) link(read, call);
    write = call;
    reads = [];
  }
}

/** Returns a chain with one step for each end, which needs fewer edges than all pairs of calls. */
function orderByTime(calls: readonly Call[]): readonly Step[] {
  const events = calls.flatMap((call) => [
    { call, at: call.start, isEnd: false },
    { call, at: call.end, isEnd: true },
  ]);
  const chain: Step[] = [];
  for (const { call, isEnd } of events.sort((a, b) => a.at - b.at)) {
    const last = chain.at(-1);
    const next = isEnd ? stepNamed('') : call;
    if (last !== undefined) link(last, next);
    if (!isEnd) continue;
    link(call, next);
    chain.push(next);
  }
  return chain;
}

/** Removes steps without predecessors. Every step that remains leads back into a cycle. */
function findCycle(steps: readonly Step[]): readonly string[] {
  const free = steps.filter(({ after }) => after.size === 0);
  for (const step of free) {
    for (const next of step.before) {
      next.after.delete(step);
      if (next.after.size === 0) free.push(next);
    }
  }
  const path: Step[] = [];
  let step = steps.find(({ after }) => after.size > 0);
  while (step !== undefined && !path.includes(step)) {
    path.push(step);
    [step] = step.after;
  }
  const cycle = step === undefined ? [] : path.slice(path.indexOf(step)).reverse();
  return cycle.map(({ name }) => name).filter((name) => name !== '');
}

function stepNamed(name: string): Step {
  return { name, after: new Set(), before: new Set() };
}

function link(first: Step, second: Step): void {
  first.before.add(second);
  second.after.add(first);
}
