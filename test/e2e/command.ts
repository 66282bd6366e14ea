// Runs external programs for the end-to-end tests. Each gets its own process group, so that Ctrl-C
// stops the run but not its clean-up commands. To make a program cancellable, pass a signal.

import { spawn } from 'node:child_process';
import { must } from '../../src/lib/kernel/assert.ts';

export interface CommandOptions {
  /** Written to its standard input. */
  readonly input?: string;
  /** Its working directory. */
  readonly directory?: string;
  /** Terminates the program and its children. */
  readonly signal?: AbortSignal | undefined;
  /** Added to the environment of this process. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Shows the output live instead of returning it. */
  readonly isShown?: boolean;
}

export class CommandFailure extends Error {
  override readonly name = 'CommandFailure';
}

/** Returns the program's standard output. If it fails, throws an error with its error output. */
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
  child.stdin?.on('error', () => {}); // It did not read its input; check the exit code.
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

/** Returns false if the program fails or is not installed. */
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
