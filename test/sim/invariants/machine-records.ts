// At the end of a run, every merge and recount has finished, and exact counters match the data.

import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { dataRange, machineStateKey, userKeyOf } from '../../../src/node/core/storage/keys.ts';
import { decodeMachineRecord } from '../../../src/node/features/kv/state/machine-record.ts';
import { decodeValue } from '../../../src/node/features/kv/state/record.ts';
import type { Inspection } from '../simulation.ts';
import { readAll } from './disk-leftovers.ts';

export async function inspectMachineRecord(
  machine: string,
  disk: Engine,
  meta: ShardMeta,
): Promise<Inspection | undefined> {
  const record = disk.get(machineStateKey(meta.id));
  if (record === undefined) return undefined;
  const { size, accuracy, merge } = decodeMachineRecord(machineStateKey(meta.id), record);
  const where = `Shard ${meta.id} on ${machine}`;
  if (merge !== undefined && merge.phase !== 'idle')
    return { type: 'unfinished', reason: `${where} is ${merge.phase}` };
  if (accuracy === 'counting') return { type: 'unfinished', reason: `${where} is counting` };
  if (accuracy === 'estimated') return undefined;
  const entries = await readAll(disk, dataRange(meta));
  const bytes = entries.reduce(
    (sum, { key, value }) => sum + userKeyOf(key).length + decodeValue(key, value).value.length,
    0,
  );
  if (entries.length === size.keys && bytes === size.sizeBytes) return undefined;
  const reason = `${where} counts ${size.keys} keys of ${size.sizeBytes} bytes, but has ${entries.length} of ${bytes}`;
  return { type: 'wrong', reason };
}
