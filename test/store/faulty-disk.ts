// The disk of one store process under test: each write and each read ends as the test says. What
// became durable lives on in the MemoryState, which the next process of the store opens.

import type { Engine } from '../../src/node/storage/engine.ts';
import { readFailure } from '../../src/node/storage/engine-errors.ts';
import { MemoryEngine, type MemoryState } from '../../src/node/storage/testing/memory-engine.ts';
import type { SimulatedClock } from '../sim/world/simulated-clock.ts';

/**
 * `hang` ends with `release`. The two crashes end the process: without the write, or right behind
 * it, before anybody could know.
 */
export type WriteFate = 'done' | 'fail' | 'hang' | 'crash-before' | 'crash-after';

export interface FaultyDiskOptions {
  readonly state: MemoryState;
  readonly clock: SimulatedClock;
  readonly fate: (number: number) => WriteFate;
  readonly readFailure: () => Error | undefined;
  readonly onCrash: () => void;
}

const DISK_MS = 0.3;

export class FaultyDisk {
  readonly engine: Engine;
  readonly #options: FaultyDiskOptions;
  #writes = 0;
  #release: (() => void) | undefined;

  constructor(options: FaultyDiskOptions) {
    this.#options = options;
    const engine = new MemoryEngine({
      state: options.state,
      commit: (apply) => this.#commit(apply),
    });
    this.engine = {
      get: (key) => {
        this.#read();
        return engine.get(key);
      },
      scan: async (scan) => {
        this.#read();
        return engine.scan(scan);
      },
      write: (operations) => engine.write(operations),
      snapshot: (ranges) => engine.snapshot(ranges),
      compact: (range) => engine.compact(range),
      stats: () => engine.stats(),
      close: () => engine.close(),
    };
  }

  /** LevelDB passes the text of the system's error on, and its door translates it. */
  #read(): void {
    const cause = this.#options.readFailure();
    if (cause !== undefined) throw readFailure('in memory', cause);
  }

  /** Writes begun since the start of the process. */
  get writes(): number {
    return this.#writes;
  }

  get isHanging(): boolean {
    return this.#release !== undefined;
  }

  /** The write that hangs goes through after all. */
  release(): void {
    const release = this.#release;
    this.#release = undefined;
    release?.();
  }

  #commit(apply: () => void): Promise<void> {
    const { clock, fate, onCrash } = this.#options;
    this.#writes += 1;
    const what = fate(this.#writes);
    return new Promise((resolve, reject) => {
      const finish = (): void => {
        apply();
        resolve();
      };
      const end = (): void => {
        if (what === 'crash-after') apply();
        if (what === 'crash-before' || what === 'crash-after') onCrash();
        else if (what === 'fail') reject(new Error('Input/output error'));
        else finish();
      };
      if (what === 'hang') this.#release = () => clock.after(DISK_MS, finish);
      else clock.after(DISK_MS, end);
    });
  }
}
