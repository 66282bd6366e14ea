// The two ends of a process that runs seeds: it is sent one after the other, and answers with what
// came of each.

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { SeedOutcome } from './seed-outcome.ts';

/** In the process itself. */
export function answerSeeds(run: (seed: number) => Promise<SeedOutcome>): void {
  process.on('message', (seed: number) => {
    void run(seed).then((outcome) => process.send?.(outcome));
  });
  // Ctrl-C reaches the whole group; the parent decides when it is over.
  process.on('SIGINT', () => {});
  process.on('disconnect', () => process.exit());
}

/** In its parent. Of kind `died` when the process has ended: it can run no other. */
export async function runIn(worker: ChildProcess, seed: number): Promise<SeedOutcome> {
  worker.send(seed);
  const heard = await hear<SeedOutcome>(worker);
  return 'end' in heard ? deathOf(seed, heard.end) : heard.word;
}

/** What the process says next, or what it ended with. */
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
