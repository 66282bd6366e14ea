// Measures backups and restores with the real `mkv`: speed, memory, the size of a second backup,
// and the write pause. Only one cluster exists at a time, so the disk needs four times the data.

import { join } from 'node:path';
import { makeDirectory, removeDirectory } from '../../../test/harness/temporary-directory.ts';
import { Progress } from '../../harness/progress.ts';
import { createShards, SMALL_SHARDS, stepsToCreate, untilAsleep } from '../shards/many-shards.ts';
import { type ClusterOptions, type CommandUsage, withCluster } from './measured-cluster.ts';
import { RandomData, VALUE_BYTES } from './random-data.ts';
import { measureWritePause, type WritePause } from './write-pause.ts';

export const CHANGED_SHARE = 0.01;
/** Loading, two backups, the restore and the comparison. */
const DATA_STEPS = 5;

export interface BackupPlan {
  readonly dataBytes: number;
  /** The number of shards during the write pause, and how often it is measured. */
  readonly shards: number;
  readonly rounds: number;
}

export interface BackupCosts {
  readonly dataBytes: number;
  readonly backup: CommandUsage & { readonly uploadedBytes: number };
  /** The backup after a part of the keys has changed. */
  readonly secondBackup: BackupCosts['backup'];
  readonly restore: CommandUsage;
  readonly shards: number;
  readonly pauses: readonly WritePause[];
}

interface Bench extends Omit<ClusterOptions, 'flags'> {
  readonly progress: Progress;
}

/** Throws if the restored data differs. */
export async function measureBackups(plan: BackupPlan, stop: AbortSignal): Promise<BackupCosts> {
  const progress = new Progress(DATA_STEPS + stepsToCreate(plan.shards) + plan.rounds);
  const directory = await makeDirectory();
  const bench = { progress, directory, stop };
  try {
    const data = new RandomData(plan.dataBytes);
    const backups = await measureCreation(data, bench);
    const restore = await measureRestore(data, bench);
    const pauses = await measurePauses(plan, bench);
    return { dataBytes: data.keys * VALUE_BYTES, ...backups, restore, shards: plan.shards, pauses };
  } finally {
    progress.close();
    await removeDirectory(directory);
  }
}

function measureCreation(
  data: RandomData,
  bench: Bench,
): Promise<Pick<BackupCosts, 'backup' | 'secondBackup'>> {
  const { progress, directory, stop } = bench;
  return withCluster({ ...bench, flags: [] }, async ({ client, run }) => {
    const backUp = async (): Promise<BackupCosts['backup']> => {
      const args = ['backup', 'create', join(directory, 'data'), '--rate', 'unlimited'];
      const { result, ...usage } = await run(args);
      return { ...usage, uploadedBytes: Number(result['uploadedBytes']) };
    };
    progress.step('writing data');
    await data.load(client, stop);
    progress.step('creating a backup');
    const backup = await backUp();
    progress.step('changing keys, and creating a second backup');
    await data.change(client, { share: CHANGED_SHARE, stop });
    return { backup, secondBackup: await backUp() };
  });
}

function measureRestore(data: RandomData, bench: Bench): Promise<CommandUsage> {
  const { progress, directory, stop } = bench;
  return withCluster({ ...bench, flags: ['--cluster-id', 'restored'] }, async ({ client, run }) => {
    progress.step('restoring into a new cluster');
    const { result: _result, ...usage } = await run(['restore', join(directory, 'data')]);
    progress.step('comparing the restored data');
    await data.verify(client, stop);
    return usage;
  });
}

function measurePauses({ shards, rounds }: BackupPlan, bench: Bench): Promise<WritePause[]> {
  const { progress, directory, stop } = bench;
  return withCluster({ ...bench, flags: SMALL_SHARDS }, async (cluster) => {
    await createShards(cluster.nodes, { shards, progress, stop });
    const pauses: WritePause[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      progress.step(`measuring the write pause, ${round} of ${rounds}`);
      await untilAsleep(cluster.nodes, { shards, stop });
      pauses.push(
        await measureWritePause(cluster, { shards, location: join(directory, 'shards') }),
      );
    }
    return pauses;
  });
}
