// Shows the progress of a live move, and reads the user's confirmation that the writers stopped.

import { createInterface, type Interface } from 'node:readline';
import { formatDuration } from '../../../../lib/kernel/quantity.ts';
import type { Terminal } from '../../../output/terminal.ts';
import type { MoveOptions, Writers } from './run-move.ts';
import { StageProgress } from './stage-progress.ts';

export interface DialogOptions {
  /** Set if the source is known to be a whole keyspace, which can be made read-only. */
  readonly keyspace: string | undefined;
  readonly quietFor: number | undefined;
}

const CONFIRMATION = 'stopped';

export class MoveDialog implements MoveOptions, Disposable {
  readonly writers: Writers;
  readonly #terminal: Terminal;
  readonly #instruction: string;
  readonly #keyspace: string | undefined;
  readonly #lines: Interface | undefined;
  readonly #progress: StageProgress;

  constructor(terminal: Terminal, { keyspace, quietFor }: DialogOptions) {
    this.#terminal = terminal;
    this.#progress = new StageProgress(terminal);
    this.#keyspace = keyspace;
    process.once('SIGINT', this.#onInterrupt);
    this.writers = { areStopped: false, quietMs: quietFor ?? Number.POSITIVE_INFINITY };
    if (quietFor !== undefined)
      this.#instruction = `Stop the writers: the move ends after ${formatDuration(quietFor)} without a write`;
    else if (keyspace !== undefined)
      this.#instruction = `To end the move, run \`mkv keyspace set ${keyspace} --read-only\` in the source's cluster`;
    else {
      this.#instruction = `To end the move, stop the writers, and then type "${CONFIRMATION}" and Enter`;
      // Only this case reads stdin, because a shell suspends a background job that does so.
      this.#lines = this.#listen();
    }
  }

  // These are properties, so that they can be spread into the options of a move.
  readonly onStage: MoveOptions['onStage'] = (stage, state) => this.#progress.onStage(stage, state);

  readonly onReady = (): void => this.note(`Ready: both sides are equal. ${this.#instruction}`);

  readonly note = (text: string): void => this.#progress.note(text);

  stop(): void {
    process.off('SIGINT', this.#onInterrupt);
    this.#progress.stop();
    this.#lines?.removeAllListeners('close').close();
  }

  [Symbol.dispose](): void {
    this.stop();
  }

  /** The process ends at once, because a move that went on could still open its target. */
  readonly #onInterrupt = (): void => {
    this.stop();
    const undo = this.#keyspace
      ? ` (if it is read-only, after \`mkv keyspace set ${this.#keyspace} --no-read-only\`)`
      : '';
    this.#terminal.note(
      `Interrupted. The source is unchanged, and its writers can go on${undo}. The target may be incomplete: keep clients away from it, and run the command again`,
    );
    process.kill(process.pid, 'SIGINT');
  };

  #listen(): Interface {
    const lines = createInterface({ input: this.#terminal.input(), terminal: false });
    lines.on('line', (line) => {
      if (line.trim() === CONFIRMATION) this.writers.areStopped = true;
      else this.note(this.#instruction);
    });
    return lines.on('close', () => {
      if (this.writers.areStopped) return;
      this.note(
        'Warning: standard input has ended, so you cannot confirm that the writers have stopped. A script can pass --quiet-for',
      );
    });
  }
}
