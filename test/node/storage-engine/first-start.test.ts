// The states in which a power loss can leave LevelDB's first open.

import assert from 'node:assert/strict';
import { truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const FIRST = { LOCK: '', LOG: '', CURRENT: 'MANIFEST-000001\n' };
const EMPTY_MANIFEST = { ...FIRST, 'MANIFEST-000001': '' };
const NEVER_USED = {
  'an empty manifest': EMPTY_MANIFEST,
  'a manifest of zeros': { ...FIRST, 'MANIFEST-000001': '\0'.repeat(41) },
  'no manifest': FIRST,
  'an empty CURRENT': { ...EMPTY_MANIFEST, CURRENT: '' },
  'a torn second manifest': { ...EMPTY_MANIFEST, 'MANIFEST-000002': 'xx', '000003.log': '' },
  'a log but no CURRENT': { '000001.dbtmp': '', '000003.log': '' },
};

const open = (directory: string) =>
  openStorage({ directory, clock: new SystemClock(), observer: NOOP_OBSERVER });

async function directoryWith(context: TestContext, files: Record<string, string>) {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
  return directory;
}

for (const [name, files] of Object.entries(NEVER_USED)) {
  test(`a first start that left ${name} is repeated`, async (t) => {
    const directory = await directoryWith(t, files);
    const first = await open(directory);
    await first.write([{ type: 'put', key: utf8('a'), value: utf8('1') }]);
    await first.close();
    const second = await open(directory);
    assert.equal(second.get(utf8('a'))?.toString(), '1');
    await second.close();
  });
}

for (const name of ['000003.log', '000005.ldb', 'RAFTLOG-1', 'BLOB-1', 'TALLY', 'TALLY-2']) {
  test(`an empty manifest next to ${name} is corruption`, async (t) => {
    const directory = await directoryWith(t, { ...EMPTY_MANIFEST, [name]: 'data' });
    await assert.rejects(open(directory), /is corrupt \(MANIFEST-000001/);
  });
}

test('a directory that lost the content of its files after the first start is corrupt', async (t) => {
  const directory = await directoryWith(t, {});
  const engine = await open(directory);
  await engine.write([{ type: 'put', key: utf8('a'), value: utf8('1') }]);
  await engine.close();
  for (const name of ['MANIFEST-000002', '000003.log']) await truncate(join(directory, name));
  await assert.rejects(open(directory), /is corrupt \(MANIFEST-000002/);
});
