// A temporary Go module with tests of another project, which are downloaded and then adapted.

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { GO_MODULE, go } from './go-tests.ts';

export const REPLACEMENTS = join(import.meta.dirname, 'replacements');

export interface CopiedModule {
  readonly directory: string;
  /** The read-only directory of the downloaded module. */
  readonly source: string;
  write(file: { path: string; text: string }): Promise<void>;
  copy(file: { from: string; to: string; edit?: (text: string) => string }): Promise<void>;
}

/** `module` has a version. The copy starts with only our package `keyspace`. */
export async function copyModule(t: TestContext, module: string): Promise<CopiedModule> {
  const directory = await makeDirectory();
  t.after(() => removeDirectory(directory));
  const { Dir: source } = JSON.parse(await go('mod', 'download', '-C', directory, '-json', module));
  const write: CopiedModule['write'] = async ({ path, text }) => {
    await mkdir(dirname(join(directory, path)), { recursive: true });
    await writeFile(join(directory, path), text);
  };
  const copy: CopiedModule['copy'] = async ({ from, to, edit = (text) => text }) =>
    await write({ path: to, text: edit(await readFile(from, 'utf8')) });
  await copy({ from: join(GO_MODULE, 'keyspace/keyspace.go'), to: 'keyspace/keyspace.go' });
  return { directory, source, write, copy };
}
