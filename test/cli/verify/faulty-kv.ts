// An in-memory store with one deliberate bug, served through a node's real APIs. Tests use it to
// show that `mkv verify` detects the bug.

import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  KeyTouch,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../../src/lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import type { WatchRequest, WatchResult } from '../../../src/lib/api/kv/watch-types.ts';
import { EMPTY, type KeyRange, toMapKey } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type {
  DeleteRequest,
  GrantRequest,
  KvService,
  Lease,
  PutRequest,
} from '../../../src/node/features/kv/kv-service.ts';
import type { MemoryKv } from '../../../src/node/server/testing/memory-services.ts';

export const BUGS = [
  'a stale read',
  'a lost write',
  'a doubled write',
  'two swaps from one version',
  'a rejected write that is applied',
] as const;

/** The bugs that each invariant workload must detect. */
export const INVARIANT_BUGS = [
  ['transfers', 'half a batch'],
  ['lock', 'an ignored check'],
  ['mirror', 'a repeated event'],
  ['counter', 'a doubled increment'],
  ['counter', 'half a batch of increments'],
  ['counter', 'a touch that loses an increment'],
  ['counter', 'a touch that creates its key'],
  ['counter', 'an expiry despite a touch'],
] as const;

export type Bug = (typeof BUGS)[number] | (typeof INVARIANT_BUGS)[number][1];

/** The bug affects every n-th call. All other calls are correct. */
const EVERY = 20;

export class FaultyKv implements KvService {
  readonly #kv: MemoryKv;
  readonly #bug: Bug;
  /** The first value of each key. */
  readonly #first = new Map<string, GetResult>();
  #calls = 0;

  constructor(kv: MemoryKv, bug: Bug) {
    this.#kv = kv;
    this.#bug = bug;
  }

  async get(key: Uint8Array, context: CallContext): Promise<GetResult> {
    const now = await this.#kv.get(key, context);
    const first = this.#first.get(toMapKey(key)) ?? now;
    if (first.found) this.#first.set(toMapKey(key), first);
    return this.#happens('a stale read') ? first : now;
  }

  async put(request: PutRequest, context: CallContext): Promise<WriteResult> {
    if (this.#happens('a lost write')) {
      const before = await this.#kv.get(request.key, context);
      const result = await this.#kv.put(request, context);
      if (result.applied && before.found) {
        await this.#kv.put({ key: request.key, value: before.value }, context);
      }
      return result;
    }
    if (this.#happens('two swaps from one version') && request.precondition?.type === 'version') {
      const { key, value } = request;
      return await this.#kv.put({ key, value, precondition: { type: 'present' } }, context);
    }
    const result = await this.#kv.put(request, context);
    if (result.applied && this.#happens('a doubled write')) await this.#kv.put(request, context);
    if (result.applied && this.#happens('a rejected write that is applied')) {
      throw new MatrixError('UNAVAILABLE', 'Nothing was written');
    }
    return result;
  }

  delete(request: DeleteRequest, context: CallContext): Promise<WriteResult> {
    return this.#kv.delete(request, context);
  }

  async batch(writes: readonly BatchEntry[], context: CallContext): Promise<BatchResult> {
    const [first, second, ...others] = writes;
    if (first?.type === 'touch') return await this.#touch(first, context);
    if (first?.type === 'increment') {
      if (this.#happens('a doubled increment')) await this.#kv.batch(writes, context);
      if (second !== undefined && this.#happens('half a batch of increments')) {
        await this.#kv.batch([first], context);
        throw new MatrixError('OUTCOME_UNKNOWN', 'The coordinator is gone');
      }
    }
    const isPair = first !== undefined && second !== undefined && others.length === 0;
    const skipsFirst =
      isPair &&
      (first.type === 'check'
        ? this.#bug === 'an ignored check'
        : first.type === 'put' && this.#happens('half a batch'));
    if (!skipsFirst) return await this.#kv.batch(writes, context);
    const { applied, results } = await this.#kv.batch([second], context);
    return { applied, results: [...results, ...results] };
  }

  grant(request: GrantRequest, context: CallContext): Promise<Lease> {
    return this.#kv.grant(request, context);
  }

  renew(id: LeaseId, context: CallContext): Promise<Lease> {
    return this.#kv.renew(id, context);
  }

  readonly deleteRange: KvService['deleteRange'] = (...call) => this.#kv.deleteRange(...call);
  readonly commit: KvService['commit'] = (...call) => this.#kv.commit(...call);
  readonly read: KvService['read'] = (...call) => this.#kv.read(...call);
  readonly openSnapshot: KvService['openSnapshot'] = (...call) => this.#kv.openSnapshot(...call);
  readonly renewSnapshot: KvService['renewSnapshot'] = (...call) => this.#kv.renewSnapshot(...call);
  readonly closeSnapshot: KvService['closeSnapshot'] = (...call) => this.#kv.closeSnapshot(...call);
  readonly listLeases: KvService['listLeases'] = (...call) => this.#kv.listLeases(...call);
  readonly showLease: KvService['showLease'] = (...call) => this.#kv.showLease(...call);

  revoke(id: LeaseId, context: CallContext): Promise<void> {
    return this.#kv.revoke(id, context);
  }

  async watch(request: WatchRequest, context: CallContext): Promise<WatchResult> {
    const result = await this.#kv.watch(request, context);
    if (!this.#happens('a repeated event')) return result;
    return { ...result, events: [...result.events, ...result.events] };
  }

  count(range: KeyRange, context: CallContext): Promise<CountResult> {
    return this.#kv.count(range, context);
  }

  scan(request: ScanRequest, context: CallContext): Promise<ScanResult> {
    return this.#kv.scan(request, context);
  }

  async #touch(touch: KeyTouch, context: CallContext): Promise<BatchResult> {
    const { key, ttlMs } = touch;
    const { found } = await this.#kv.get(key, context);
    if (!found && this.#happens('a touch that creates its key')) {
      await this.#kv.put({ key, value: EMPTY }, context);
    }
    const result = await this.#kv.batch([touch], context);
    if (found && ttlMs === undefined && this.#happens('a touch that loses an increment')) {
      await this.#kv.batch([{ type: 'increment', key, by: -1n }], context);
    }
    if (ttlMs !== undefined && this.#happens('an expiry despite a touch')) {
      await this.#kv.delete({ key }, context);
    }
    return result;
  }

  #happens(bug: Bug): boolean {
    if (bug !== this.#bug) return false;
    this.#calls += 1;
    return this.#calls % EVERY === 0;
  }
}
