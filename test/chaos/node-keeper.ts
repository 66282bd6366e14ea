// Keeps the nodes of a run running unless a fault holds them down, and detects unexpected exits. A
// node may exit on its own only while it is excused because its disk is full.

import type { PlainNodes } from '../harness/plain-nodes.ts';
import type { Ended } from '../harness/started-processes.ts';
import { pause } from '../harness/until.ts';

export interface NodeKeeperOptions {
  readonly nodes: PlainNodes;
  /** Called when a node misbehaves. */
  readonly onFinding: (sentence: string) => void;
}

/** Ends a fault. */
export type Lift = () => Promise<void>;

interface Kept {
  /** The number of active faults that hold the node down. */
  downs: number;
  /** The number of active faults that allow the node to exit. */
  excuses: number;
}

/** A node that exits on its own is restarted after this delay, as on Kubernetes. */
const RESTART_MS = 500;
/** An exit may be detected shortly after its cause was lifted. */
const EXCUSE_AFTER_MS = 3_000;

export class NodeKeeper {
  readonly #nodes: PlainNodes;
  readonly #onFinding: (sentence: string) => void;
  readonly #kept: readonly Kept[];
  #isClosing = false;

  constructor({ nodes, onFinding }: NodeKeeperOptions) {
    this.#nodes = nodes;
    this.#onFinding = onFinding;
    this.#kept = nodes.urls().map(() => ({ downs: 0, excuses: 0 }));
  }

  async startAll(): Promise<void> {
    await Promise.all(this.#kept.map((_, node) => this.#start(node)));
  }

  /** Keeps the node down until the fault is lifted. Runs `whileDown` after the process exits. */
  async takeDown(
    node: number,
    how: { readonly politely: boolean },
    whileDown = async (): Promise<void> => {},
  ): Promise<Lift> {
    const kept = this.#of(node);
    kept.downs += 1;
    const gone = this.#end(node, how.politely).then(whileDown);
    gone.catch(() => {}); // The returned function rethrows it.
    return async () => {
      await gone;
      kept.downs -= 1;
      await this.#start(node);
    };
  }

  /** Pauses the node until the fault is lifted. */
  async freeze(node: number): Promise<Lift> {
    this.#nodes.signal(node, 'SIGSTOP');
    return async () => this.#nodes.signal(node, 'SIGCONT');
  }

  /** Allows the node to exit on its own until the fault is lifted. */
  excuse(node: number): Lift {
    const kept = this.#of(node);
    kept.excuses += 1;
    return async () => {
      await pause(EXCUSE_AFTER_MS);
      kept.excuses -= 1;
    };
  }

  /** Stops restarting nodes. All later exits are expected. */
  close(): void {
    this.#isClosing = true;
  }

  async #end(node: number, isPolite: boolean): Promise<void> {
    if (!this.#nodes.isRunning(node)) return;
    const { code } = await (isPolite ? this.#nodes.stop(node) : this.#nodes.kill(node));
    const isGood = code === 0 || code === undefined || this.#of(node).excuses > 0;
    if (isPolite && !isGood) this.#find(node, `exited from a graceful shutdown with code ${code}`);
  }

  async #start(node: number): Promise<void> {
    if (this.#isClosing || this.#of(node).downs > 0 || this.#nodes.isRunning(node)) return;
    const started = await this.#nodes.start(node);
    started.ended.then(
      (ended) => this.#ended(node, ended),
      (error: unknown) => this.#onFinding(`node${node} did not start: ${String(error)}`),
    );
  }

  #ended(node: number, { code, signal }: Ended): void {
    const { downs, excuses } = this.#of(node);
    if (this.#isClosing || downs > 0) return;
    if (excuses === 0) this.#find(node, `exited unexpectedly with ${signal ?? `code ${code}`}`);
    pause(RESTART_MS)
      .then(() => this.#start(node))
      .catch((error: unknown) => this.#onFinding(`node${node} did not start: ${String(error)}`));
  }

  #find(node: number, what: string): void {
    const lastWords = this.#nodes.output(node).trim().split('\n').slice(-3).join('\n    ');
    this.#onFinding(`node${node} ${what}. Its last output:\n    ${lastWords}`);
  }

  #of(node: number): Kept {
    const kept = this.#kept[node];
    if (kept === undefined) throw new Error(`There is no node${node}`);
    return kept;
  }
}
