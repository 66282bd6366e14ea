// Propagates information between the writes of a batch. Each key is checked separately, but a batch
// is atomic and writes one version, so a read of any of its values proves that the whole batch was
// applied. This module adds that to the histories of the other keys: the latest time of their
// write, and its version.
//
// Only values that are written once are used as evidence. The checking workloads write only such
// values.

import type { Operation } from './history.ts';
import { isMetBy } from './register-model.ts';

/** The earliest response that shows a write of the batch. */
interface Sighting {
  readonly version: number;
  readonly end: number;
  readonly endMs: number | undefined;
}

export function settleBatches(history: readonly Operation[]): readonly Operation[] {
  const batches = Map.groupBy(history, batchOf);
  batches.delete(undefined);
  if (batches.size === 0) return history;
  const sightings = firstSightings(history);
  const settled = new Map<number, Operation>();
  for (const writes of batches.values()) {
    for (const write of settle(writes, sightings)) settled.set(write.id, write);
  }
  return history.map((operation) => settled.get(operation.id) ?? operation);
}

function settle(
  writes: readonly Operation[],
  sightings: ReadonlyMap<string, Sighting>,
): readonly Operation[] {
  const first = firstSighting(writes, sightings);
  if (first !== undefined) return writes.map((write) => happenedBefore(write, first));
  // A batch that was not applied needs a failed precondition. If it has none, one write is checked
  // as a standalone write, which reports the violation.
  const isBaseless = writes.every(isRejectedWithoutCause);
  return writes.map((write, position) => (isBaseless && position === 0 ? onItsOwn(write) : write));
}

function firstSighting(
  writes: readonly Operation[],
  sightings: ReadonlyMap<string, Sighting>,
): Sighting | undefined {
  let first: Sighting | undefined;
  for (const write of writes) {
    const sighting = sightings.get(nameOf(write) ?? '');
    if (sighting === undefined || sighting.end < write.start) continue;
    if (first === undefined || sighting.end < first.end) first = sighting;
  }
  return first;
}

function onItsOwn(write: Operation): Operation {
  if (write.action.type === 'get') return write;
  const { batch: _batch, ...action } = write.action;
  return { ...write, action };
}

function happenedBefore(write: Operation, { version, end, endMs }: Sighting): Operation {
  const { ending } = write;
  if (ending.type === 'unknown') {
    const result = { type: 'written', applied: true, version } as const;
    return { ...write, end, endMs, ending: { type: 'ok', result } };
  }
  // If a rejected write was read anyway, the check of its key reports that.
  const isLater = ending.type === 'ok' && write.end !== undefined && write.end > end;
  return isLater ? { ...write, end, endMs } : write;
}

function isRejectedWithoutCause({ action, ending }: Operation): boolean {
  if (action.type === 'get' || ending.type !== 'ok' || ending.result.type !== 'written')
    return false;
  return !ending.result.applied && isMetBy(ending.result, action.precondition);
}

/** The first read of each value, keyed by the name of its write. */
function firstSightings(history: readonly Operation[]): ReadonlyMap<string, Sighting> {
  const writers = new Map<string, number>();
  for (const operation of history) {
    const name = nameOf(operation);
    if (name !== undefined) writers.set(name, (writers.get(name) ?? 0) + 1);
  }
  const sightings = new Map<string, Sighting>();
  for (const { key, ending, end, endMs } of history) {
    if (ending.type !== 'ok' || ending.result.type !== 'found' || end === undefined) continue;
    const { value, version } = ending.result;
    const name = nameOfValue(key, value);
    if (writers.get(name) !== 1 || (sightings.get(name)?.end ?? end) < end) continue;
    sightings.set(name, { version, end, endMs });
  }
  return sightings;
}

function batchOf({ action }: Operation): number | undefined {
  return action.type === 'get' ? undefined : action.batch;
}

function nameOf({ key, action }: Operation): string | undefined {
  return action.type === 'put' ? nameOfValue(key, action.value) : undefined;
}

function nameOfValue(key: string, value: string): string {
  return JSON.stringify([key, value]);
}
