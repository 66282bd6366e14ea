// The operator can fail too. The database keeps serving while no operator leads, and the next
// leader resumes the unfinished operation.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OPERATOR_NAMESPACE } from '../chart.ts';
import { changeOption, readCluster, untilTrue } from '../database.ts';
import { isReady, readText } from '../kubernetes.ts';
import { seconds, underLoad } from '../load.ts';
import { holder, killLeader, operatorPods } from '../operator-pods.ts';
import { needsMachines } from '../session.ts';

const BEGIN_MS = 60_000;
const TAKE_OVER_MS = 60_000;
const PODS = `/api/v1/namespaces/${OPERATOR_NAMESPACE}/pods`;

test('one of two operators leads', async () => {
  const pods = (await operatorPods()).filter(isReady);
  const leads = await Promise.all(
    pods.map(async ({ metadata }) => {
      const metrics = await readText(`${PODS}/${metadata.name}:8080/proxy/metrics`);
      return /^matrixkv_operator_leads (\d)$/m.exec(metrics)?.[1];
    }),
  );
  assert.deepEqual(leads.toSorted(), ['0', '1']);
});

test('the leading operator is killed during a rollout', needsMachines(), async (context) => {
  await underLoad({ context }, async ({ tell }) => {
    await changeOption('data');
    await untilTrue('the work has begun', {
      withinMs: BEGIN_MS,
      problem: async () =>
        (await readCluster()).status?.operation === undefined ? 'an operation' : '',
    });
    const leader = await killLeader();
    const tookMs = await untilTrue('another operator leads', {
      withinMs: TAKE_OVER_MS,
      problem: async () => ((await holder()) === leader ? `${leader} does` : ''),
    });
    tell(`another operator leads after ${seconds(tookMs)}`);
  });
});
