// Counts what each keyspace uses of this node: requests and watches where a client calls, and
// thread time and memory also where a replica is. The leader adds how full the keyspace is.
//
// A client can name any keyspace, so counting never opens an account. That takes a local replica
// or a response of the keyspace's leader, and the account is closed when both are missing.

import type { KeyspaceLimit } from '../../../../lib/api/keyspace/keyspace-fullness.ts';
import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { type Clock, every, type Timer } from '../../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { Metrics, Observer } from '../../../../lib/kernel/observer.ts';
import type { KeyspaceReport } from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import { ShardAccess, type ShardAccessOptions } from '../../../core/store/shard-access.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { isGone } from '../state/lifecycle.ts';
import { Account } from './account.ts';

export interface UsageMeterOptions extends ShardAccessOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly reachedLimits: (leader: Replica<KeyspaceMachine>) => KeyspaceLimit[];
}

interface Counted {
  readonly replica: Replica<KeyspaceMachine>;
  readonly keyspace: string;
  /** The part of the replica's `applyMs` that is counted. */
  applyMs: number;
}

/** A report covers the previous period and the current one. */
const PERIOD_MS = 5000;
/** An account closes after this many silent periods: a node without a replica sees no deletion. */
const SILENT_PERIODS_MAX = 12;

export class UsageMeter implements ShardService<KeyspaceMachine> {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly #clock: Clock;
  readonly #metrics: Metrics;
  readonly #reachedLimits: UsageMeterOptions['reachedLimits'];
  readonly #shards: ShardAccess<KeyspaceMachine>;
  readonly #accounts = new Map<string, Account>();
  readonly #counted = new Map<ShardId, Counted>();
  #previousPeriodAt: number;
  #currentPeriodAt: number;

  constructor(options: UsageMeterOptions) {
    this.kind = options.kind;
    this.#clock = options.clock;
    this.#metrics = options.observer.metrics;
    this.#reachedLimits = options.reachedLimits;
    this.#shards = new ShardAccess(options.kind, options);
    this.#currentPeriodAt = options.clock.now();
    this.#previousPeriodAt = this.#currentPeriodAt - PERIOD_MS;
  }

  /** The keyspace's leader has just shown that it exists. */
  confirm(keyspace: string): void {
    this.#open(keyspace).silentPeriods = 0;
  }

  addRequest(keyspace: string): void {
    this.#accounts.get(keyspace)?.requests.add(1);
  }

  /** Adds time spent outside the state machine. The replica measures the apply time itself. */
  addThreadTime(keyspace: string, ms: number): void {
    this.#accounts.get(keyspace)?.threadSeconds.add(ms / 1000);
  }

  /** May reopen the account: the leader has confirmed the watch, but maybe long ago. */
  addWatches(keyspace: string, count: 1 | -1): void {
    this.#open(keyspace).watches += count;
  }

  report(): readonly KeyspaceReport[] {
    this.#visitReplicas();
    const windowMs = Math.round(this.#clock.now() - this.#previousPeriodAt);
    return Array.from(this.#accounts.values(), (account) => account.report(windowMs));
  }

  publishGauges(): void {
    this.#visitReplicas();
    for (const account of this.#accounts.values()) account.publishGauges();
  }

  start(): readonly Timer[] {
    return [every(this.#clock, PERIOD_MS, () => this.#endPeriod())];
  }

  onTick(replica: Replica<KeyspaceMachine>): void {
    this.#visit(replica);
  }

  /** A deleted keyspace's shard is usually dropped before the next visit. */
  onDropped(shardId: ShardId): void {
    const counted = this.#counted.get(shardId);
    this.#counted.delete(shardId);
    if (counted && isGone(counted.replica.machine.state)) this.#close(counted.keyspace);
  }

  #endPeriod(): void {
    this.#visitReplicas();
    this.#previousPeriodAt = this.#currentPeriodAt;
    this.#currentPeriodAt = this.#clock.now();
    for (const [keyspace, account] of this.#accounts) {
      account.endPeriod();
      if (account.silentPeriods > SILENT_PERIODS_MAX) this.#close(keyspace);
    }
  }

  #visitReplicas(): void {
    // Reset first, so that a replica that has left this node leaves no stale values.
    for (const account of this.#accounts.values()) {
      account.memoryBytes = 0;
      account.fullness = undefined;
    }
    for (const replica of this.#shards.all()) {
      const { machine, isLeader } = replica;
      const account = this.#accounts.get(this.#visit(replica));
      if (account === undefined || !isLeader || !machine.isOpen) continue;
      const shares = machine.sharesOf(machine.charged);
      account.fullness = { shares, limits: this.#reachedLimits(replica) };
    }
  }

  /** Updates the account from the replica, and returns the keyspace's name. */
  #visit(replica: Replica<KeyspaceMachine>): string {
    const { machine, applyMs } = replica;
    let counted = this.#counted.get(replica.shardId);
    if (counted?.replica !== replica) {
      const keyspace = must(keyspaceOf(replica.meta), 'The shard of a keyspace must name it');
      counted = { replica, keyspace, applyMs: 0 };
      this.#counted.set(replica.shardId, counted);
    }
    const { keyspace } = counted;
    if (isGone(machine.state)) this.#close(keyspace);
    else {
      const account = this.#open(keyspace);
      account.silentPeriods = 0;
      account.memoryBytes = machine.memoryBytes;
      account.threadSeconds.add((applyMs - counted.applyMs) / 1000);
    }
    counted.applyMs = applyMs;
    return keyspace;
  }

  #open(keyspace: string): Account {
    let account = this.#accounts.get(keyspace);
    if (account === undefined) {
      account = new Account(keyspace, this.#metrics);
      this.#accounts.set(keyspace, account);
    }
    return account;
  }

  /** An account stays until its watches have ended, because they still take memory. */
  #close(keyspace: string): void {
    const account = this.#accounts.get(keyspace);
    if (account === undefined || account.watches > 0) return;
    account.forgetSeries();
    this.#accounts.delete(keyspace);
  }
}
