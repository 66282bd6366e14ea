// Counts what each keyspace uses of this node: requests, traffic and watches where a client calls,
// and thread time and memory also where a replica is. The leader adds the size and the limits.
//
// A client can name any keyspace, so counting never opens an account. That takes a local replica
// or a response of the keyspace's leader. The account then stays until the keyspace is deleted,
// because `increase()` is inaccurate for a counter that comes and goes.

import type { KeyspaceLimit } from '../../../../lib/api/keyspace/keyspace-fullness.ts';
import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { type Clock, every, type Timer } from '../../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { Metrics, Observer } from '../../../../lib/kernel/observer.ts';
import type { KeyspaceReport } from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { ignoreCallFailure } from '../../../core/routing/fan-out.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import { ShardAccess, type ShardAccessOptions } from '../../../core/store/shard-access.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { ProphetService } from '../../../prophet/client/prophet-calls.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { isGone } from '../state/lifecycle.ts';
import { Account, type LeaderView } from './account.ts';
import type { TrafficMeter } from './call-traffic.ts';

export interface UsageMeterOptions extends ShardAccessOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly reachedLimits: (leader: Replica<KeyspaceMachine>) => KeyspaceLimit[];
  readonly prophet: Pick<ProphetService, 'listKeyspaces'>;
  readonly failed: (error: unknown) => void;
}

interface Counted {
  readonly replica: Replica<KeyspaceMachine>;
  readonly keyspace: string;
  /** The part of the replica's `applyMs` that is counted. */
  applyMs: number;
}

/** A report covers the previous period and the current one. */
const PERIOD_MS = 5000;
/** A node without a replica sees no deletion, so it asks Prophet after this many silent periods. */
const SILENT_PERIODS_MAX = 12;
/** More than the longest scrape interval that the dashboards support, which is a minute. */
const HELD_PERIODS = 14;

export class UsageMeter implements ShardService<KeyspaceMachine>, TrafficMeter {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly #clock: Clock;
  readonly #metrics: Metrics;
  readonly #options: UsageMeterOptions;
  readonly #shards: ShardAccess<KeyspaceMachine>;
  readonly #accounts = new Map<string, Account>();
  readonly #counted = new Map<ShardId, Counted>();
  #previousPeriodAt: number;
  #currentPeriodAt: number;

  constructor(options: UsageMeterOptions) {
    this.kind = options.kind;
    this.#clock = options.clock;
    this.#metrics = options.observer.metrics;
    this.#options = options;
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

  addTraffic(keyspace: string, receivedBytes: number, sentBytes: number): void {
    const account = this.#accounts.get(keyspace);
    if (account === undefined) return;
    account.receivedBytes += receivedBytes;
    account.sentBytes += sentBytes;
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
    for (const account of this.#accounts.values()) account.endPeriod();
    if (this.#accounts.values().some(isSilent)) this.#closeDeleted().catch(this.#options.failed);
  }

  /** If Prophet does not respond, the next period asks again. */
  async #closeDeleted(): Promise<void> {
    const deadline = this.#clock.now() + PERIOD_MS;
    const catalog = await this.#options.prophet
      .listKeyspaces({}, deadline)
      .catch(ignoreCallFailure);
    if (catalog === undefined) return;
    const names = new Set(catalog.keyspaces.map(({ name }) => name));
    for (const [keyspace, account] of this.#accounts) {
      if (names.has(keyspace)) account.silentPeriods = 0;
      else if (isSilent(account)) this.#close(keyspace);
    }
  }

  #visitReplicas(): void {
    // Reset first, so that a replica that has left this node leaves no stale values.
    for (const account of this.#accounts.values()) {
      account.memoryBytes = 0;
      account.led = undefined;
    }
    for (const replica of this.#shards.all()) {
      const account = this.#accounts.get(this.#visit(replica));
      if (account !== undefined && replica.isLeader && replica.machine.isOpen)
        account.led = this.#viewOf(replica);
    }
  }

  #viewOf(leader: Replica<KeyspaceMachine>): LeaderView {
    const { machine } = leader;
    const { charged, state } = machine;
    return {
      sizeBytes: charged.sizeBytes,
      quotaBytes: state.quotaBytes,
      keys: machine.revisions.keys,
      isReadOnly: state.readOnly,
      shares: machine.sharesOf(charged),
      limits: this.#options.reachedLimits(leader),
    };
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
      account.heldPeriods = 0;
      account.memoryBytes = machine.memoryBytes;
      account.threadSeconds.add((applyMs - counted.applyMs) / 1000);
    }
    counted.applyMs = applyMs;
    return keyspace;
  }

  #open(keyspace: string): Account {
    let account = this.#accounts.get(keyspace);
    if (account === undefined) {
      account = new Account(keyspace, this.#metrics, HELD_PERIODS);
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

function isSilent({ silentPeriods }: Account): boolean {
  return silentPeriods > SILENT_PERIODS_MAX;
}
