// Shows the progress of a live move, with one line for each stage.

import { Progress, type ProgressState } from '../../../output/progress.ts';
import type { Terminal } from '../../../output/terminal.ts';
import type { Stage } from './run-move.ts';

export class StageProgress implements Disposable {
  readonly #terminal: Terminal;
  #shown: { readonly stage: Stage; readonly progress: Progress } | undefined;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  // These are properties, so that they can be passed as the options of a move.
  readonly onStage = (stage: Stage, state: ProgressState): void => {
    if (this.#shown?.stage !== stage) {
      this.stop();
      const progress = new Progress(this.#terminal, { label: stage, unit: 'keys' });
      this.#shown = { stage, progress };
    }
    this.#shown.progress.update(state);
  };

  readonly note = (text: string): void => (this.#shown?.progress ?? this.#terminal).note(text);

  stop(): void {
    this.#shown?.progress.stop();
  }

  [Symbol.dispose](): void {
    this.stop();
  }
}
