// Tracks the local replicas that are out of service because of a corrupt record (lesson 23). A
// quarantined replica neither votes nor serves, and a restart does not reopen it. It keeps its
// range and data until its group has replaced it and a member proves the removal.
//
// Invariant: every quarantined replica claims its range, and its record is durable or queued.

import { ByteWriter } from '../../../../lib/kernel/byte-codec.ts';
import { compareBytes, EMPTY, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import { CorruptionError } from '../../../../lib/kernel/corruption.ts';
import { NO_ID, type ReplicaId, type ShardId } from '../../../../lib/kernel/ids.ts';
import { NO_KEYS, type ShardMeta } from '../../shard/model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from '../../shard/model/shard-meta-codec.ts';
import { type MetaRecord, readMeta } from '../../shard/shard-records.ts';
import { checksummedRecord, readRecord } from '../../storage/checksum.ts';
import type { Engine, WriteOperation } from '../../storage/engine.ts';
import { quarantineKey, quarantinesRange, shardIdOfQuarantineKey } from '../../storage/keys.ts';
import { readPages } from '../../storage/read-pages.ts';
import type { StoreContext } from '../store-context.ts';

export interface QuarantinedReplica {
  /** The replica's last known metadata. Its range stays claimed. */
  readonly meta: ShardMeta;
  /** NO_ID if the record with the id is corrupt too. A message to the replica then supplies it. */
  readonly replicaId: ReplicaId;
  readonly reason: string;
}

export type QuarantineOptions = Pick<
  StoreContext,
  'engine' | 'host' | 'observer' | 'submit' | 'shardChanged' | 'failed'
>;

const RECORD_VERSION = 1;
const REASON_CHARACTERS_MAX = 500;
const PAGE = { limit: 1000, bytesMax: 4 * 1024 * 1024 };

export class Quarantine {
  readonly #options: QuarantineOptions;
  readonly #replicas = new Map<ShardId, QuarantinedReplica>();

  constructor(options: QuarantineOptions) {
    this.#options = options;
  }

  get(shardId: ShardId): QuarantinedReplica | undefined {
    return this.#replicas.get(shardId);
  }

  all(): readonly QuarantinedReplica[] {
    return [...this.#replicas.values()];
  }

  /** Loads the quarantine records. Must run before any replica is opened. */
  async load(): Promise<void> {
    const { engine } = this.#options;
    for await (const page of readPages(engine, { ...quarantinesRange(), ...PAGE })) {
      for (const { key, value } of page) this.#take(quarantinedAs(engine, key, value));
    }
  }

  /** Quarantines a replica. The caller must have closed it. */
  add(replica: QuarantinedReplica): void {
    this.#options.observer.metrics.count('matrixkv_store_quarantined_total');
    this.#take(replica);
    this.#record(replica);
  }

  /**
   * Identifies a quarantined replica from a message addressed to it, if its id was lost on disk.
   * The sender considers it a member of the shard at this epoch. An early message may be stale and
   * address a predecessor, so the highest id wins. Returns false if the disk does have the id and
   * the message addresses a newer replica.
   */
  identify(shardId: ShardId, as: Omit<QuarantinedReplica, 'reason'>): boolean {
    const known = this.#replicas.get(shardId);
    if (known === undefined || as.replicaId <= known.replicaId) return true;
    const { reason } = known;
    if (storedReplica(this.#options.engine, shardId, reason).replicaId !== NO_ID) return false;
    const replica = { ...as, meta: { ...as.meta, ...this.#mayHold(as.meta) }, reason };
    this.#take(replica);
    this.#record(replica);
    return true;
  }

  /**
   * The range to delete with a replica whose own range was lost. Splits move a shard's start, and
   * the sender may have applied more or fewer of them, so this is the widest range that has the
   * reported end and overlaps no other shard.
   */
  #mayHold(reported: ShardMeta): KeyRange {
    const { host } = this.#options;
    const free = host.freeBefore(reported.id, reported.end);
    if (free !== undefined) return free;
    // Another quarantined replica that lost its range may be claiming all keys.
    return host.isHeldByOthers(reported.id, reported) ? NO_KEYS : reported;
  }

  /** Ends the quarantine once the replica's data is deleted. */
  release(shardId: ShardId): void {
    this.#options.host.release(shardId, 'quarantine');
    if (!this.#replicas.delete(shardId)) return;
    this.#gauge();
    this.#options.shardChanged(shardId);
  }

  #take(replica: QuarantinedReplica): void {
    const { host, observer, shardChanged } = this.#options;
    const { meta, replicaId, reason } = replica;
    this.#replicas.set(meta.id, replica);
    host.claim(meta.id, 'quarantine', meta);
    observer.log.error(
      { shard: meta.id, replica: replicaId, reason },
      'Replica is corrupt and was quarantined',
    );
    this.#gauge();
    shardChanged(meta.id);
  }

  #record(replica: QuarantinedReplica): void {
    const { submit, failed } = this.#options;
    submit([recordOf(replica)]).catch(failed);
  }

  #gauge(): void {
    this.#options.observer.metrics.gauge('matrixkv_store_quarantined', this.#replicas.size);
  }
}

/** The range that a replica occupies on disk. During an installation, the wider of old and new. */
function heldBy({ meta, replaced = meta }: MetaRecord): ShardMeta {
  const { start, end } = compareBytes(replaced.start, meta.start) <= 0 ? replaced : meta;
  return { ...meta, start, end };
}

/**
 * Describes a corrupt replica from what the disk still holds. Without readable metadata the replica
 * may hold any key, so it claims the entire key space.
 */
export function storedReplica(
  engine: Pick<Engine, 'get'>,
  shardId: ShardId,
  reason: string,
): QuarantinedReplica {
  const epoch = { generation: 0, confVersion: 0 };
  const meta = { id: shardId, start: EMPTY, end: EMPTY, epoch, replicas: [] };
  try {
    const record = readMeta(engine, shardId);
    if (record !== undefined) return { meta: heldBy(record), replicaId: record.replicaId, reason };
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
  }
  return { meta, replicaId: NO_ID, reason };
}

function recordOf({ meta, replicaId, reason }: QuarantinedReplica): WriteOperation {
  const key = quarantineKey(meta.id);
  const writer = encodeShardMeta(new ByteWriter(256), meta).u64(replicaId);
  writer.text(reason.slice(0, REASON_CHARACTERS_MAX));
  return { type: 'put', key, value: checksummedRecord(RECORD_VERSION, key, writer.finish()) };
}

/** Decodes a quarantine record. If the record is corrupt, its key still identifies the shard. */
export function quarantinedAs(
  engine: Pick<Engine, 'get'>,
  key: Uint8Array,
  value: Uint8Array,
): QuarantinedReplica {
  try {
    return readRecord(key, value, (reader) => ({
      meta: decodeShardMeta(reader),
      replicaId: reader.u64(),
      reason: reader.text(),
    }));
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    return storedReplica(engine, shardIdOfQuarantineKey(key), error.message);
  }
}
