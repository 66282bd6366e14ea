// Starts and tracks the child processes of tests, so that none outlives its test. They are killed
// when the test process exits, and nodes exit when their supervisor does.

import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { must } from '../../src/lib/kernel/assert.ts';

const started = new Set<ChildProcess>();

function endAll(): void {
  for (const child of started) child.kill('SIGKILL');
}

process.on('exit', endAll);

const STOP_SIGNALS = ['SIGTERM', 'SIGINT'] as const;

function exitNow(): void {
  process.exit(1);
}

// The test runner sends SIGTERM to a file that times out, and Ctrl-C sends SIGINT.
for (const signal of STOP_SIGNALS) process.once(signal, exitNow);

/** For a program that handles these signals itself because it has more to clean up. */
export function leaveSignalsToOthers(): void {
  for (const signal of STOP_SIGNALS) process.off(signal, exitNow);
}

export interface Ended {
  readonly code: number | undefined;
  readonly signal: string | undefined;
}

export interface Started {
  readonly pid: number;
  /** Returns stdout and stderr so far, combined. With `outputFile`, it returns only the tail. */
  output(): string;
  readonly ended: Promise<Ended>;
  isRunning(): boolean;
  signal(signal: NodeJS.Signals): void;
  /** Writes to its standard input. */
  type(text: string): void;
}

export interface StartOptions {
  /** Added to the environment of this process. */
  readonly environment?: NodeJS.ProcessEnv;
  /** A command prefix that execs Node.js. */
  readonly launcher?: readonly string[];
  /** The JavaScript heap limit. A process that exceeds it crashes. */
  readonly heapMegabytes?: number;
  /** A file to which all output is appended. */
  readonly outputFile?: string;
  /** If true, Ctrl-C in a terminal does not reach the process. */
  readonly isDetached?: boolean;
}

/** How much output stays in memory when it is also written to a file. */
const TAIL_LENGTH = 16_384;

/** Starts a script with the current Node.js binary. */
export function startProgram(args: readonly string[], options: StartOptions = {}): Started {
  const { launcher = [], heapMegabytes } = options;
  const limits = heapMegabytes === undefined ? [] : [`--max-old-space-size=${heapMegabytes}`];
  return startCommand([...launcher, process.execPath, ...limits, ...args], options);
}

/** Starts any program. Its standard input is a pipe that stays open. */
export function startCommand(
  command: readonly string[],
  options: Pick<StartOptions, 'environment' | 'outputFile' | 'isDetached'> = {},
): Started {
  const { environment = {}, isDetached = false } = options;
  const child = spawn(must(command[0], 'A command has a program'), command.slice(1), {
    stdio: ['pipe', 'pipe', 'pipe'],
    env: { ...withoutOwnVariables(process.env), ...environment },
    detached: isDetached,
  });
  started.add(child);
  const output = keepOutput(child, options.outputFile);
  child.stdin.on('error', () => {}); // It has exited; `ended` reports how.
  let isRunning = true;
  const ended = new Promise<Ended>((resolve, reject) => {
    child.once('error', reject);
    // `close` fires after `exit`, once all output has been read.
    child.once('close', (code, signal) => {
      started.delete(child);
      isRunning = false;
      resolve({ code: code ?? undefined, signal: signal ?? undefined });
    });
  });
  return {
    pid: child.pid ?? 0,
    output,
    ended,
    isRunning: () => isRunning,
    signal: (signal) => child.kill(signal),
    type: (text) => void child.stdin.write(text),
  };
}

function keepOutput(
  child: ChildProcessWithoutNullStreams,
  outputFile: string | undefined,
): () => string {
  const file = outputFile === undefined ? undefined : createWriteStream(outputFile, { flags: 'a' });
  let output = '';
  const keep = (chunk: Buffer): void => {
    output += chunk.toString('utf8');
    file?.write(chunk);
    if (file !== undefined) output = output.slice(-TAIL_LENGTH);
  };
  child.stdout.on('data', keep);
  child.stderr.on('data', keep);
  child.once('close', () => file?.end());
  return () => output;
}

export function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false; // No such process.
  }
}

/** The test runner and the shell must not configure the nodes. `_` may name `nohup`. */
function withoutOwnVariables(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(environment).filter(
      ([name]) => !name.startsWith('MATRIXKV_') && name !== 'NODE_TEST_CONTEXT' && name !== '_',
    ),
  );
}
