// Runs one round of one target, with all inputs generated from one seed. A failing input is shrunk
// to the fewest mutations that still reproduce the failure.

import * as fc from 'fast-check';
import type { Target } from './target.ts';

export interface Finding {
  readonly target: string;
  readonly seed: number;
  readonly input: string;
  readonly error: unknown;
}

/** Far longer than a passing round. It stops the shrinking of an input that hangs. */
const ROUND_MS_MAX = 90_000;

/** Returns undefined if the target handled every input correctly. */
export async function runRound(target: Target, seed: number): Promise<Finding | undefined> {
  const trial = await target.open();
  try {
    const property = fc.property(target.input, async (input) => trial.take(input));
    let finding: Finding | undefined;
    const report = ({ failed, counterexample, errorInstance }: fc.RunDetails<[unknown]>): void => {
      if (!failed) return;
      const input = counterexample === null ? 'none' : target.show(counterexample[0]);
      finding = { target: target.name, seed, input, error: errorInstance };
    };
    await fc.assert(property, {
      seed,
      numRuns: target.runs,
      noDefaultPlugins: true,
      plugins: [fc.interruptAfterTimeLimit(ROUND_MS_MAX), () => ({ onAllRunsComplete: report })],
    });
    return finding;
  } finally {
    await trial.close?.();
  }
}

/** Formats a finding with the command that reproduces it. */
export function describeFinding({ target, seed, input, error }: Finding): string {
  const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
  const again = commandOf(target, seed);
  return `${target} failed\n\n${reason}\n\nInput:  ${input}\nRepeat: ${again}\n`;
}

export function commandOf(target: string, seed: number): string {
  return `npm run fuzz -- --only ${target} --seed ${seed} --rounds 1`;
}
