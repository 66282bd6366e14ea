// Finds the programs that these tests need and npm does not install, such as helm, h2spec, nginx
// and `kube`, a single binary with all Kubernetes components. If one is missing, its tests are
// skipped with a message.

import { execFile } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { must } from '../../src/lib/kernel/assert.ts';

/** Where the end-to-end tests keep the programs that they build. */
const { MATRIXKV_KIND_WORK: work = '/var/tmp/kind-node', PATH: path = '' } = process.env;
/** After the PATH, the folders into which `.ci/install` installs. */
const FOLDERS = [
  ...path.split(delimiter),
  join(work, 'bin'),
  '/var/tmp/matrixkv-seaweedfs/bin',
  '/var/tmp/matrixkv-release-tools/bin',
  '/var/tmp/matrixkv-grpc/bin',
  '/usr/sbin',
];
/** `--strict` sets this, so that a test without its program fails instead of being skipped. */
export const ARE_PROGRAMS_REQUIRED = process.env['MATRIXKV_REQUIRE_PROGRAMS'] === '1';

export interface Program {
  readonly path: string | undefined;
  /** The `skip` option of a test: false, or why the test cannot run. */
  readonly skip: string | false;
}

export function findProgram(name: string): Program {
  const found = FOLDERS.map((folder) => join(folder, name)).find(isProgram);
  if (found !== undefined) return { path: found, skip: false };
  const skip = `The program ${name} is missing: put it on the PATH, or run .ci/install`;
  if (ARE_PROGRAMS_REQUIRED) throw new Error(skip);
  return { path: undefined, skip };
}

function isProgram(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

const execute = promisify(execFile);
const OUTPUT_BYTES_MAX = 16 * 2 ** 20;

/** Returns the program's standard output. If it fails, the error contains all its output. */
export async function runProgram(
  program: Program,
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<string> {
  const file = must(program.path, 'The program was found');
  const options = { maxBuffer: OUTPUT_BYTES_MAX, env: { ...process.env, ...environment } };
  return (await execute(file, args, options)).stdout;
}
