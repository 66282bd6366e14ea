// A node's store, connected to the network and to the monitor of its free disk space.

import { sleep } from '../../lib/kernel/clock.ts';
import { DEFAULT_DISK_THRESHOLDS, type DiskLevel } from '../../lib/kernel/cluster/disk-level.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { PROPHET_SHARD, type StoreId } from '../../lib/kernel/ids.ts';
import { fork } from '../../lib/kernel/random.ts';
import type { PeerResponse } from '../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { PeerQuestion } from '../../lib/wire/protobuf/peer-messages.ts';
import type { ReplicaDescriptor } from '../core/shard/model/shard-meta.ts';
import type { KindOf } from '../core/shard/model/state-machine.ts';
import type { StoreListener } from '../core/store/local-store.ts';
import { handOverForShutdown, handOverOnce } from '../core/store/replicas/handover.ts';
import { Store } from '../core/store/store.ts';
import { DiskWatch } from '../integrity/disk/disk-watch.ts';
import type { AddressBook } from '../prophet/client/address-book.ts';
import type { StoreStats } from '../prophet/client/prophet-link.ts';
import type { NodeConfig } from './node-config.ts';
import type { NodePorts } from './node-ports.ts';

export interface NodeStoreOptions {
  readonly ports: NodePorts;
  readonly config: NodeConfig;
  readonly kindOf: KindOf;
  readonly addressBook: AddressBook;
  readonly listener: StoreListener;
  readonly onDiskLevel: () => void;
}

/**
 * Heartbeat 150 ms, lease 1 s, election 1.3 to 2 s (ADR 0009). An idle shard hibernates after 3 s
 * (ADR 0018).
 */
const TIMING = {
  tickMs: 50,
  heartbeatTicks: 3,
  electionTicks: 20,
  // The first tick may follow a message at once, so 27 ticks last at least 1.3 s.
  silenceTicks: 27,
  quietTicks: 60,
  skipsCommitBroadcast: true,
};
/**
 * How long a node that is out of space keeps writing, so that it can report the reason to Prophet.
 */
const FINAL_REPORT_MS = 300;

export class NodeStore {
  readonly disk: DiskWatch;
  readonly store: Store;
  readonly #options: NodeStoreOptions;

  constructor(options: NodeStoreOptions) {
    const { ports, config } = options;
    this.#options = options;
    this.disk = new DiskWatch({
      ...ports,
      ballastBytes: config.ballastBytes,
      thresholds: config.diskThresholds ?? DEFAULT_DISK_THRESHOLDS,
      onLevel: (level) => this.#diskIsAt(level),
      onOutOfSpace: (isOut) => this.#diskIsOutOfSpace(isOut),
      pendingBytes: () => this.store.pendingBytes(),
    });
    this.store = new Store({
      ...ports,
      random: fork(ports.random),
      timing: { ...TIMING, quietTicks: config.quietTicks ?? TIMING.quietTicks },
      limits: config.replicaLimits ?? {},
      kindOf: options.kindOf,
      runsProphet: config.roles.isProphet,
      onBulkBytes: ports.onRestoredBytes,
      space: this.disk.account,
      memoryAllowanceBytes: config.indexMemoryBytes,
      scrubIntervalMs: config.scrubIntervalMs,
      listener: options.listener,
      send: (envelope) => {
        const address = this.#addressOf(envelope.shardId, envelope.to);
        if (address !== undefined) ports.transport.send(address, envelope);
      },
      streamSnapshot: async ({ shardId, replica }, snapshot) => {
        const address = this.#addressOf(shardId, replica);
        if (address === undefined) throw new Error(`Store ${replica.storeId} has no address yet`);
        await ports.transport.sendSnapshot(address, { toStoreId: replica.storeId, ...snapshot });
      },
      termPeers: {
        confirm: async (storeId, value, deadline) => {
          const { response } = await this.#call(storeId, { case: 'confirmTerms', value }, deadline);
          return response.case === 'confirmTerms' ? response.value.confirmed : [];
        },
      },
      readIndexPeers: {
        ask: async (storeId, value, deadline) => {
          const { response } = await this.#call(storeId, { case: 'readIndex', value }, deadline);
          return response.case === 'readIndex' ? response.value.indexes : [];
        },
      },
    });
  }

  #call(toStoreId: StoreId, request: PeerQuestion, deadline: number): Promise<PeerResponse> {
    const { addressBook, ports } = this.#options;
    const address = addressBook.addressOf(toStoreId);
    if (address === undefined)
      throw new MatrixError('UNAVAILABLE', `Store ${toStoreId} has no address yet`);
    return ports.transport.call(address, { request }, { toStoreId, deadline });
  }

  peerLost(address: string): void {
    this.#options.addressBook.markLost(address);
    this.store.peerLost((shardId, peer) => this.#addressOf(shardId, peer) === address);
  }

  /** Transfers all leaderships before a shutdown, and takes no new ones. */
  handOver(): Promise<void> {
    return handOverForShutdown(this.store.context);
  }

  measure(): StoreStats {
    const { sending, receiving } = this.store.snapshots;
    const { space, level } = this.disk;
    const snapshots = { snapshotsSending: sending, snapshotsReceiving: receiving };
    const memory = {
      memoryBytes: this.store.memory.neededBytes,
      memoryAllowanceBytes: this.#options.config.indexMemoryBytes ?? 0,
    };
    const delayMs = Math.max(1, Math.round(this.store.delay.delayMs));
    return { ...space, diskLevel: level, delayMs, ...snapshots, ...memory };
  }

  #diskIsAt(level: DiskLevel): void {
    this.store.diskIsAt(level);
    this.#options.onDiskLevel();
    if (level === 'exhausted')
      handOverOnce(this.store.context).catch(this.#options.listener.onFatal);
  }

  #diskIsOutOfSpace(isOut: boolean): void {
    if (isOut) this.#stopWriting().catch(this.#options.listener.onFatal);
    else this.store.resume();
  }

  /** Notifies Prophet, transfers leaderships, and stops writing before a write can hit ENOSPC. */
  async #stopWriting(): Promise<void> {
    const { context } = this.store;
    await Promise.all([handOverOnce(context), sleep(context.clock, FINAL_REPORT_MS)]);
    if (this.disk.isOutOfSpace) this.store.suspend();
  }

  /** Members of Prophet's group are found by their replica id, all others by their store. */
  #addressOf(
    shardId: number,
    replica: Pick<ReplicaDescriptor, 'replicaId' | 'storeId'>,
  ): string | undefined {
    if (shardId === PROPHET_SHARD)
      return this.#options.addressBook.memberAddress(replica.replicaId);
    return this.#options.addressBook.addressOf(replica.storeId);
  }
}
