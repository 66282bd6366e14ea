// Runs the steps of a test plan in order, and reports their results.

import { formatTable } from '../../src/cli/output/table.ts';
import { runStep, type Step, type StepContext, type StepResult } from './step.ts';

export interface PlanContext extends StepContext {
  /** The results of an earlier run, by name. A step that has passed does not run again. */
  readonly earlier: ReadonlyMap<string, StepResult>;
  readonly onResult: (result: StepResult) => void;
}

/** A failure does not stop the later steps, so that one run shows all problems. */
export async function runPlan(
  steps: readonly Step[],
  context: PlanContext,
): Promise<readonly StepResult[]> {
  const results: Promise<StepResult>[] = [];
  for (const step of steps) {
    const result = runOrResume(step, context);
    results.push(result);
    if (step.isBackground !== true) await result;
  }
  return await Promise.all(results);
}

async function runOrResume(step: Step, context: PlanContext): Promise<StepResult> {
  const { name } = step;
  const earlier = context.earlier.get(name);
  if (earlier?.outcome === 'passed') return { ...earlier, outcome: 'passed earlier' };
  if (context.signal.aborted) return { name, outcome: 'not run' };
  const result = await runStep(step, context);
  context.onResult(result);
  return result;
}

export function describeResults(results: readonly StepResult[], totalSeconds: number): string {
  const rows = results.map(({ name, outcome, seconds }) => [name, outcome, clockOf(seconds)]);
  const total = ['all', ' ', clockOf(totalSeconds)];
  const table = formatTable(['STEP', 'RESULT', 'TIME'], [...rows, total]);
  const skips = results.flatMap(({ name, outcome, skips = [] }) =>
    [...Map.groupBy(skips, (reason) => reason)].map(([reason, { length }]) => {
      const part = length === 1 ? 'a test' : `${length} tests`;
      return `  ${outcome === 'skipped' ? name : `${part} of ${name}`}: ${reason}\n`;
    }),
  );
  const tails = results.map(({ name, tail }) => (tail ? `=== ${name} failed\n${tail}\n` : ''));
  return tails.join('') + table + (skips.length === 0 ? '' : `\nSkipped:\n${skips.join('')}`);
}

function clockOf(seconds: number | undefined): string {
  if (seconds === undefined) return '-';
  const whole = Math.round(seconds);
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`;
}
