// Runs one step of a test plan, and collects the tests that it skipped.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { setPriority } from 'node:os';
import { stripVTControlCharacters } from 'node:util';
import { must } from '../../src/lib/kernel/assert.ts';

export interface Step {
  readonly name: string;
  /** A Bash script that runs in the repository's root. */
  readonly command: string;
  /** Each returns what this machine lacks for the step, if anything. */
  readonly needs?: readonly (() => string | undefined)[];
  /** Runs beside the later steps, on the CPU time that they leave. It must have no timeouts. */
  readonly isBackground?: boolean;
}

export interface StepResult {
  readonly name: string;
  readonly outcome: 'passed' | 'passed earlier' | 'failed' | 'skipped' | 'interrupted' | 'not run';
  readonly seconds?: number;
  /** The reason for each test that did not run, or for the whole step. */
  readonly skips?: readonly string[];
  /** The end of a failed step's output, which later steps push out of view. */
  readonly tail?: string;
}

export interface StepContext {
  readonly write: (text: string) => void;
  readonly signal: AbortSignal;
}

/** A line of the `spec` reporter of node:test. */
const SKIPPED_TEST = /^ *﹣ (?<name>.*?) \([\d.]+ms\) # (?<reason>.*)$/gm;
const LOWEST_PRIORITY = 19;
const TAIL_LINES = 60;

export async function runStep(step: Step, { write, signal }: StepContext): Promise<StepResult> {
  const { name, command, needs = [], isBackground = false } = step;
  const missing = needs.flatMap((need) => need() ?? []);
  if (missing.length > 0) return { name, outcome: 'skipped', skips: missing };

  const begun = performance.now();
  const heading = `\n=== ${name}\n`;
  if (!isBackground) write(heading);
  // The step waits for its input to end, so that its children inherit the lowered priority.
  const child = spawn('bash', ['--norc', '-euo', 'pipefail', '-c', `cat; ${command}`], {
    detached: true,
  });
  const pid = must(child.pid, 'Bash has started');
  if (isBackground) await lowerPriority(pid);
  child.stdin.end();
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      if (!isBackground) write(text);
    });
  }
  const interrupt = (): void => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-pid, 'SIGINT');
  };
  signal.addEventListener('abort', interrupt);
  const [code] = await once(child, 'close');
  signal.removeEventListener('abort', interrupt);
  if (isBackground) write(heading + output);

  // Some commands exit with 0 after Ctrl-C, although they have done only a part of their work.
  const outcome = signal.aborted ? 'interrupted' : code === 0 ? 'passed' : 'failed';
  const seconds = (performance.now() - begun) / 1000;
  const tail = output.split('\n').slice(-TAIL_LINES).join('\n');
  return { name, outcome, seconds, skips: skipsIn(output), ...(outcome === 'failed' && { tail }) };
}

async function lowerPriority(pid: number): Promise<void> {
  setPriority(pid, LOWEST_PRIORITY);
  // Where Linux schedules sessions as groups (sched(7)), only the group's priority counts.
  await writeFile(`/proc/${pid}/autogroup`, `${LOWEST_PRIORITY}`).catch(() => {});
}

function skipsIn(output: string): readonly string[] {
  return [...stripVTControlCharacters(output).matchAll(SKIPPED_TEST)].map(({ groups }) => {
    const { name = '', reason = '' } = groups ?? {};
    return reason === 'SKIP' ? name : reason;
  });
}
