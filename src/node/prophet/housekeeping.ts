// What Prophet's leader writes of its own accord: the configuration, the first shards, a window of
// ids, changed shards, and the end of a drain. Each duty looks whether it is due, proposes at most
// one command at a time, and is looked at again in the next round: failures need no further care.

import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { Observer } from '../../kernel/observer.ts';
import { replicaOn } from '../shard/model/shard-meta.ts';
import type { Leadership } from './leadership.ts';
import { isServing } from './policies/placement.ts';
import { farApart } from './policies/siblings.ts';
import type { ProphetConfig } from './prophet-config.ts';
import { LIMITS } from './prophet-config.ts';
import type { RecoveryDecision } from './protocol.ts';
import { describeTooFew, storesLeft } from './state/command-checks.ts';
import type { Command } from './state/commands.ts';
import type { ProphetMachine } from './state/prophet-machine.ts';
import type { StoreRecord } from './state/records.ts';
import { successorOf } from './state/succession.ts';
import type { StoreInfo } from './view/cluster-view.ts';

export interface HousekeepingOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly machine: ProphetMachine;
  readonly config: ProphetConfig;
  readonly clusterId: string;
  readonly recovery: RecoveryDecision | undefined;
  readonly propose: (command: Command, deadline: number) => Promise<number>;
}

export class Housekeeping {
  readonly #options: HousekeepingOptions;
  /** Kinds of commands that are being proposed right now. */
  readonly #pending = new Set<Command['type']>();
  #shardsWrittenAt = Number.NEGATIVE_INFINITY;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
  }

  /** Tells the group what was decided while none of its members ran (ADR 0017). */
  recover(): void {
    const { recovery } = this.#options;
    if (recovery !== undefined) this.#propose({ type: 'recover', ...recovery });
  }

  /** Begins whatever is due. */
  run(leadership: Leadership): void {
    this.#keepConfig();
    this.#bootstrap(leadership);
    this.#keepIds(leadership);
    this.#writeShards(leadership);
    this.#giveUpReplaced(leadership);
    this.#endDrains(leadership);
  }

  /** The leader's configuration wins over what earlier leaders wrote. */
  #keepConfig(): void {
    const { machine, config, clusterId } = this.#options;
    const { maxReplicas } = config;
    if (machine.state.cluster.maxReplicas === maxReplicas) return;
    this.#propose({ type: 'put-config', clusterId, maxReplicas });
  }

  /**
   * Waits for enough stores, then makes the first shards on as many as are wanted, in as
   * many zones and on as many hosts as these stores are.
   */
  #bootstrap(leadership: Leadership): void {
    const { machine, config } = this.#options;
    const { cluster } = machine.state;
    if (cluster.isBootstrapped || cluster.maxReplicas === 0) return;
    const candidates = this.#firstStores(leadership);
    if (candidates.length < config.bootstrapExpect) return;
    const chosen = farApart(candidates, cluster.maxReplicas);
    // A shard that cannot elect cannot be moved to stores that come later, either.
    if (2 * chosen.filter(isServing).length <= chosen.length) return;
    const storeIds = chosen.map((store) => store.id).sort((a, b) => a - b);
    this.#propose({ type: 'bootstrap', storeIds, splitKeys: config.initialSplitKeys });
  }

  /**
   * Those that are up and, if they are too few, behind them those that registered and are silent.
   * Their nodes have said that they are ready: to wait for one that has died since would let a
   * minority keep the cluster from ever serving.
   */
  #firstStores(leadership: Leadership): readonly StoreInfo[] {
    const { config, clock } = this.#options;
    const stores = [...leadership.cluster(clock.now()).stores.values()].sort((a, b) => a.id - b.id);
    const up = stores.filter(isServing);
    if (up.length >= config.bootstrapExpect) return up;
    const registered = stores.filter(({ state, isReplaced }) => state === 'serving' && !isReplaced);
    return [...up, ...registered.filter((store) => !isServing(store))];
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
    if (shards.length === 0) return;
    this.#shardsWrittenAt = now;
    this.#propose({ type: 'put-shards', shards });
  }

  /**
   * A store whose name has come back with another disk is removed once its replicas are made up
   * for, by the same two commands as any other: drained, as there is nothing left there, and
   * removed.
   */
  #giveUpReplaced(leadership: Leadership): void {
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
   * A drained store is removed only on first-hand knowledge that no shard has a replica there, and
   * only while enough others live: one that died since the drain began may need the place. A disk
   * that was replaced has no place to give.
   */
  #endDrains(leadership: Leadership): void {
    const { machine, clock } = this.#options;
    const stores = [...machine.state.stores.values()];
    const draining = stores.filter((store) => store.state === 'draining');
    if (draining.length === 0 || !leadership.heartbeats.isComplete()) return;
    for (const store of draining) {
      if (!this.#isEmpty(store, leadership)) continue;
      const isReplaced = successorOf(machine.state, store) !== undefined;
      if (!isReplaced && leadership.objectionToDrain(store.id, clock.now()) !== '') continue;
      this.#propose({ type: 'set-store-state', storeId: store.id, state: 'removed' }, () =>
        this.#options.observer.log.info({ store: store.id }, 'Store is drained and removed'),
      );
    }
  }

  #isEmpty(store: StoreRecord, { heartbeats }: Leadership): boolean {
    const { state } = this.#options.machine;
    const liveness = heartbeats.liveness(store.id, this.#options.clock.now());
    const saysEmpty = liveness === 'up' && heartbeats.saysItIsEmpty(store.id);
    const isGone = liveness === 'down' || successorOf(state, store) !== undefined;
    if (!saysEmpty && !isGone) return false;
    const holds = (id: number): boolean => {
      const meta = heartbeats.meta(id);
      return meta !== undefined && replicaOn(meta, store.id) !== undefined;
    };
    if ([...state.shards.keys()].some(holds)) return false;
    return ![...heartbeats.reported()].some((status) => holds(status.meta.id));
  }

  #propose(command: Command, whenDone: (value: number) => void = () => {}): void {
    if (this.#pending.has(command.type)) return;
    this.#pending.add(command.type);
    const { clock, observer, propose } = this.#options;
    propose(command, clock.now() + LIMITS.proposalMs)
      .then(whenDone, (error: unknown) => {
        const { code, text } = MatrixError.from(error);
        observer.log.warn({ command: command.type, code, text }, 'Command of Prophet failed');
      })
      .finally(() => this.#pending.delete(command.type));
  }
}
