// Turns what Prophet's leader observes and decides during one term into events.

import { unreachable } from '../../../lib/kernel/assert.ts';
import { NO_ID, type ReplicaId, type ShardId, type StoreId } from '../../../lib/kernel/ids.ts';
import { formatDuration } from '../../../lib/kernel/quantity.ts';
import { replicaById, type ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { OperatorListener } from '../operators/operators.ts';
import { addedTo, type Plan } from '../operators/plan.ts';
import type { ProphetConfig } from '../prophet-config.ts';
import type { ProphetState } from '../state/command-checks.ts';
import type { ClusterInfo, ShardInfo, StoreInfo } from '../view/cluster-info.ts';
import { EVENTS_MAX, type NewEvent } from './event-log.ts';

export interface EventRecorderOptions {
  readonly machine: { readonly state: ProphetState };
  readonly config: Pick<ProphetConfig, 'storeDisconnectedMs' | 'storeDownMs' | 'circuitBreakerMs'>;
  readonly record: (event: NewEvent) => void;
}

type StoreCondition = Pick<StoreInfo, 'state' | 'liveness'>;

const VERBS = {
  add: { started: 'Adding', finished: 'Added' },
  move: { started: 'Moving', finished: 'Moved' },
  promote: { started: 'Promoting', finished: 'Promoted' },
  remove: { started: 'Removing', finished: 'Removed' },
  replace: { started: 'Replacing', finished: 'Replaced' },
  transfer: { started: 'Transferring', finished: 'Transferred' },
} as const;

/** A placement operation in words: "move" and "a replica of shard 5 from store 1 to store 4". */
interface Action {
  readonly verb: keyof typeof VERBS;
  readonly object: string;
}

/** The ids that a store has allocated for a split. */
interface ExpectedSplit {
  readonly first: number;
  readonly count: number;
  readonly reason: string;
}

const REASON_LENGTH_MAX = 200;

export class EventRecorder implements OperatorListener {
  readonly #options: EventRecorderOptions;
  /** The condition of each store in the previous round. */
  readonly #stores = new Map<StoreId, StoreCondition>();
  readonly #slow = new Set<StoreId>();
  /** Running operations, described at their start, because a step may remove a named replica. */
  readonly #actions = new Map<ShardId, Action>();
  readonly #splits: ExpectedSplit[] = [];

  constructor(options: EventRecorderOptions) {
    this.#options = options;
    // A new leader assumes that every store is up, as `Heartbeats` does.
    for (const { id, state } of options.machine.state.stores.values()) {
      this.#stores.set(id, { state, liveness: 'up' });
    }
  }

  elected(name: string, term: number): void {
    const message = `${name} became Prophet's leader in term ${term}`;
    this.#options.record({ type: 'prophet-elected', message });
  }

  /** Records how the stores have changed since the previous call. */
  compareStores({ stores }: ClusterInfo): void {
    for (const store of stores.values()) {
      const { id, state, liveness } = store;
      this.#comparePace(store);
      const before = this.#stores.get(id);
      if (before?.state === state && before.liveness === liveness) continue;
      this.#stores.set(id, { state, liveness });
      if (before === undefined) {
        this.#recordStore(id, { type: 'store-joined', message: 'joined the cluster' });
      } else if (before.state !== state) {
        this.#recordStore(id, LIFECYCLE_EVENTS[state]);
      }
      if (state !== 'removed' && (before?.liveness ?? 'up') !== liveness) {
        this.#recordStore(id, this.#livenessEvent(stores.get(id)));
      }
    }
  }

  #comparePace({ id, pace, delayMs, liveness }: StoreInfo): void {
    if (pace === 'slow' && !this.#slow.has(id)) {
      this.#slow.add(id);
      const reason = `Its event loop and disk delay work by ${delayMs} ms, far more than on most stores`;
      this.#recordStore(id, { type: 'store-slow', message: 'is slow', reason });
    } else if (pace !== 'slow' && this.#slow.delete(id) && liveness === 'up') {
      this.#recordStore(id, { type: 'store-recovered', message: 'is no longer slow' });
    }
  }

  /** Remembers the reason of a split, for the event that is recorded when its shards report. */
  expectSplit(split: ExpectedSplit): void {
    this.#splits.push({ ...split, reason: split.reason.slice(0, REASON_LENGTH_MAX) });
    if (this.#splits.length > EVENTS_MAX) this.#splits.shift();
  }

  split(created: ShardId, parent: ShardId): void {
    const message = `Shard ${created} was split off shard ${parent}`;
    const { reason = '' } =
      this.#splits.findLast(({ first, count }) => first <= created && created < first + count) ??
      {};
    this.#options.record({ type: 'shard-split', message, reason, shardId: created });
  }

  merged(source: ShardId, target: ShardId): void {
    const message = `Shard ${source} was merged into shard ${target}`;
    this.#options.record({
      type: 'shard-merged',
      message,
      reason: 'It was cold or empty',
      shardId: target,
    });
  }

  givenUp(name: string, shardId: ShardId): void {
    const message = `Keyspace ${name} was given up`;
    const reason = 'It had lost its quorum';
    this.#options.record({ type: 'keyspace-given-up', message, reason, shardId });
  }

  circuitBreakerChanged(isTripped: boolean): void {
    const { config, record } = this.#options;
    if (isTripped) {
      const message = `Re-replication is paused for up to ${formatDuration(config.circuitBreakerMs)}`;
      const reason = 'Too many stores are unreachable at once, which suggests a network failure';
      record({ type: 'repair-paused', message, reason });
    } else {
      const message = 'Re-replication is no longer paused';
      record({ type: 'repair-resumed', message, reason: 'Enough stores are up again' });
    }
  }

  operationStarted(plan: Plan, shard: ShardInfo): void {
    const action = this.#describe(plan, shard);
    this.#actions.set(plan.shardId, action);
    const message = `${VERBS[action.verb].started} ${action.object}`;
    this.#recordOperation(plan, { type: 'operation-started', message, reason: plan.reason });
  }

  operationEnded(plan: Plan, failure: string): void {
    const action = this.#actions.get(plan.shardId);
    if (action === undefined) return;
    this.#actions.delete(plan.shardId);
    if (failure === '') {
      const message = `${VERBS[action.verb].finished} ${action.object}`;
      this.#recordOperation(plan, { type: 'operation-finished', message, reason: plan.reason });
    } else {
      const message = `Did not ${action.verb} ${action.object}`;
      this.#recordOperation(plan, { type: 'operation-failed', message, reason: failure });
    }
  }

  #describe(plan: Plan, { meta, leader }: ShardInfo): Action {
    const shard = `shard ${meta.id}`;
    const home = (replicaId: ReplicaId): string => this.#name(storeOf(meta, replicaId));
    const replace = (deadId: ReplicaId, target: string): Action => ({
      verb: 'replace',
      object: `the replica of ${shard} on ${home(deadId)} with one on ${target}`,
    });
    switch (plan.type) {
      case 'add':
        return { verb: 'add', object: `a replica of ${shard} on ${this.#name(plan.storeId)}` };
      case 'replace':
        return replace(plan.deadId, this.#name(plan.storeId));
      case 'succeed':
        return replace(plan.deadId, home(plan.learnerId));
      case 'move': {
        const route = `from ${home(plan.fromId)} to ${this.#name(plan.storeId)}`;
        return { verb: 'move', object: `a replica of ${shard} ${route}` };
      }
      case 'promote':
        return { verb: 'promote', object: `the learner of ${shard} on ${home(plan.replicaId)}` };
      case 'remove':
        return { verb: 'remove', object: `the replica of ${shard} on ${home(plan.replicaId)}` };
      case 'transfer-leader': {
        const route = `from ${this.#name(leader?.storeId ?? NO_ID)} to ${home(plan.replicaId)}`;
        return { verb: 'transfer', object: `the leadership of ${shard} ${route}` };
      }
      default:
        return unreachable(plan);
    }
  }

  #livenessEvent(store: StoreInfo | undefined): NewEvent {
    const { storeDisconnectedMs, storeDownMs } = this.#options.config;
    const silence = (ms: number): string => `It has sent no heartbeat for ${formatDuration(ms)}`;
    if (store?.liveness === 'disconnected') {
      const reason = silence(storeDisconnectedMs);
      return { type: 'store-disconnected', message: 'is disconnected', reason };
    }
    if (store?.liveness !== 'down') return { type: 'store-up', message: 'is up again' };
    const reason = store.isReplaced ? 'Its node came back with another disk' : silence(storeDownMs);
    return { type: 'store-down', message: 'is down', reason };
  }

  /** The message of `event` is the predicate of a sentence about the store. */
  #recordStore(storeId: StoreId, event: NewEvent): void {
    const message = `${this.#name(storeId).replace('store', 'Store')} ${event.message}`;
    this.#options.record({ ...event, message, storeId });
  }

  #recordOperation(plan: Plan, event: NewEvent): void {
    this.#options.record({ ...event, shardId: plan.shardId, storeId: addedTo(plan) ?? NO_ID });
  }

  /** Names a store with its id too, because a node keeps its name when it gets a new disk. */
  #name(storeId: StoreId): string {
    const name = this.#options.machine.state.stores.get(storeId)?.name;
    return name === undefined ? 'an unknown store' : `store ${storeId} (${name})`;
  }
}

const LIFECYCLE_EVENTS: Readonly<Record<StoreInfo['state'], NewEvent>> = {
  serving: { type: 'store-drain-cancelled', message: 'is back in service' },
  draining: { type: 'store-draining', message: 'is draining' },
  removed: { type: 'store-removed', message: 'was removed', reason: 'Its drain is complete' },
};

function storeOf(meta: ShardMeta, replicaId: ReplicaId): StoreId {
  return replicaById(meta, replicaId)?.storeId ?? NO_ID;
}
