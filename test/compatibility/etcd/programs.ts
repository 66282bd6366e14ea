// Runs the programs of other languages that a suite needs, and installs their packages.

import { join } from 'node:path';
import { startCommand } from '../../harness/started-processes.ts';

/** Returns its output, or throws with it. */
export async function run(
  command: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): Promise<string> {
  const program = startCommand(command, { environment });
  const { code } = await program.ended;
  if (code !== 0) throw new Error(`${command.join(' ')} failed:\n${program.output()}`);
  return program.output().trim();
}

/** Like `run`, for a command that succeeds if the prerequisite is installed. */
export async function need(prerequisite: string, command: readonly string[]): Promise<string> {
  try {
    return await run(command);
  } catch (cause) {
    throw new Error(`This test needs ${prerequisite}`, { cause });
  }
}

/** Returns the environment in which `python` finds the packages. pip caches the downloads. */
export async function pipInstall(options: {
  readonly python: string;
  readonly directory: string;
  /** A file that also pins the indirect dependencies. */
  readonly requirements: string;
}): Promise<NodeJS.ProcessEnv> {
  const { python, directory, requirements } = options;
  const pip = ['python3', '-m', 'pip', '--python', python];
  await need('pip 22.3 or newer', [...pip, '--version']);
  const flags = ['--no-deps', '--no-compile', `--target=${directory}`];
  await run([...pip, 'install', ...flags, `--requirement=${requirements}`]);
  return { PYTHONPATH: directory };
}

/** Installs a release from conda-forge, and returns its program. micromamba caches the download. */
export async function condaInstall(options: {
  readonly name: string;
  readonly version: string;
  readonly directory: string;
}): Promise<string> {
  const { name, version, directory } = options;
  await need('micromamba', ['micromamba', '--version']);
  const flags = ['--yes', '--quiet', '--channel=conda-forge', `--prefix=${directory}`];
  await run(['micromamba', 'create', ...flags, `${name}=${version}`]);
  return join(directory, 'bin', name);
}
