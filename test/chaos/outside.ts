// The outer process of a run. It creates a directory and namespaces, starts the inner process in
// them, and cleans up however that process exits.

import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';
import { ROOM_VARIABLE, type Room } from './inside.ts';
import type { ChaosOptions } from './options.ts';
import { findWorld } from './own-world.ts';
import { EXIT } from './report.ts';
import {
  keepRunDirectory,
  makeRunDirectory,
  removeLeftovers,
  removeRunDirectory,
} from './run-directory.ts';

const PROGRAM = fileURLToPath(new URL('main.ts', import.meta.url));

export async function runOutside(options: ChaosOptions): Promise<number> {
  for (const leftover of await removeLeftovers())
    console.log(`Removed the leftovers of an earlier run: ${leftover}`);
  const world = await findWorld({ wantsNetwork: options.network === 'auto' });
  const directory = await makeRunDirectory();
  const room: Room = {
    directory,
    ownsNetwork: world.hasNetwork,
    ownsMounts: world.launcher.length > 0,
    missing: world.missing,
  };
  const code = await runInner(world.launcher, room);
  // The data and logs are needed to investigate a failure.
  if (options.isKept || code === EXIT.bad) {
    await keepRunDirectory(directory);
    console.log(`Kept: ${directory}`);
  } else {
    await removeRunDirectory(directory);
  }
  return code;
}

async function runInner(launcher: readonly string[], room: Room): Promise<number> {
  const command = [...launcher, process.execPath, PROGRAM, ...process.argv.slice(2)];
  const [file = '', ...args] = command;
  const inner = spawn(file, args, {
    stdio: ['pipe', 'inherit', 'inherit'],
    env: { ...process.env, [ROOM_VARIABLE]: JSON.stringify(room) },
  });
  inner.stdin.on('error', () => {}); // It has exited; its exit code reports why.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    // Closing its standard input stops it. A terminal also signals it directly.
    process.on(signal, () => inner.stdin.end());
  }
  return await new Promise((resolve, reject) => {
    inner.once('error', reject);
    inner.once('exit', (code, signal) => {
      resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal]));
    });
  });
}
