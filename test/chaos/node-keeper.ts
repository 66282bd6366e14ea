// Keeps the nodes of a run running, unless a fault keeps them down, and notices those that end
// without being told to. A node may end by itself only while it is excused: its disk is full.

import type { PlainNodes } from '../process/plain-nodes.ts';
import type { Ended } from '../process/started-processes.ts';
import { pause } from '../process/until.ts';

export interface NodeKeeperOptions {
  readonly nodes: PlainNodes;
  /** A node did what no node may do. */
  readonly onFinding: (sentence: string) => void;
}

/** Ends what was begun. */
export type Lift = () => Promise<void>;

interface Kept {
  /** How many faults want it to be down. */
  downs: number;
  /** How many faults are reason enough to end. */
  excuses: number;
}

/** One that ended by itself is started again after a moment, as Kubernetes would. */
const RESTART_MS = 500;
/** An end may be noticed a little later than its reason is gone. */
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

  /** Down until lifted. `whileDown` is done when its process is gone. */
  async takeDown(
    node: number,
    how: { readonly politely: boolean },
    whileDown = async (): Promise<void> => {},
  ): Promise<Lift> {
    const kept = this.#of(node);
    kept.downs += 1;
    const gone = this.#end(node, how.politely).then(whileDown);
    gone.catch(() => {}); // Whoever lifts it hears of it.
    return async () => {
      await gone;
      kept.downs -= 1;
      await this.#start(node);
    };
  }

  /** Stands still until lifted. */
  async freeze(node: number): Promise<Lift> {
    this.#nodes.signal(node, 'SIGSTOP');
    return async () => this.#nodes.signal(node, 'SIGCONT');
  }

  /** Whatever it does, it may end by itself. */
  excuse(node: number): Lift {
    const kept = this.#of(node);
    kept.excuses += 1;
    return async () => {
      await pause(EXCUSE_AFTER_MS);
      kept.excuses -= 1;
    };
  }

  /** Nothing is started any more; what ends now was told to. */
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
