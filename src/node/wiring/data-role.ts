// What a node with the role `data` runs beside its store: the registration and heartbeats with
// Prophet, and the background jobs that call other stores.

import { fork, type Random } from '../../lib/kernel/random.ts';
import { ConsistencyChecker } from '../integrity/consistency-check/consistency-checker.ts';
import { createHashCaller } from '../integrity/consistency-check/hash-calls.ts';
import type { OwnIdentity } from '../integrity/disk-identity/own-identity.ts';
import {
  StaleReplicas,
  type StaleReplicasOptions,
} from '../integrity/stale-replicas/stale-replicas.ts';
import type { ProphetService } from '../prophet/client/prophet-calls.ts';
import { ProphetLink, type StoreStats } from '../prophet/client/prophet-link.ts';
import type { SplitAdvice } from '../prophet/protocol.ts';
import type { NodeConfig } from './node-config.ts';
import type { NodePorts } from './node-ports.ts';
import type { NodeStore } from './node-store.ts';

export interface DataRoleOptions extends Omit<StaleReplicasOptions, 'prophet'> {
  readonly ports: NodePorts;
  readonly config: NodeConfig;
  readonly random: Random;
  readonly prophet: ProphetService;
  readonly identity: OwnIdentity;
  readonly storage: NodeStore;
  readonly supportedVersion: number;
  /** Further jobs, which start once Prophet has registered the store. */
  readonly jobs: () => readonly Job[];
  readonly load: () => Pick<StoreStats, 'loads' | 'hasIdleCpu' | 'isCpuBound'>;
  readonly onSplitAdvice: (advice: SplitAdvice) => void;
  readonly onDraining: (isDraining: boolean) => void;
  /** Prophet has rejected the store permanently. */
  readonly onEnded: (error: unknown) => void;
}

export interface Job {
  start(): void;
  close(): void;
}

export class DataRole {
  readonly link: ProphetLink;
  readonly staleReplicas: StaleReplicas;
  readonly #options: DataRoleOptions;
  readonly #jobs: () => readonly Job[];
  #isClosed = false;

  constructor(options: DataRoleOptions) {
    const { ports, config, identity, storage } = options;
    this.#options = options;
    this.link = new ProphetLink({
      ...options,
      random: fork(ports.random),
      descriptor: {
        id: identity.storeId,
        name: config.name,
        address: config.advertise,
        httpAddress: config.httpAdvertise,
        version: config.version,
        labels: config.labels,
        isProphetMember: config.roles.isProphet,
      },
      measure: async () => ({ ...(await storage.measure()), ...options.load() }),
      onStoreUpdates: ({
        stores,
        fullStoreIds,
        isDraining,
        splitParts = 0,
        splitObstacle = '',
      }) => {
        ports.transport.learn(stores);
        storage.store.learnFullStores(fullStoreIds);
        options.onDraining(isDraining);
        options.onSplitAdvice({ splitParts, splitObstacle });
      },
      onFatal: options.onEnded,
    });
    this.staleReplicas = new StaleReplicas(options);
    const checker = new ConsistencyChecker({
      ...options,
      random: fork(options.random),
      hashes: storage.store.hashes,
      caller: createHashCaller(options),
      intervalMs: config.hashCheckIntervalMs,
      isUrgent: config.isUpgraded,
    });
    this.#jobs = () => [this.staleReplicas, checker, ...options.jobs()];
  }

  /**
   * Registers the store with Prophet, which assigns its id once. Then it starts the heartbeats and
   * the jobs, and calls `onJoined`, unless it was closed meanwhile.
   */
  async join(onJoined: () => void): Promise<void> {
    const {
      observer,
      identity,
      storage: { store },
    } = this.#options;
    const { storeId, initialShards } = await this.link.register();
    if (this.#isClosed) return;
    if (identity.storeId !== storeId) {
      await identity.become(storeId);
      observer.log.info({ store: storeId }, 'Store id assigned');
    }
    store.identify(storeId);
    for (const meta of initialShards) await store.createInitial(meta);
    if (this.#isClosed) return;
    this.link.start(store);
    for (const job of this.#jobs()) job.start();
    onJoined();
  }

  close(): void {
    this.#isClosed = true;
    this.link.close();
    for (const job of this.#jobs()) job.close();
  }
}
