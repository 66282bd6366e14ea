// What a disk says of itself once it has lost writes that were synced. Nobody knows what they were:
// a vote, an entry, a whole replica. The database is sound otherwise, and the node goes on as
// itself.

import { ByteWriter } from '../../kernel/byte-codec.ts';
import type { ReplicaId } from '../../kernel/ids.ts';
import { checksummedRecord, readRecord } from './checksum.ts';
import type { Engine, WriteOperation } from './engine.ts';
import { lossKey } from './keys.ts';

export interface Loss {
  /** For people. */
  readonly reason: string;
  /** Replicas with lower ids may have been here before. NO_ID: no id is known yet that was not. */
  readonly before: ReplicaId;
}

const RECORD_VERSION = 1;

export function lossRecord({ reason, before }: Loss): WriteOperation {
  const key = lossKey();
  const payload = new ByteWriter(128).u64(before).text(reason).finish();
  return { type: 'put', key, value: checksummedRecord(RECORD_VERSION, key, payload) };
}

/** Undefined on a disk that kept everything. Throws CorruptRecordError. */
export function readLoss(engine: Pick<Engine, 'get'>): Loss | undefined {
  const record = engine.get(lossKey());
  if (record === undefined) return undefined;
  return readRecord(lossKey(), record, (reader) => {
    const before = reader.u64();
    return { before, reason: reader.text() };
  });
}
