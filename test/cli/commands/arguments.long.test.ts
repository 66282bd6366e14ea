// Arguments as a shell hands them over: bytes, which need not be text.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { findFreeAddress } from '../../../src/node/core/transport/testing/free-address.ts';

const MKV = fileURLToPath(new URL('../../../bin/mkv.js', import.meta.url));
const NOBODY = await findFreeAddress();

/**
 * `command` is the rest of a line in a shell, where $BYTE is no UTF-8 and $MARK the character
 * U+FFFD.
 */
function mkv(
  command: string,
  environment: NodeJS.ProcessEnv = {},
): { readonly status: number | null; readonly stderr: string } {
  const bytes = "BYTE=$(printf '\\351') MARK=$(printf '\\357\\277\\275');";
  const { npm_command: _, ...env } = process.env;
  const line = `${bytes} "$0" "$1" ${command} --endpoint ${NOBODY}`;
  const options = { encoding: 'utf8', env: { ...env, ...environment } } as const;
  return spawnSync('sh', ['-c', line, process.execPath, MKV], options);
}

test('arguments that are not valid UTF-8 are rejected with a hint on how to pass bytes', () => {
  for (const command of [
    'set $BYTE value',
    'set key val$BYTE',
    'get $BYTE',
    'delete caf$BYTE',
    'scan $BYTE',
    'scan --start a --end $BYTE',
  ]) {
    const { status, stderr } = mkv(command);
    assert.equal(status, 2, `${command}: ${stderr}`);
    assert.match(stderr, /not valid UTF-8.*mkv set KEY - < FILE.*\/v1\/kv\/%E9/, command);
  }
});

test('U+FFFD is accepted if the raw argument is known to contain it', (context) => {
  if (process.platform !== 'linux') return context.skip('only Linux tells');
  assert.equal(mkv('set $MARK value').status, 3);
  // npx has read the arguments before, and nobody can tell any more.
  assert.equal(mkv('set $MARK value', { npm_command: 'exec' }).status, 2);
});
