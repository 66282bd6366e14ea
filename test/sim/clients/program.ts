// An application that uses the client library. It shares the machine and network of a node, so a
// partition that isolates the node leaves the application with only that node. It outlives the
// node. Occasionally it restarts with a new client and closes the old one, as it would on exit.

import { Client } from '../../../src/client/client.ts';
import type { Dial } from '../../../src/client/ports.ts';
import type { Clock } from '../../../src/lib/kernel/clock.ts';
import { between, fork, type Random } from '../../../src/lib/kernel/random.ts';
import type { Endpoint, Target } from '../world/targets.ts';
import { libraryKv } from './library-kv.ts';

export interface ProgramOptions {
  readonly machine: string;
  /** All nodes of the cluster. */
  readonly nodes: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly dial: Dial;
  /** Called when the library violates its contract. */
  readonly onBug: (error: unknown) => void;
}

/** Small enough that a scan needs several pages. */
const SCAN_PAGE = 3;
const LIFE_MS_MIN = 1_000;
const LIFE_MS_MAX = 20_000;
/** Longer than any call of a run. */
const CLOSE_MS_MAX = 5_000;

/** The name of the application on this machine. */
export function programOn(machine: string): string {
  return `program on ${machine}`;
}

export class Program implements Target {
  readonly name: string;
  readonly #options: ProgramOptions;
  readonly #endpoint: Endpoint;
  #client: Client;

  constructor(options: ProgramOptions) {
    const { machine, clock, onBug } = options;
    this.name = programOn(machine);
    this.#options = options;
    this.#client = this.#open();
    const kv = libraryKv({ client: () => this.#client, clock, onLate: onBug });
    this.#endpoint = { kv, admin: undefined, clock };
    this.#beginAnewLater();
  }

  isLost(): boolean {
    return false;
  }

  endpoint(): Endpoint {
    return this.#endpoint;
  }

  #open(): Client {
    const { machine, nodes, clock, random, dial } = this.#options;
    const endpoints = [machine, ...nodes.filter((node) => node !== machine)];
    const ports = { clock, random: fork(random), dial };
    return new Client(ports, { endpoints }, { scanPage: SCAN_PAGE });
  }

  #beginAnewLater(): void {
    const { clock, random, onBug } = this.#options;
    clock.after(between(random, LIFE_MS_MIN, LIFE_MS_MAX), () => {
      const old = this.#client;
      this.#client = this.#open();
      const late = clock.after(CLOSE_MS_MAX, () =>
        onBug(new Error(`A client of the ${this.name} never closes`)),
      );
      old.close().then(() => late.cancel(), onBug);
      this.#beginAnewLater();
    });
  }
}
