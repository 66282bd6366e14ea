// Outputs that accept no data, built from real pipes, devices and terminals. Linux only.

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory, removeDirectory } from './temporary-directory.ts';
import { until } from './until.ts';

export const LINUX_ONLY = { skip: process.platform !== 'linux' };
export const NEEDS_TERMINAL = {
  skip: LINUX_ONLY.skip || spawnSync('script', ['--version']).status !== 0,
};

export interface BrokenOutput extends AsyncDisposable {
  /** Shell redirections that connect standard output to it. */
  readonly redirection: string;
}

export interface BlockedOutput extends BrokenOutput {
  /** Unblocks the output, and returns all that it has received so far. */
  read(): string;
}

/** Returns a launcher that execs its arguments with these shell redirections. */
export function redirecting(redirections: string): readonly string[] {
  return ['sh', '-c', `exec "$@" ${redirections}`, 'sh'];
}

export async function fullDevice(): Promise<BrokenOutput> {
  return { redirection: '>/dev/full', [Symbol.asyncDispose]: async () => {} };
}

export async function closedPipe(): Promise<BrokenOutput> {
  const { path, remove } = await makeFifo();
  return { redirection: `3<>'${path}' >'${path}' 3<&-`, [Symbol.asyncDispose]: remove };
}

export async function fullPipe(): Promise<BlockedOutput & { readonly descriptor: number }> {
  const { path, remove } = await makeFifo();
  const descriptor = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const buffer = Buffer.alloc(4_096);
  while (unlessBusy(() => writeSync(descriptor, buffer)) > 0);
  let text = '';
  return {
    descriptor,
    redirection: `>'${path}'`,
    read: () => {
      for (;;) {
        const length = unlessBusy(() => readSync(descriptor, buffer));
        if (length === 0) return text;
        text += buffer.toString('latin1', 0, length).replaceAll('\0', '');
      }
    },
    [Symbol.asyncDispose]: async () => {
      closeSync(descriptor);
      await remove();
    },
  };
}

/** A pseudo-terminal on which Ctrl-S was pressed. */
export async function stoppedTerminal(): Promise<BlockedOutput> {
  const script = spawn('script', ['-qc', 'tty; exec cat', '/dev/null']);
  let text = '';
  script.stdout.on('data', (chunk: Buffer) => {
    text += chunk.toString();
  });
  await until({ what: 'a terminal', withinMs: 30_000 }, () => (text.includes('\n') ? '' : 'none'));
  const path = text.trim();
  script.stdin.write('\x13');
  const descriptor = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY);
  await until({ what: 'the terminal stops', withinMs: 30_000 }, () =>
    unlessBusy(() => writeSync(descriptor, '\n')) === 0 ? '' : 'it accepts output',
  );
  closeSync(descriptor);
  return {
    redirection: `>'${path}'`,
    read: () => {
      script.stdin.write('\x11');
      return text;
    },
    [Symbol.asyncDispose]: async () => {
      script.kill('SIGKILL');
      await once(script, 'close');
    },
  };
}

async function makeFifo(): Promise<{ path: string; remove: () => Promise<void> }> {
  const directory = await makeDirectory();
  const path = join(directory, 'pipe');
  execFileSync('mkfifo', [path]);
  return { path, remove: () => removeDirectory(directory) };
}

function unlessBusy(transfer: () => number): number {
  try {
    return transfer();
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EAGAIN') return 0;
    throw error;
  }
}
