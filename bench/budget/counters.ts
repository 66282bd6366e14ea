// Counts the work of this whole process. Needs Linux.

import { readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { getHeapStatistics } from 'node:v8';
import { SystemClock } from '../../src/lib/kernel/clock.ts';
import { PUNCTUAL_TICK } from '../../src/node/core/raft/election-timer.ts';
import { TickMeter } from '../../src/node/core/store/tick-meter.ts';
import type { NodeObserver } from '../../src/node/wiring/observer.ts';

export interface Costs {
  /** On the JavaScript heap, without the contents of buffers. */
  readonly allocatedBytes: number;
  readonly messages: number;
  /** Those that write to a socket or a file. */
  readonly systemCalls: number;
  readonly fsyncs: number;
}

export const SLICES = 4;

let areClocksStopped = false;

const { after, now } = SystemClock.prototype;
SystemClock.prototype.after = (delayMs, callback) =>
  after(delayMs, () => areClocksStopped || callback());
// A store batches differently after a late tick, and would keep doing so once its clock stops.
TickMeter.prototype.measure = () => PUNCTUAL_TICK;

/** Heartbeats and other periodic work would otherwise count for more on a slower machine. */
export function stopClocks(): void {
  const stoppedAt = now();
  SystemClock.prototype.now = () => stoppedAt;
  areClocksStopped = true;
}

export class Counters {
  readonly #nodes: NodeObserver[] = [];
  #messages = 0;

  constructor() {
    const { write } = Socket.prototype;
    const count = (): number => this.#messages++;
    Socket.prototype.write = function countedWrite(this: Socket, ...args: unknown[]): boolean {
      count();
      return Reflect.apply(write, this, args);
    };
  }

  watch(node: NodeObserver): void {
    this.#nodes.push(node);
  }

  /**
   * The costs of one operation. `work` runs `operations` of them in each slice. The system calls
   * are those of the cheapest slice, because a full GC adds hundreds that wake the event loop.
   */
  async measure(work: (slice: number) => Promise<void>, operations: number): Promise<Costs> {
    // Reading the metrics has costs of its own, so it surrounds the other readings.
    const fsyncs = await this.#readFsyncs();
    const before = this.#read();
    let later = before;
    let systemCalls = Number.POSITIVE_INFINITY;
    for (let slice = 0; slice < SLICES; slice += 1) {
      const earlier = later;
      await work(slice);
      later = this.#read();
      systemCalls = Math.min(systemCalls, later.systemCalls - earlier.systemCalls);
    }
    const each = (total: number): number => Number((total / SLICES / operations).toPrecision(3));
    return {
      allocatedBytes: each(later.allocatedBytes - before.allocatedBytes),
      messages: each(later.messages - before.messages),
      systemCalls: each(SLICES * systemCalls),
      fsyncs: each((await this.#readFsyncs()) - fsyncs),
    };
  }

  #read(): Omit<Costs, 'fsyncs'> {
    return {
      allocatedBytes: getHeapStatistics().total_allocated_bytes,
      messages: this.#messages,
      systemCalls: Number(/^syscw: (\d+)/m.exec(readFileSync('/proc/self/io', 'utf8'))?.[1]),
    };
  }

  async #readFsyncs(): Promise<number> {
    const texts = await Promise.all(this.#nodes.map((node) => node.metricsText()));
    const counts = texts.map((text) =>
      /^matrixkv_storage_wal_fsync_seconds_count (\d+)/m.exec(text),
    );
    return counts.reduce((sum, count) => sum + Number(count?.[1]), 0);
  }
}
