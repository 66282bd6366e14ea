// The commands that Prophet's leader proposes without a request: it stores the configuration,
// bootstraps the first shards, reserves ids, persists changed shards and completes drains. Each
// task checks in every round whether it is due and has at most one proposal in flight, so a failed
// proposal needs no retry logic.

import type { Clock } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import type { Leadership } from './leadership.ts';
import { isRegistered, isServing } from './policies/placement.ts';
import { farApart } from './policies/siblings.ts';
import type { ProphetConfig } from './prophet-config.ts';
import { LIMITS } from './prophet-config.ts';
import type { RecoveryDecision } from './protocol.ts';
import { describeTooFew, storesLeft } from './state/command-checks.ts';
import type { Command } from './state/commands.ts';
import type { ProphetMachine } from './state/prophet-machine.ts';
import type { StoreRecord } from './state/records.ts';
import { successorOf } from './state/succession.ts';
import type { StoreInfo } from './view/cluster-info.ts';

export interface HousekeepingOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly machine: ProphetMachine;
  readonly config: ProphetConfig;
  readonly clusterId: string;
  readonly recovery?: RecoveryDecision | undefined;
  readonly propose: (command: Command, deadline: number) => Promise<number>;
}

export class Housekeeping {
  readonly #options: HousekeepingOptions;
  /** The command types that have a proposal in flight. */
  readonly #pending = new Set<Command['type']>();
  #shardsWrittenAt = Number.NEGATIVE_INFINITY;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
  }

  /** Proposes the decision of an offline recovery to Prophet's group (ADR 0017). */
  recover(): void {
    const { recovery, machine, config } = this.#options;
    if (recovery === undefined) return;
    const { clusterId, isBootstrapped, maxReplicas } = machine.state.cluster;
    // If Prophet's data was lost, the stored `maxReplicas` is a placeholder. Replace it first.
    if (clusterId !== '' && !isBootstrapped && maxReplicas !== config.maxReplicas)
      this.#propose({ type: 'put-config', clusterId, maxReplicas: config.maxReplicas });
    else this.#propose({ type: 'recover', ...recovery });
  }

  run(leadership: Leadership): void {
    this.#keepConfig(leadership);
    this.#bootstrap(leadership);
    this.#keepIds(leadership);
    this.#writeShards(leadership);
    this.#drainReplaced(leadership);
    this.#endDrains(leadership);
  }

  /** Replicates `--max-replicas`. Once the cluster has shards, all members must agree on it. */
  #keepConfig(leadership: Leadership): void {
    const { machine, config, clusterId, observer } = this.#options;
    const { maxReplicas } = config;
    const { maxReplicas: from, isBootstrapped } = machine.state.cluster;
    if (from === maxReplicas) return;
    const isInUse = isBootstrapped && from > 0;
    if (isInUse && !leadership.memberOptions.mayChangeFactor()) return;
    this.#propose({ type: 'put-config', clusterId, maxReplicas }, () => {
      if (isInUse) observer.log.info({ from, to: maxReplicas }, 'Replication factor changed');
    });
  }

  /**
   * Waits for enough stores, then creates the first shards on `maxReplicas` of them, spread over as
   * many zones and hosts as possible.
   */
  #bootstrap(leadership: Leadership): void {
    const { machine, config } = this.#options;
    const { cluster } = machine.state;
    if (cluster.isBootstrapped || cluster.maxReplicas === 0) return;
    const candidates = this.#firstStores(leadership);
    if (candidates.length < config.bootstrapExpect) return;
    const chosen = farApart(candidates, cluster.maxReplicas);
    // Require a live majority: a shard without a leader could not move to other stores later.
    if (2 * chosen.filter(isServing).length <= chosen.length) return;
    const storeIds = chosen.map((store) => store.id).sort((a, b) => a - b);
    this.#propose({ type: 'bootstrap', storeIds, splitKeys: config.initialSplitKeys });
  }

  /**
   * The stores that are up, followed by registered but unreachable stores if too few are up. The
   * nodes of those stores have already reported ready. Waiting for one that has since crashed would
   * let a minority block the bootstrap indefinitely.
   */
  #firstStores(leadership: Leadership): readonly StoreInfo[] {
    const { config, clock } = this.#options;
    const stores = [...leadership.cluster(clock.now()).stores.values()].sort((a, b) => a.id - b.id);
    const up = stores.filter(isServing);
    if (up.length >= config.bootstrapExpect) return up;
    return [...up, ...stores.filter((store) => isRegistered(store) && !isServing(store))];
  }

  #keepIds(leadership: Leadership): void {
    if (!leadership.needsIds()) return;
    const count = LIMITS.idPoolRefill;
    this.#propose({ type: 'extend-ids', count }, (first) => leadership.takeIds(first, count));
  }

  #writeShards(leadership: Leadership): void {
    const now = this.#options.clock.now();
    if (now - this.#shardsWrittenAt < LIMITS.shardFlushMs) return;
    const shards = leadership.unwrittenShards();
    const shardIds = [...leadership.heartbeats.mergedIds].slice(0, LIMITS.shardsPerProposal);
    if (shards.length + shardIds.length === 0) return;
    this.#shardsWrittenAt = now;
    if (shards.length > 0) this.#propose({ type: 'put-shards', shards });
    // Deletions go after the writes, so that the next leader rarely finds a gap in the routes.
    if (shardIds.length > 0) this.#propose({ type: 'delete-shards', shardIds });
  }

  /**
   * Starts draining a store whose node came back with another disk, once its replicas have been
   * re-replicated. The store is already empty, and is then removed like any other drained store.
   */
  #drainReplaced(leadership: Leadership): void {
    const { state } = this.#options.machine;
    if (!leadership.heartbeats.isComplete()) return;
    for (const store of state.stores.values()) {
      if (store.state !== 'serving' || successorOf(state, store) === undefined) continue;
      if (leadership.registrations.isAdmittedLast(store)) continue;
      const others = storesLeft(state, store.id).length;
      if (describeTooFew(store.id, state.cluster.maxReplicas, others) !== '') continue;
      if (!this.#isEmpty(store, leadership)) continue;
      this.#propose({ type: 'set-store-state', storeId: store.id, state: 'draining' });
    }
  }

  /**
   * Removes a drained store only after every shard has reported and none has a replica on it.
   * Enough other stores must also be alive, because the drained store may be needed if another one
   * failed during the drain. That condition does not apply to a replaced disk, which can hold no
   * replicas.
   */
  #endDrains(leadership: Leadership): void {
    const { machine, clock } = this.#options;
    const stores = [...machine.state.stores.values()];
    const draining = stores.filter((store) => store.state === 'draining');
    if (draining.length === 0 || !leadership.heartbeats.isComplete()) return;
    for (const store of draining) {
      if (!this.#isEmpty(store, leadership)) continue;
      const isReplaced = successorOf(machine.state, store) !== undefined;
      if (!isReplaced && leadership.drainBlocker(store.id, clock.now()) !== '') continue;
      this.#propose({ type: 'set-store-state', storeId: store.id, state: 'removed' }, () =>
        this.#options.observer.log.info({ store: store.id }, 'Store drained and removed'),
      );
    }
  }

  #isEmpty(store: StoreRecord, leadership: Leadership): boolean {
    const { heartbeats } = leadership;
    const now = this.#options.clock.now();
    const { state } = this.#options.machine;
    const liveness = heartbeats.liveness(store.id, now);
    const reportsEmpty = liveness === 'up' && heartbeats.hasReportedEmpty(store.id);
    const isGone = liveness === 'down' || successorOf(state, store) !== undefined;
    if (!reportsEmpty && !isGone) return false;
    const held = leadership.cluster(now).shards.heldBy(store.id);
    return held.size === 0 && !leadership.routes().hasGap();
  }

  #propose(command: Command, whenDone: (value: number) => void = () => {}): void {
    if (this.#pending.has(command.type)) return;
    this.#pending.add(command.type);
    const { clock, observer, propose } = this.#options;
    propose(command, clock.now() + LIMITS.proposalMs)
      .then(whenDone, (error: unknown) => {
        const { code, text } = MatrixError.from(error);
        observer.log.warn({ command: command.type, code, text }, 'Prophet proposal failed');
      })
      .finally(() => this.#pending.delete(command.type));
  }
}
