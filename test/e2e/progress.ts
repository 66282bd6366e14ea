// Prints the set-up steps and their durations.

import { performance } from 'node:perf_hooks';

export type Step = <Result>(what: string, work: () => Promise<Result>) => Promise<Result>;

/** The time since the start of the run. */
function now(): string {
  return `${Math.round(performance.now() / 1_000)} s`.padStart(7);
}

export function say(text: string): void {
  console.log(`${now()}  ${text}`);
}

export const step: Step = async (what, work) => {
  say(`${what} ...`);
  const start = performance.now();
  const result = await work();
  say(`  ${what}: done in ${((performance.now() - start) / 1_000).toFixed(1)} s`);
  return result;
};
