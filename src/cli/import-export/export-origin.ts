// Where the keys of an incomplete export came from. A small file beside it records that, so that
// `--resume` never adds the keys of another cluster.

import { readFile, rm, writeFile } from 'node:fs/promises';
import { ignoring } from '../../lib/kernel/error-text.ts';

export interface Origin {
  readonly instanceId: string;
  /** Whether all keys in the file show one point in time. */
  readonly isSnapshot: boolean;
}

/** Undefined if the record is missing or incomplete. */
export async function readOrigin(partialPath: string): Promise<Origin | undefined> {
  const text = await readFile(pathOf(partialPath), 'utf8').catch(ignoring('ENOENT'));
  const [, instanceId, kind] = /^(\w+) (snapshot|pages)\n$/.exec(text ?? '') ?? [];
  return instanceId === undefined ? undefined : { instanceId, isSnapshot: kind === 'snapshot' };
}

export async function writeOrigin(partialPath: string, origin: Origin): Promise<void> {
  const text = `${origin.instanceId} ${origin.isSnapshot ? 'snapshot' : 'pages'}\n`;
  await removeOrigin(partialPath);
  await writeFile(pathOf(partialPath), text, { flag: 'wx', mode: 0o600, flush: true });
}

export function removeOrigin(partialPath: string): Promise<void> {
  return rm(pathOf(partialPath), { force: true });
}

function pathOf(partialPath: string): string {
  return `${partialPath}.origin`;
}
