// Records that a disk has lost synced writes. Their content is unknown: it could be a vote, an
// entry or an entire replica. The database is otherwise intact, and the node keeps its identity.

import { ByteWriter } from '../../../lib/kernel/byte-codec.ts';
import type { ReplicaId } from '../../../lib/kernel/ids.ts';
import { checksummedRecord, readRecord } from './checksum.ts';
import type { Engine, WriteOperation } from './engine.ts';
import { lossKey } from './keys.ts';

export interface Loss {
  readonly reason: string;
  /** Replicas with lower ids may have existed here before the loss. NO_ID until Prophet sets it. */
  readonly before: ReplicaId;
}

const RECORD_VERSION = 1;

export function lossRecord({ reason, before }: Loss): WriteOperation {
  const key = lossKey();
  const payload = new ByteWriter(128).u64(before).text(reason).finish();
  return { type: 'put', key, value: checksummedRecord(RECORD_VERSION, key, payload) };
}

/** Returns undefined if the disk has lost nothing. Throws CorruptRecordError. */
export function readLoss(engine: Pick<Engine, 'get'>): Loss | undefined {
  const record = engine.get(lossKey());
  if (record === undefined) return undefined;
  return readRecord(lossKey(), record, (reader) => {
    const before = reader.u64();
    return { before, reason: reader.text() };
  });
}
