import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchEntry } from '../../../../lib/api/kv/kv-types.ts';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { stampOf } from '../testing/machine-harness.ts';
import { withTimestamp } from './expiry/timestamped-command.ts';
import { kvKind } from './kv-kind.ts';
import { encodeRestoreCommand } from './restore/restore-commands.ts';
import { encodeShardCommand } from './shard-command.ts';

const [generation, key, value, backupId] = [1, utf8('k'), utf8('v'), 'backup'];
const { addsData } = kvKind({ now: () => 0 });

function batchOf(write: BatchEntry): Uint8Array {
  return encodeShardCommand({ type: 'batch', generation, session: stampOf(1, 1), writes: [write] });
}

const LOAD = encodeRestoreCommand({ action: 'load', generation, backupId, entries: value });

for (const [name, command] of Object.entries({
  'a put': batchOf({ type: 'put', key, value }),
  'a put with a TTL': withTimestamp(7, batchOf({ type: 'put', key, value, ttlMs: 1000 })),
  'a new lease': withTimestamp(
    7,
    encodeShardCommand({ type: 'grant', generation, key, ttlMs: 1000 }),
  ),
  'restored keys': LOAD,
  'restored keys with TTLs': withTimestamp(7, LOAD),
})) {
  test(`lesson 16: a follower on a full disk rejects ${name}`, () => {
    assert.equal(addsData(command), true);
  });
}

for (const [name, command] of Object.entries({
  'a delete': batchOf({ type: 'delete', key }),
  'an expiry': withTimestamp(7, encodeShardCommand({ type: 'expire', generation, keys: [key] })),
  'a timestamp': withTimestamp(7, EMPTY),
  'the end of a restore': encodeRestoreCommand({ action: 'finish', generation, backupId }),
})) {
  test(`a follower on a full disk accepts ${name}`, () => {
    assert.equal(addsData(command), false);
  });
}
