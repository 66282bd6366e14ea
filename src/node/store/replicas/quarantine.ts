// The replicas on this store that are out of service because a record of theirs is damaged (lesson
// 23). Such a replica neither votes nor serves, is not opened again by a restart, and keeps its
// range and all that is left of it until its group has replaced it and a member proves it.
//
// Invariant: every replica in here claims its range, and is recorded on disk or on its way there.

import { ByteWriter } from '../../../kernel/byte-codec.ts';
import { EMPTY, type KeyRange } from '../../../kernel/bytes.ts';
import { CorruptionError } from '../../../kernel/corruption.ts';
import { NO_ID, type ReplicaId, type ShardId } from '../../../kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from '../../shard/model/shard-meta-codec.ts';
import { type MetaRecord, readMeta } from '../../shard/shard-records.ts';
import { checksummedRecord, readRecord } from '../../storage/checksum.ts';
import type { Engine, WriteOperation } from '../../storage/engine.ts';
import { quarantineKey, quarantinesRange, shardIdOfQuarantineKey } from '../../storage/keys.ts';
import { readPages } from '../../storage/read-pages.ts';
import type { StoreContext } from '../store-context.ts';

export interface QuarantinedReplica {
  /** What it held, and as of when; its range is claimed. */
  readonly meta: ShardMeta;
  /** NO_ID when even that is damaged: a message to the replica will tell. */
  readonly replicaId: ReplicaId;
  /** For people. */
  readonly reason: string;
}

export type QuarantineOptions = Pick<
  StoreContext,
  'engine' | 'host' | 'observer' | 'submit' | 'shardChanged' | 'failed'
>;

/** The range of a replica that holds no user data. */
export const NO_KEYS: KeyRange = { start: Uint8Array.of(0), end: Uint8Array.of(0) };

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

  /** Reads who was out of service when the process ended. Before any replica is opened. */
  async load(): Promise<void> {
    const { engine } = this.#options;
    for await (const page of readPages(engine, { ...quarantinesRange(), ...PAGE })) {
      for (const { key, value } of page) this.#take(quarantinedAs(engine, key, value));
    }
  }

  /** From now on this replica is out of service. Its owner has closed it. */
  add(replica: QuarantinedReplica): void {
    this.#options.observer.metrics.count('matrixkv_store_quarantined_total');
    this.#take(replica);
    this.#record(replica);
  }

  /**
   * The group addresses this replica here. If the disk no longer says who the damaged one is, this
   * does: the sender counts it as a member of the shard at this epoch. The first message may be an
   * old one, meant for a replica before it, so the newest that is addressed counts. False if the
   * disk does say, and it is another.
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
   * What is deleted with a replica whose own range is lost. Splits move the start of a shard, and
   * the sender may have seen more or fewer of them: it is all before the end that nobody else has.
   */
  #mayHold(reported: ShardMeta): KeyRange {
    const { host } = this.#options;
    const free = host.freeBefore(reported.id, reported.end);
    if (free !== undefined) return free;
    // Another damaged replica may claim all keys, for the same reason.
    return host.isHeldByOthers(reported.id, reported) ? NO_KEYS : reported;
  }

  /** Nothing is left of the replica on disk. */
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
      'Replica is damaged and out of service',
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

/**
 * What a replica holds on disk as its record has it: while it is being replaced, the old range too.
 */
function heldBy({ meta, replaced }: MetaRecord): ShardMeta {
  const { start, end } = replaced ?? meta;
  return { ...meta, start, end };
}

/**
 * A damaged replica as the disk still knows it. If nothing is known but the shard, it may hold any
 * key, and claims them all.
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

/** A record that is damaged itself still says which shard it is about. */
function quarantinedAs(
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
