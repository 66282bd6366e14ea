// Runs the system tools that a chaos run uses if they are installed.

import { spawn } from 'node:child_process';

export interface Done {
  /** Undefined if the program is missing or was killed by a signal. */
  readonly code: number | undefined;
  /** Both stdout and stderr. */
  readonly output: string;
}

export interface ToolOptions {
  /** Written to its standard input. */
  readonly input?: string;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Runs a tool to completion. Never rejects, because callers use it to probe for features. */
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
    child.stdin.on('error', () => {}); // It did not read its input; check the exit code.
    child.stdin.end(options.input ?? '');
    child.once('error', (error) => resolve({ code: undefined, output: error.message }));
    child.once('close', (code) => resolve({ code: code ?? undefined, output }));
  });
}

/** Runs a tool, and throws unless it succeeds. */
export async function mustRun(
  command: readonly string[],
  options: ToolOptions = {},
): Promise<string> {
  const { code, output } = await runTool(command, options);
  if (code === 0) return output;
  throw new Error(`${command.join(' ')} exited with ${code}: ${output.trim()}`);
}
