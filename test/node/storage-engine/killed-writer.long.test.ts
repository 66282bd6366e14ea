// What a killed process leaves is no damage, whenever the kill comes: whoever is too strict about
// files loses a whole store.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { between, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { readLoss } from '../../../src/node/core/storage/loss-record.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';

const WRITER = fileURLToPath(new URL('steady-writer.ts', import.meta.url));
const ROUNDS = Number(process.env['MATRIXKV_ROUNDS'] ?? 8);

test('kill -9 in the middle of writes leaves an intact database', {
  timeout: 600_000,
}, async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-killed-'));
  context.after(() => rm(directory, { recursive: true }));
  const random = new SeededRandom(Date.now() % 1_000_000);
  for (let round = 0; round < ROUNDS; round += 1) {
    const writer = startProgram([WRITER, directory]);
    const written = (): readonly string[] => writer.output().split('\n').slice(0, -1);
    const wanted = between(random, 1, 400);
    await until({ what: `${wanted} writes`, withinMs: 60_000, pollMs: 1 }, () =>
      written().length >= wanted || !writer.isRunning() ? '' : `${written().length} writes`,
    );
    assert.ok(writer.isRunning(), writer.output());
    writer.signal('SIGKILL');
    await writer.ended;
    const engine = await openStorage({
      directory,
      clock: new SystemClock(),
      observer: NOOP_OBSERVER,
    });
    const last = Buffer.from(engine.get(utf8('last')) ?? utf8('0')).toString();
    assert.equal(readLoss(engine), undefined);
    await engine.close();
    assert.ok(Number(last) >= Number(written().at(-1)), `${last} after ${written().at(-1)}`);
  }
});
