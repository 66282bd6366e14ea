// `mkv recover` opens databases, and the CLI does not load the storage code. It therefore starts a
// separate program, passes it all arguments after `recover`, and exits with its exit code.

import { spawn } from 'node:child_process';
import type { Command } from 'commander';
import { FORWARDED_SIGNALS } from '../../lib/telemetry/signals.ts';
import { EXIT_CODES, ProgramEnded } from '../exit-codes.ts';
import { RECOVER_PROGRAM } from '../programs.ts';

export function addRecoverCommand(program: Command): void {
  program
    .command('recover')
    .description('recover a cluster that has lost quorum from the remaining disks')
    .argument('[arguments...]')
    // The program prints its own help.
    .helpOption(false)
    .allowUnknownOption()
    .action((_arguments: unknown, _options: unknown, command: Command) => run(command.args));
}

function run(args: readonly string[]): Promise<never> {
  const child = spawn(process.execPath, [RECOVER_PROGRAM, ...args], { stdio: 'inherit' });
  // The program must not go on changing a disk after `mkv` has exited.
  for (const signal of FORWARDED_SIGNALS) process.on(signal, () => child.kill(signal));
  return new Promise((_resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => {
      const known = Object.values(EXIT_CODES).find((one) => one === code);
      reject(new ProgramEnded(known ?? EXIT_CODES.failed));
    });
  });
}
