// A connection that is being made to a machine that is gone keeps a process for two minutes after
// its work is done.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { findFreeAddress } from '../../../src/node/core/transport/testing/free-address.ts';

const UNUSED_ADDRESS = await findFreeAddress();
const MKV = fileURLToPath(new URL('../../../bin/mkv.js', import.meta.url));
/** Stands for whatever is still under way. */
const BUSY = 'data:text/javascript,setInterval(() => {}, 2 ** 30)';
const PATIENCE_MS = 60_000;

test('mkv exits when its command is done, even with pending background work', () => {
  const args = ['--import', BUSY, MKV, 'status', '--endpoint', UNUSED_ADDRESS];
  const { status, signal } = spawnSync(process.execPath, args, { timeout: PATIENCE_MS });
  assert.deepEqual({ status, signal }, { status: 3, signal: null });
});
