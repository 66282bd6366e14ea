// Writes and checks the epochs of a keyspace and the ids of its restores, over HTTP.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { send } from './keyspace-content.ts';

/** Stored in the archive next to the data. */
const EPOCHS_FILE = 'epochs.json';
const NAME = 'with-restores';

/** Leaves a keyspace that has inherited one restore, and has finished two. */
export async function writeLineage(url: string, directory: string): Promise<void> {
  for (const id of ['first', 'second']) {
    const source = `keyspace ${NAME} of backup sample (0) for ${id}`;
    const from = { source, revision: 40 };
    const request = { name: NAME, retentionMs: 0, from, replace: true, restores: ['inherited'] };
    await send(`${url}/v1/keyspaces`, { body: JSON.stringify(request) });
    await send(`${url}/v1/keyspaces/${NAME}/open?source=${encodeURIComponent(source)}`, {});
  }
  writeFileSync(
    join(directory, EPOCHS_FILE),
    `${JSON.stringify((await read(url, '/head')).epochs)}\n`,
  );
}

export async function assertLineage(url: string, directory: string): Promise<void> {
  assert.deepEqual((await read(url, '')).restores, ['inherited', 'first', 'second']);
  const expected = JSON.parse(readFileSync(join(directory, EPOCHS_FILE), 'utf8'));
  assert.ok(expected.length > 1);
  // A new leader may have begun another epoch.
  assert.deepEqual((await read(url, '/head')).epochs.slice(0, expected.length), expected);
}

async function read(url: string, path: string) {
  return await (await send(`${url}/v1/keyspaces/${NAME}${path}`, { method: 'GET' })).json();
}
