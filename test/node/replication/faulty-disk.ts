// The disk of one store process under test. The test decides the outcome of each write and read.
// Durable data stays in the MemoryState, which the store's next process opens.

import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { readFailure } from '../../../src/node/core/storage/engine-errors.ts';
import {
  MemoryEngine,
  type MemoryState,
} from '../../../src/node/core/storage/testing/memory-engine.ts';
import type { SimulatedClock } from '../../sim/world/simulated-clock.ts';

/**
 * `hang` blocks until `release`. `crash-before` kills the process without the write, and
 * `crash-after` kills it after the write is durable but before it is reported as complete.
 */
export type WriteFate = 'done' | 'fail' | 'hang' | 'crash-before' | 'crash-after';

export interface FaultyDiskOptions {
  readonly state: MemoryState;
  readonly clock: SimulatedClock;
  readonly fate: (number: number) => WriteFate;
  readonly readFailure: () => Error | undefined;
  readonly onCrash: () => void;
}

export class FaultyDisk {
  readonly engine: Engine;
  writeMs = 0.3;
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

  /** LevelDB passes on the text of the OS error, and its adapter translates it like this. */
  #read(): void {
    const cause = this.#options.readFailure();
    if (cause !== undefined) throw readFailure('in memory', cause);
  }

  /** The number of writes begun since the process started. */
  get writes(): number {
    return this.#writes;
  }

  get isHanging(): boolean {
    return this.#release !== undefined;
  }

  /** Lets the hung write complete. */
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
      if (what === 'hang') this.#release = () => clock.after(this.writeMs, finish);
      else clock.after(this.writeMs, end);
    });
  }
}
