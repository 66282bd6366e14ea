// Runs Python programs with the modules that the examples in the docs need.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { ARE_PROGRAMS_REQUIRED } from '../../harness/programs.ts';

/** From `.ci/install`. */
const INSTALLED = '/var/tmp/matrixkv-python/bin/python';
const named = process.env['MATRIXKV_PYTHON'] || undefined;
export const PYTHON = named ?? (existsSync(INSTALLED) ? INSTALLED : 'python3');

/** The `skip` option of a test. An interpreter that MATRIXKV_PYTHON names must work. */
export async function skipWithout(modules: string): Promise<string | false> {
  if (named !== undefined || ARE_PROGRAMS_REQUIRED) return false;
  return await promisify(execFile)(PYTHON, ['-c', `import ${modules}`]).then(
    () => false,
    () => `${PYTHON} cannot import ${modules}: name another interpreter in MATRIXKV_PYTHON`,
  );
}

/** Runs the program, and then prints the value of each expression that the test sends. */
export function startPython(program: string, { cwd }: { readonly cwd: string }) {
  const loop = 'import sys\nfor line in sys.stdin: print(eval(line))';
  // Without the environment, no proxy setting applies.
  const env = { PATH: process.env['PATH'] };
  const child = spawn(PYTHON, ['-u', '-c', `${program}\n${loop}`], { cwd, env });
  const closed = once(child, 'close');
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += chunk;
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const { done, value } = await lines.next();
    if (done !== true) return value;
    await closed;
    throw new Error(`Python exited: ${errors}`);
  };
  return {
    nextLine,
    evaluate: (expression: string): Promise<string> => {
      child.stdin.write(`${expression}\n`);
      return nextLine();
    },
    [Symbol.asyncDispose]: async (): Promise<void> => {
      child.kill();
      await closed;
    },
  };
}
