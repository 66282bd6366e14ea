// Programs that the end-to-end tests start. Each has a process group of its own, so that Ctrl-C in
// a terminal ends the run and not what clears up behind it; whoever may stop a program hands in a
// signal.

import { spawn } from 'node:child_process';
import { must } from '../../src/kernel/assert.ts';

export interface CommandOptions {
  /** Written to its standard input. */
  readonly input?: string;
  /** Its working directory. */
  readonly directory?: string;
  /** Ends it, and what it has started. */
  readonly signal?: AbortSignal | undefined;
  /** Beside the environment of this process. */
  readonly environment?: Readonly<Record<string, string>>;
  /** What it says is shown while it works, and not handed back. */
  readonly isShown?: boolean;
}

export class CommandFailure extends Error {
  override readonly name = 'CommandFailure';
}

/** Its standard output. Throws with what it complained about when it does not end well. */
export async function run(command: readonly string[], options: CommandOptions = {}) {
  const { input = '', directory, signal, environment = {}, isShown = false } = options;
  signal?.throwIfAborted();
  const output = isShown ? 'inherit' : 'pipe';
  const child = spawn(must(command[0], 'A command has a program'), command.slice(1), {
    stdio: ['pipe', output, output],
    env: { ...process.env, ...environment },
    cwd: directory,
    detached: true,
  });
  const endGroup = (): void => {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGTERM');
  };
  signal?.addEventListener('abort', endGroup);
  const [result, complaints] = [keep(child.stdout), keep(child.stderr)];
  child.stdin?.on('error', () => {}); // It did not want to read; its code tells.
  child.stdin?.end(input);
  const code = await new Promise<number | null>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', resolve);
  }).finally(() => signal?.removeEventListener('abort', endGroup));
  signal?.throwIfAborted();
  if (code === 0) return result();
  const reason = complaints().trim() || result().trim();
  throw new CommandFailure(`${command.slice(0, 6).join(' ')} exited with ${code}: ${reason}`);
}

/** Whether it ends well; a program that is not there does not. */
export async function succeeds(command: readonly string[]): Promise<boolean> {
  return await run(command).then(
    () => true,
    () => false,
  );
}

function keep(stream: NodeJS.ReadableStream | null): () => string {
  const chunks: Buffer[] = [];
  stream?.on('data', (chunk: Buffer) => chunks.push(chunk));
  return () => Buffer.concat(chunks).toString('utf8');
}
