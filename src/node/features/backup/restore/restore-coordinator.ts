// Serves the calls of a restore on any node. It keeps no state: the shards do (restore-state.ts).
//
// The first shard, which holds the lowest keys, begins first and finishes last. It therefore
// decides between concurrent restores, and a finished first shard proves that all are finished.

import type { CountResult } from '../../../../lib/api/kv/kv-types.ts';
import type { Policy } from '../../../../lib/auth/policy.ts';
import type { PolicyService } from '../../../../lib/auth/policy-service.ts';
import type { CallOptions } from '../../../../lib/backup/api/call-options.ts';
import type {
  BeginRestore,
  RestoreService,
  RestoreStatus,
} from '../../../../lib/backup/api/restore-service.ts';
import { EMPTY, endsAfter, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { NATIVE_END } from '../../../../lib/kernel/native-range.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { ignoreCallFailure, REPORT_TIMEOUT_MS } from '../../../core/routing/fan-out.ts';
import type { Router } from '../../../core/routing/router.ts';
import type { ProphetService } from '../../../prophet/client/prophet-calls.ts';
import { RangeRequests } from '../../kv/keys/range-requests.ts';
import { entriesBefore, firstKeyOf } from '../../kv/state/restore/loaded-entries.ts';
import { belongsTo, isRestoring, type ShardPhase } from '../../kv/state/restore/restore-state.ts';
import { checkBackupId, checkLoad, checkSplitKeys, checkVersionFloor } from './restore-checks.ts';
import { RESTORE } from './restore-operation.ts';
import type { RestoreCall, RestoreOutcome } from './restore-requests.ts';
import { type Walk, walkShards } from './shard-walk.ts';

export interface RestoreCoordinatorOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly prophet: Pick<ProphetService, 'routes'>;
  readonly router: Pick<Router, 'find' | 'attempts'>;
  readonly policyAdmin: Pick<PolicyService, 'change'>;
  readonly valueBytesMax: number;
  readonly awaitsRestore: boolean;
  /** Runs before the cluster opens to clients, and again if the restore is resumed. */
  readonly beforeFinish: (options: CallOptions) => Promise<void>;
}

type WalkOptions = CallOptions & Pick<Walk, 'until'>;

const INSPECT: RestoreCall = { action: 'inspect' };

export class RestoreCoordinator implements RestoreService {
  readonly #options: RestoreCoordinatorOptions;

  constructor(options: RestoreCoordinatorOptions) {
    this.#options = options;
  }

  async status(options: CallOptions): Promise<RestoreStatus> {
    const status = await this.#status(options);
    return this.#options.awaitsRestore ? { ...status, awaited: true } : status;
  }

  /** Asks only the first shard, whose version is above the floor of a restore that has begun. */
  async origin(options: CallOptions): Promise<{ isRestored: boolean; lastVersion: number }> {
    const { state, lastVersion } = await this.#send(EMPTY, { call: INSPECT, options });
    const isAwaited = this.#options.awaitsRestore && state.phase === 'unwritten';
    return { isRestored: isAwaited || 'backupId' in state, lastVersion };
  }

