// Opens a node's data directory: the storage in `db`, and the ballast file next to it.

import { mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { DiskSpace } from '../../lib/kernel/cluster/disk-level.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { invalid, MatrixError } from '../../lib/kernel/errors.ts';
import type { Random } from '../../lib/kernel/random.ts';
import type { Config } from '../config/config.ts';
import type { Engine } from '../core/storage/engine.ts';
import {
  isRecentlyUpgraded,
  openStorage,
  type StorageOptions,
} from '../core/storage/open-storage.ts';
import { BallastFile } from '../integrity/disk/ballast-file.ts';
import { diskSpaceOf, shareOf } from '../integrity/disk/disk-space.ts';
import { freeSpaceToOpen } from '../integrity/disk/disk-watch.ts';
import { describeEphemeralStorage } from '../integrity/disk/persistent-volume.ts';
import { closeToOthers } from '../integrity/disk/private-directory.ts';

export interface DataDirectory {
  readonly engine: Engine;
  readonly diskSpace: () => Promise<DiskSpace>;
  readonly ballast: BallastFile;
  readonly capacityBytes: number;
  /** An older version used the directory recently (ADR 0036). */
  readonly isUpgraded: boolean;
}

type Options = Pick<StorageOptions, 'clock' | 'observer' | 'v8Version' | 'onFailure'> & {
  readonly random: Random;
};

export async function openDataDirectory(
  { dataDirectory, diskThresholds, storesPerVolume }: Config,
  { random, ...options }: Options,
): Promise<DataDirectory> {
  await makeDirectory(dataDirectory);
  const volume = diskSpaceOf(dataDirectory);
  const diskSpace = async (): Promise<DiskSpace> => shareOf(await volume(), storesPerVolume);
  const ballast = new BallastFile({ path: join(dataDirectory, 'ballast'), random });
  const { observer } = options;
  await freeSpaceToOpen({ diskSpace, thresholds: diskThresholds, ballast, observer });
  const { capacityBytes } = await diskSpace();
  const directory = join(dataDirectory, 'db');
  const engine = await openStorage({
    ...options,
    directory,
    capacityBytes,
    fullPercent: diskThresholds.fullPercent,
    freeBytes: async () => (await diskSpace()).freeBytes,
  });
  const isUpgraded = await isRecentlyUpgraded(directory, options.clock);
  return { engine, diskSpace, ballast, capacityBytes, isUpgraded };
}

/** Implements `--require-volume`. An existing store opens anywhere, so that its data can move. */
export async function checkVolume({ dataDirectory, requiresVolume }: Config): Promise<void> {
  if (!requiresVolume || (await stat(join(dataDirectory, 'db')).catch(() => false))) return;
  const storage = await describeEphemeralStorage(dataDirectory);
  if (storage === '') return;
  throw invalid(
    `Data directory ${dataDirectory} is on ${storage}, which --require-volume rejects because a new container would lose the data: mount a persistent volume there`,
  );
}

async function makeDirectory(path: string): Promise<void> {
  try {
    await mkdir(path, { recursive: true });
    for (const directory of [join(path, 'db'), path]) await closeToOthers(directory);
  } catch (error) {
    throw new MatrixError('UNAVAILABLE', `Cannot use data directory ${path}: ${messageOf(error)}`);
  }
}
