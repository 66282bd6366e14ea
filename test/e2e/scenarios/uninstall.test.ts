// Uninstalling the operator keeps the data, and the operator can be reinstalled.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installChart, uninstallChart } from '../chart.ts';
import { allPods, untilWhole } from '../database.ts';
import { underLoad } from '../load.ts';
import { readSession } from '../session.ts';

const WHOLE_MS = 120_000;

test('the chart is uninstalled, and installed again', async (context) => {
  await underLoad({ context, noFailuresAt: ['http', 'library'] }, async () => {
    const before = await identities();
    await uninstallChart();
    assert.deepEqual(await identities(), before);
    await installChart(readSession().image);
    await untilWhole(WHOLE_MS);
    assert.deepEqual(await identities(), before);
  });
});

async function identities(): Promise<readonly string[]> {
  return (await allPods()).map(({ metadata }) => metadata.uid).toSorted();
}
