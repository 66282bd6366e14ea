// The storage of a cluster is corrected and changed. kind's volumes cannot expand.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  allClaims,
  applyDatabase,
  changeCluster,
  conditionOf,
  deleteDatabase,
  fill,
  readCluster,
  untilTrue,
  untilWhole,
} from '../database.ts';
import { apply } from '../kubernetes.ts';
import { seconds, underLoad } from '../load.ts';
import { needsMachines } from '../session.ts';

const NOTICE_MS = 90_000;
const MOVE_MS = 600_000;

test(
  'a mistyped class is corrected, and the data moves to other volumes',
  needsMachines(),
  async (context) => {
    context.after(deleteDatabase);
    await apply({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'fast' },
      provisioner: 'rancher.io/local-path',
      volumeBindingMode: 'WaitForFirstConsumer',
    });
    const setUp = async (): Promise<void> => {
      await deleteDatabase();
      await applyDatabase({ storageClassName: 'standrad' });
      await untilReported(/StorageClass standrad, which does not exist/);
      await applyDatabase({ storageClassName: 'standard' });
      await untilWhole(MOVE_MS);
      await fill(8);
    };
    await underLoad({ context, setUp, noFailuresAt: ['library'] }, async ({ tell }) => {
      const before = await claimUids();
      await changeCluster({ data: { storage: { storageClassName: 'fats' } } });
      await untilReported(/StorageClass fats does not exist/);
      assert.deepEqual(await claimUids(), before);

      // The data volumes shrink and change their class, and those of Prophet grow.
      const storage = { size: '512Mi', storageClassName: 'fast' };
      await changeCluster({ data: { storage }, prophet: { storage: { size: '2Gi' } } });
      tell(`${before.length} volumes replaced in ${seconds(await untilWhole(MOVE_MS))}`);
      const volumes = (await allClaims()).map(
        ({ spec, status }) => `${spec.storageClassName} ${status.capacity?.storage}`,
      );
      assert.deepEqual(volumes, [
        ...new Array(4).fill('fast 512Mi'),
        ...new Array(3).fill('standard 2Gi'),
      ]);
    });
  },
);

async function claimUids(): Promise<readonly string[]> {
  return (await allClaims()).map(({ metadata }) => metadata.uid);
}

async function untilReported(text: RegExp): Promise<void> {
  await untilTrue(`the status says ${text}`, {
    withinMs: NOTICE_MS,
    problem: async () => {
      const { status, message = 'nothing' } = conditionOf(await readCluster(), 'Ready') ?? {};
      return status === 'False' && text.test(message) ? '' : message;
    },
  });
}
