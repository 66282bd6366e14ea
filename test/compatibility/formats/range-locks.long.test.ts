// A node that opens a stored format decodes only the log entries that it has not applied yet, so
// this test decodes the others.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { view } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { commandsOf } from '../../../src/node/core/shard/entry-batch.ts';
import { readLog } from '../../../src/node/core/shard/log-store.ts';
import { metasRange, shardIdOfMetaKey } from '../../../src/node/core/storage/keys.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';
import { KIND, kindOf } from '../../../src/node/features/kv/state/commands.ts';
import { decodeTransactionCommand } from '../../../src/node/features/kv/state/transactions/transaction-commands.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { LOCKED_PREFIXES } from './content.ts';

test('the logs of format 15 have a command that locks several ranges', async (t) => {
  const path = await makeDirectory();
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'format-15.tar.gz'), '-C', path]);
  const directory = join(path, 'node0', 'db');
  const engine = await openStorage({
    directory,
    clock: new SystemClock(),
    observer: NOOP_OBSERVER,
  });
  t.after(async () => {
    await engine.close();
    await removeDirectory(path);
  });
  const metas = await engine.scan({ ...metasRange(), limit: 1000, bytesMax: 2 ** 20 });
  const ids = metas.entries.map(({ key }) => shardIdOfMetaKey(key));
  const logs = await Promise.all(
    ids.filter((id) => id !== PROPHET_SHARD).map((id) => readLog(engine, id)),
  );
  const starts = logs
    .flatMap(({ entries }) => entries.flatMap(commandsOf))
    .filter((command) => kindOf(command) === KIND.transaction)
    .map(decodeTransactionCommand)
    .flatMap((command) => (command.type === 'lock-ranges' ? [command.ranges] : []))
    .map((ranges) => ranges.map(({ start }) => view(start).toString()).join());
  assert.ok(starts.includes(LOCKED_PREFIXES.join()), `The commands lock [${starts.join('; ')}]`);
});
