// Both sides of the protocol with a worker process. The parent sends one seed at a time, and the
// worker responds with its outcome.

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { SeedOutcome } from './seed-outcome.ts';

/** The worker's side. */
export function answerSeeds(run: (seed: number) => Promise<SeedOutcome>): void {
  process.on('message', (seed: number) => {
    void run(seed).then((outcome) => process.send?.(outcome));
  });
  // Ctrl-C reaches the whole process group, but the parent decides when to stop.
  process.on('SIGINT', () => {});
  process.on('disconnect', () => process.exit());
}

/**
 * The parent's side. A failure of kind `died` means that the worker exited and cannot be reused.
 */
export async function runIn(worker: ChildProcess, seed: number): Promise<SeedOutcome> {
  worker.send(seed);
  const heard = await hear<SeedOutcome>(worker);
  return 'end' in heard ? deathOf(seed, heard.end) : heard.word;
}

/** Waits for the worker's next message, or for its exit code or signal. */
export async function hear<Word>(
  worker: ChildProcess,
): Promise<{ readonly word: Word } | { readonly end: string }> {
  const heard = new AbortController();
  const { signal } = heard;
  const said = once(worker, 'message', { signal }).then(([word]) => ({ word: word as Word }));
  const died = once(worker, 'exit', { signal }).then(([code, by]) => ({ end: `${code ?? by}` }));
  try {
    return await Promise.race([said, died]);
  } finally {
    heard.abort();
    await Promise.allSettled([said, died]);
  }
}

function deathOf(seed: number, end: string): SeedOutcome {
  const reason = `The process of the run exited with ${end}`;
  const failure = { kind: 'died', reason, story: reason };
  return { seed, processorMs: 0, figures: undefined, report: undefined, failure };
}
