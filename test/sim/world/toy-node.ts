// A single-node store that is small enough to be obviously correct, with optional built-in bugs.
// The simulator's own tests use it, because a checker that accepts everything would pass all other
// tests.

import type { GetResult, Precondition, WriteResult } from '../../../src/lib/api/kv/kv-types.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { chance } from '../../../src/lib/kernel/random.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import type { NodePorts, SimulatedNode } from './machine.ts';
import type { KeyService } from './targets.ts';

export type ToyFault =
  | 'none'
  | 'acknowledges-before-fsync'
  | 'stale-reads'
  | 'reports-applied-write-failed'
  | 'ignores-conditions'
  | 'unresponsive-after-restart'
  | 'breaks';

interface Stored {
  /** Undefined after a delete, which keeps the version. */
  readonly value?: string;
  readonly version: number;
}

interface Step<T> {
  readonly answer: T;
  readonly written: Promise<void>;
}

interface Write {
  readonly key: Uint8Array;
  readonly value: string | undefined;
  readonly condition: Precondition | undefined;
}

const THINK_MS = 3;
const STARTED_KEY = utf8('started');

export function toyNode(ports: NodePorts, fault: ToyFault): SimulatedNode {
  const toy = new Toy(ports, fault);
  return { kv: toy.service(), start: () => toy.start() };
}

class Toy {
  readonly #ports: NodePorts;
  readonly #fault: ToyFault;
  readonly #past = new Map<string, GetResult>();
  #isSilent = false;
  #engine: Engine | undefined;
  /** The tail of the write queue. The engine requires one write at a time. */
  #line: Promise<void> = Promise.resolve();

  constructor(ports: NodePorts, fault: ToyFault) {
    this.#ports = ports;
    this.#fault = fault;
  }

  async start(): Promise<void> {
    const engine = await this.#ports.openEngine(this.#ports.ended);
    this.#engine = engine;
    const isRestart = engine.get(STARTED_KEY) !== undefined;
    this.#isSilent = isRestart && this.#fault === 'unresponsive-after-restart';
    await this.#inLine(async () => {
      const written = engine.write([{ type: 'put', key: STARTED_KEY, value: utf8('1') }]);
      return { answer: undefined, written };
    });
  }

  service(): KeyService {
    return {
      get: (key) => this.#get(key),
      put: ({ key, value, precondition }) =>
        this.#write({ key, value: view(value).toString(), condition: precondition }),
      delete: ({ key, precondition }) =>
        this.#write({ key, value: undefined, condition: precondition }),
      batch: () => Promise.reject(new MatrixError('UNSUPPORTED', 'The toy has no batch')),
      count: () => Promise.reject(new MatrixError('UNSUPPORTED', 'The toy has no count')),
      scan: () => Promise.reject(new MatrixError('UNSUPPORTED', 'The toy has no scan')),
    };
  }

  async #get(key: Uint8Array): Promise<GetResult> {
    await this.#think();
    // Queueing the read makes it observe every write that was acknowledged earlier.
    const newest = await this.#inLine(async () => ({
      answer: this.#read(key),
      written: Promise.resolve(),
    }));
    const name = view(key).toString();
    const past = this.#past.get(name) ?? newest;
    this.#past.set(name, newest);
    const isPast = this.#fault === 'stale-reads' && chance(this.#ports.random, 1, 10);
    return isPast ? past : newest;
  }

  async #write(write: Write): Promise<WriteResult> {
    await this.#think();
    const { random } = this.#ports;
    if (this.#fault === 'breaks' && chance(random, 1, 50)) throw new TypeError('The toy broke');
    const result = await this.#inLine(() => this.#execute(write));
    await this.#think();
    if (this.#fault === 'reports-applied-write-failed' && chance(random, 1, 20)) {
      throw new MatrixError('UNAVAILABLE', 'Not applied, says the toy');
    }
    return result;
  }

  /** Resolves with the response. The queue may continue once `written` resolves. */
  async #execute({ key, value, condition }: Write): Promise<Step<WriteResult>> {
    const current = this.#load(key);
    const existed = current?.value !== undefined;
    if (!holds(condition, current) && this.#fault !== 'ignores-conditions') {
      const version = existed ? current.version : 0;
      return { answer: { applied: false, existed, version }, written: Promise.resolve() };
    }
    const version = (current?.version ?? 0) + 1;
    const stored: Stored = value === undefined ? { version } : { value, version };
    const bytes = utf8(JSON.stringify(stored));
    const written = this.#disk.write([{ type: 'put', key, value: bytes }]);
    if (this.#fault !== 'acknowledges-before-fsync') await written;
    return { answer: { applied: true, existed, version }, written };
  }

  #read(key: Uint8Array): GetResult {
    const stored = this.#load(key);
    if (stored?.value === undefined) return { found: false };
    return { found: true, value: utf8(stored.value), version: stored.version };
  }

  #load(key: Uint8Array): Stored | undefined {
    const bytes = this.#disk.get(key);
    // The toy itself wrote these bytes.
    return bytes === undefined ? undefined : (JSON.parse(view(bytes).toString()) as Stored);
  }

  get #disk(): Engine {
    return must(this.#engine, 'The toy has started');
  }

  #think(): Promise<void> {
    return this.#isSilent ? new Promise(() => {}) : sleep(this.#ports.clock, THINK_MS);
  }

  async #inLine<T>(work: () => Promise<Step<T>>): Promise<T> {
    const step = this.#line.then(work);
    this.#line = step.then(({ written }) => written);
    // A failed write leaves the disk in an unknown state.
    this.#line.catch((error: unknown) => this.#ports.ended(error));
    return (await step).answer;
  }
}

function holds(condition: Precondition | undefined, current: Stored | undefined): boolean {
  const isPresent = current?.value !== undefined;
  if (condition === undefined) return true;
  if (condition.type === 'absent') return !isPresent;
  if (condition.type === 'present') return isPresent;
  return isPresent && current.version === condition.version;
}
