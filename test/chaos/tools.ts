// Small programs of the system that a run makes use of, where they are there.

import { spawn } from 'node:child_process';

export interface Done {
  /** Undefined when the program is not there or was ended by a signal. */
  readonly code: number | undefined;
  /** Both streams. */
  readonly output: string;
}

export interface ToolOptions {
  /** Written to its standard input. */
  readonly input?: string;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Runs one to its end. Never rejects: whoever probes wants to know, and not to catch. */
export function runTool(command: readonly string[], options: ToolOptions = {}): Promise<Done> {
  const [file = '', ...args] = command;
  return new Promise((resolve) => {
    const child = spawn(file, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...process.env, ...options.environment },
    });
    let output = '';
    const keep = (chunk: Buffer): void => {
      output += chunk.toString('utf8');
    };
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    child.stdin.on('error', () => {}); // It did not want to read; its code tells.
    child.stdin.end(options.input ?? '');
    child.once('error', (error) => resolve({ code: undefined, output: error.message }));
    child.once('close', (code) => resolve({ code: code ?? undefined, output }));
  });
}

/** Runs one that must succeed. */
export async function mustRun(
  command: readonly string[],
  options: ToolOptions = {},
): Promise<string> {
  const { code, output } = await runTool(command, options);
  if (code === 0) return output;
  throw new Error(`${command.join(' ')} exited with ${code}: ${output.trim()}`);
}