  async begin(request: BeginRestore, options: CallOptions): Promise<void> {
    const { backupId, versionFloor } = request;
    checkBackupId(backupId);
    checkVersionFloor(versionFloor);
    const call: RestoreCall = { action: 'begin', backupId, versionFloor };
    // Inspect all shards first, so that a cluster in use never rejects clients, even briefly.
    await this.#rejectIfWritten(await this.#walk(INSPECT, options), options);
    const first = await this.#send(EMPTY, { call, options });
    const isFirstOurs = belongsTo(first.state, backupId);
    const states = [first.state, ...(isFirstOurs ? await this.#rest(first, call, options) : [])];
    if (states.some(isWritten)) {
      await this.#rejectIfWritten(await this.#walk(INSPECT, options), options);
    }
    for (const state of states) requirePart(state, backupId);
    this.#options.observer.log.info({ backupId, versionFloor }, 'Restore has begun');
  }

  async split(backupId: string, keys: readonly Uint8Array[], options: CallOptions): Promise<void> {
    checkBackupId(backupId);
    checkSplitKeys(keys);
    let rest = keys;
    for (let [key] = rest; key !== undefined; [key] = rest) {
      const call: RestoreCall = { action: 'split', backupId, keys: rest };
      const { state, end } = await this.#send(key, { call, options });
      requireRestoring(state, backupId);
      rest = rest.filter((other) => !endsAfter(end, other));
    }
  }

  async load(backupId: string, entries: Uint8Array, options: CallOptions): Promise<void> {
    checkBackupId(backupId);
    checkLoad(entries, this.#options.valueBytesMax);
    for (let rest = entries; rest.length > 0;) {
      const key = firstKeyOf(rest);
      const route = await this.#options.router.find(key, options.deadline);
      const part = entriesBefore(rest, route.end);
      const call: RestoreCall = { action: 'load', backupId, entries: part };
      const { state, end } = await this.#send(key, { call, options });
      requireRestoring(state, backupId);
      // The shard ends earlier than its route if it has been split.
      const isWhole = end.length === 0 || !endsAfter(route.end, end);
      rest = rest.subarray((isWhole ? part : entriesBefore(part, end)).length);
    }
  }

  async count(backupId: string, range: KeyRange, options: CallOptions): Promise<CountResult> {
    checkBackupId(backupId);
    return await new RangeRequests(this.#options).count(range, options, backupId);
  }

  async loadPolicy(backupId: string, policy: Policy, options: CallOptions): Promise<void> {
    checkBackupId(backupId);
    const { state } = await this.#send(EMPTY, { call: INSPECT, options });
    requireRestoring(state, backupId);
    const { revision: _, ...items } = policy;
    await this.#options.policyAdmin.change({ type: 'merge', ...items }, options);
  }

  async finish(backupId: string, options: CallOptions): Promise<void> {
    checkBackupId(backupId);
    const first = await this.#send(EMPTY, { call: INSPECT, options });
    requirePart(first.state, backupId);
    // No shard may open to clients unless `begin` has reached every shard.
    for (const state of await this.#rest(first, INSPECT, options)) requirePart(state, backupId);
    if (isRestoring(first.state)) await this.#options.beforeFinish(options);
    const call: RestoreCall = { action: 'finish', backupId };
    await this.#rest(first, call, options);
    await this.#finishFirst(first.end, { call, options });
    this.#options.observer.log.info({ backupId }, 'Restore has finished');
  }

  /**
   * Finishes the keys below `end`. The call names the end that it expects, because the first shard
   * may have been split, and then its other parts must finish before it.
   */
  async #finishFirst(end: Uint8Array, sent: Sent): Promise<void> {
    for (let expected = end; ;) {
      const first = await this.#send(EMPTY, { ...sent, call: { ...sent.call, end: expected } });
      if (!isRestoring(first.state)) return;
      await this.#rest(first, sent.call, sent.options);
      expected = first.end;
    }
  }

  async #status(options: CallOptions): Promise<RestoreStatus> {
    const first = await this.#send(EMPTY, { call: INSPECT, options });
    const { state } = first;
    if (state.phase === 'written') return { state: 'in-use' };
    if (state.phase === 'finished') return { state: 'restored', backupId: state.backupId };
    const until = 'backupId' in state ? isFinished : isWritten;
    const isFound = (await this.#rest(first, INSPECT, { ...options, until })).some(until);
    if (!('backupId' in state)) return { state: isFound ? 'in-use' : 'empty' };
    return { state: isFound ? 'finishing' : 'restoring', backupId: state.backupId };
  }

  /**
   * A written shard never begins, so no restore can succeed any more. Shards that have begun are
   * then opened again, unless a part of a backup would become visible.
   */
  async #rejectIfWritten(states: readonly ShardPhase[], options: CallOptions): Promise<void> {
    if (!states.some(isWritten)) return;
    const begun = states.find(isRestoring);
    const hasData = states.some(({ phase }) => phase === 'loading' || phase === 'finished');
    if (begun !== undefined && !hasData) {
      const call: RestoreCall = { action: 'abort', backupId: begun.backupId };
      // The first shard goes last, so that the status stays `restoring` after an interruption.
      await this.#rest(await this.#send(EMPTY, { call: INSPECT, options }), call, options);
      await this.#walk(call, options);
    }
    throw notRestoring({ phase: 'written' });
  }

  async #walk(call: RestoreCall, options: CallOptions): Promise<readonly ShardPhase[]> {
    const first = await this.#send(EMPTY, { call, options });
    return [first.state, ...(await this.#rest(first, call, options))];
  }

  /** Runs the call on all shards after the first. */
  async #rest(
    first: RestoreOutcome,
    call: RestoreCall,
    { until, ...options }: WalkOptions,
  ): Promise<readonly ShardPhase[]> {
    if (first.end.length === 0) return [];
    const { clock, prophet } = this.#options;
    const deadline = Math.min(options.deadline, clock.now() + REPORT_TIMEOUT_MS);
    const request = { start: first.end, end: NATIVE_END, limit: 0 };
    const known = await prophet.routes(request, deadline).catch(ignoreCallFailure);
    return await walkShards(first.end, {
      boundaries: known?.routes.map(({ shard }) => shard.start) ?? [],
      visit: (key) => this.#send(key, { call, options }),
      ...(until && { until }),
    });
  }

  #send(key: Uint8Array, { call, options }: Sent<RestoreCall>): Promise<RestoreOutcome> {
    return this.#options.router.attempts(RESTORE, { key, call }, options).run();
  }
}

interface Sent<Call = Extract<RestoreCall, { readonly action: 'finish' }>> {
  readonly call: Call;
  readonly options: CallOptions;
}

function isWritten({ phase }: ShardPhase): boolean {
  return phase === 'written';
}

function isFinished({ phase }: ShardPhase): boolean {
  return phase === 'finished';
}

function requirePart(state: ShardPhase, backupId: string): void {
  if (!belongsTo(state, backupId)) throw notRestoring(state);
}

function requireRestoring(state: ShardPhase, backupId: string): void {
  if (!isRestoring(state) || !belongsTo(state, backupId)) throw notRestoring(state);
}

function notRestoring(state: ShardPhase): MatrixError {
  return new MatrixError('PRECONDITION_FAILED', describe(state));
}

function describe(state: ShardPhase): string {
  switch (state.phase) {
    case 'unwritten':
      return 'The restore has not begun';
    case 'written':
      return 'The cluster has already applied writes: a restore needs a new cluster';
    case 'finished':
      return `The cluster has already been restored from backup ${state.backupId}`;
    default:
      return `The cluster is being restored from another backup, ${state.backupId}: resume that restore, or use a new cluster`;
  }
}
