// A plan is for the disks that it was made of, as they were. Anything else is refused before a byte
// changes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { openIdent } from '../../../src/node/integrity/disk-identity/ident.ts';
import { applyPlan } from '../../../src/recover/apply.ts';
import { collectReport } from '../../../src/recover/collect.ts';
import { makePlan } from '../../../src/recover/plan.ts';

const NOW = Date.UTC(2026, 11, 1);
const OWNER = { clusterId: 'demo', name: 'a' };

async function contentOf(engine: MemoryEngine): Promise<string> {
  const page = await engine.scan({ start: EMPTY, end: EMPTY, limit: 1000, bytesMax: 1e9 });
  return page.entries.map(({ key, value }) => `${key}=${value}`).join(';');
}

test('a plan is rejected after the node has restarted, and on any other disk', async () => {
  const engine = new MemoryEngine();
  await openIdent(engine, { ...OWNER, random: new SeededRandom(1) });
  // Of a store that holds nothing yet: everything begins empty there.
  const report = { ...(await collectReport(engine)), storeId: 1 };
  const plan = makePlan([report], { lost: [], acceptsEmpty: true, now: NOW });
  await openIdent(engine, { ...OWNER, random: new SeededRandom(1) });
  const stranger = new MemoryEngine();
  await openIdent(stranger, { ...OWNER, random: new SeededRandom(2) });
  for (const [disk, code] of [
    [engine, 'PRECONDITION_FAILED'],
    [stranger, 'INVALID_ARGUMENT'],
  ] as const) {
    const before = await contentOf(disk);
    await assert.rejects(applyPlan(disk, { plan, now: NOW }), { code });
    assert.equal(await contentOf(disk), before);
  }
});
