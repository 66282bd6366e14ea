// Gives the work of keyspaces and native puts a duration, because simulated code takes no time. A
// process is paused for as long as its last event would have held the thread.

import { must } from '../../../src/lib/kernel/assert.ts';
import { KeyIndex } from '../../../src/node/features/etcd/state/keys/key-index.ts';
import { Revisions } from '../../../src/node/features/etcd/state/revisions.ts';
import { ShardValues } from '../../../src/node/features/kv/state/shard-values.ts';
import type { Scheduler } from '../world/scheduler.ts';
import { SimulatedClock } from '../world/simulated-clock.ts';

/** Slower than a real node, so that a run needs little data. */
const RECORD_MS = 0.02;
const BYTE_MS = 0.000_004;
const KEY_MS = 0.000_5;

const { add, valueOf: read } = Revisions.prototype;
const { latestOf } = KeyIndex.prototype;
const { put } = ShardValues.prototype;
const { now } = SimulatedClock.prototype;
/** What the current event of each process has cost so far. */
const held = new Map<SimulatedClock, number>();

/** Calls `onHeld` with the duration of each event that does such work, until `stopCharging`. */
export function chargeThreadTime(
  scheduler: Scheduler,
  onHeld: (ms: number) => void,
  slowdown = 1,
): void {
  const charge = (ms: number): void => {
    const clock = must(SimulatedClock.running, 'A process does the work');
    const before = held.get(clock);
    held.set(clock, (before ?? 0) + ms * slowdown);
    if (before !== undefined) return;
    clock.pause();
    // By then the event's promise jobs have run too.
    scheduler.after(0, () => {
      const heldMs = held.get(clock) ?? 0;
      held.delete(clock);
      onHeld(heldMs);
      scheduler.after(heldMs, () => clock.resume());
    });
  };
  Revisions.prototype.add = function (this: Revisions, ...args) {
    charge(RECORD_MS + args[1].length * BYTE_MS);
    return add.apply(this, args);
  };
  Revisions.prototype.valueOf = function (this: Revisions, ...args) {
    charge(RECORD_MS + args[0].valueBytes * BYTE_MS);
    return read.apply(this, args);
  };
  ShardValues.prototype.put = function (this: ShardValues, ...args) {
    charge(RECORD_MS);
    put.apply(this, args);
  };
  KeyIndex.prototype.latestOf = function (this: KeyIndex, keyId) {
    charge(KEY_MS);
    return latestOf.call(this, keyId);
  };
}

/** Lets a process see the time that it is charged during the event, instead of after it. */
export function showThreadTime(): void {
  SimulatedClock.prototype.now = function (this: SimulatedClock) {
    return now.call(this) + (held.get(this) ?? 0);
  };
}

export function stopCharging(): void {
  held.clear();
  Object.assign(SimulatedClock.prototype, { now });
  Object.assign(Revisions.prototype, { add, valueOf: read });
  Object.assign(KeyIndex.prototype, { latestOf });
  Object.assign(ShardValues.prototype, { put });
}
