// Grants, renews and revokes leases, and deletes the keys of those that have ended (ADR 0051). A
// lease and its keys may be in different shards, and any node can do any of this.

import { LEASE_KEY_BYTES_MAX, LEASE_KEYS_MAX } from '../../../../lib/api/kv/kv-limits.ts';
import type { BatchEntry, ScanRequest, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import { type LeaseId, withSecret } from '../../../../lib/api/kv/lease-id.ts';
import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import { keyAfter } from '../../../../lib/kernel/bytes.ts';
import { inPart, MatrixError } from '../../../../lib/kernel/errors.ts';
import { NO_ID, type ShardId } from '../../../../lib/kernel/ids.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import type { GrantRequest, KvContext, Lease } from '../kv-service.ts';
import { type Binding, PENDING_VERSION } from '../state/expiry/expiry-commands.ts';
import type { CommandResult, LeaseEnd } from '../state/results.ts';
import { leaseNotFound, unexpected } from '../transactions/transact-operation.ts';
import { groupByShard, type TransactionContext } from '../transactions/transaction-context.ts';

export interface LeasesOptions
  extends Pick<TransactionContext, 'clock' | 'random' | 'send' | 'known'> {
  /** These two wait for a lock on the key, because its transaction may have bound the key. */
  batch(writes: readonly BatchEntry[], call: CallContext): Promise<unknown>;
  scan(request: ScanRequest, call: CallContext): Promise<ScanResult>;
}

/** The timeout of each background command. The lease's leader starts over after a failure. */
const COMMAND_MS = 5000;
/** The concurrency of one sweep. It is low because a store sweeps many leases at once. */
const SHARDS_AT_ONCE = 4;
const KEYS_AT_ONCE = 8;
const FAILED_SHARDS_MAX = 1000;

export class Leases {
  readonly #options: LeasesOptions;
  /** The shards in which a sweep failed recently. Background sweeps skip them to avoid delay. */
  readonly #failed = new Map<ShardId, { readonly untilMs: number; readonly error: MatrixError }>();

  constructor(options: LeasesOptions) {
    this.#options = options;
  }

  async grant(request: GrantRequest, call: CallContext): Promise<Lease> {
    const { ttlMs, hasSecret } = request;
    const name = hasSecret === true ? withSecret(request.name, this.#options.random) : request.name;
    return leaseOf(name, await this.#options.send({ type: 'grant', key: name, ttlMs }, call).run());
  }

  async renew(lease: LeaseId, call: CallContext): Promise<Lease> {
    return leaseOf(lease.name, await this.#options.send({ type: 'renew', lease }, call).run());
  }

  async revoke(lease: LeaseId, call: KvContext): Promise<void> {
    const result = await this.#end(lease, call);
    // A lease is dropped only after its keys are deleted, so nothing remains to do.
    if (result.type === 'lease-not-found') return;
    if (result.type !== 'lease-ended') throw unexpected(result);
    await this.sweep(lease, result, ownCall(call)).catch((error: unknown) => {
      throw error instanceof MatrixError ? inPart(error) : error;
    });
  }

  /**
   * Deletes the keys of an ended lease, and then the lease. An unavailable shard or a stuck lock
   * blocks only its own keys. `call` is set if a client is waiting for the sweep.
   */
  async sweep(
    lease: LeaseId,
    { isExpired, bindings }: LeaseEnd,
    call?: CallContext,
  ): Promise<void> {
    const { clock, send, known } = this.#options;
    const next = (): CallContext =>
      call ?? { deadline: clock.now() + COMMAND_MS, whenStalled: 'fail' };
    let failure: MatrixError | undefined;
    const remove = async (binding: Binding): Promise<void> => {
      try {
        const sweep = { boundVersion: binding.version, isExpired };
        await this.#options.batch([{ type: 'delete', key: binding.key, sweep }], next());
      } catch (error) {
        if (!isStuck(error)) throw error;
        failure = error;
      }
    };
    const sweepShard = async (group: readonly Binding[]): Promise<void> => {
      const shardId = (group[0] && known(group[0].key)?.id) ?? NO_ID;
      const failed = call === undefined ? this.#failed.get(shardId) : undefined;
      if (failed !== undefined && clock.now() < failed.untilMs) {
        failure = failed.error;
        return;
      }
      // One sweep tries the shard again, while the others keep skipping it.
      if (failed !== undefined) this.#skip(shardId, failed.error);
      try {
        await visitAll(group, remove, call === undefined ? KEYS_AT_ONCE : undefined);
        this.#failed.delete(shardId);
      } catch (error) {
        if (!(error instanceof MatrixError)) throw error;
        failure = error;
        if (call === undefined) this.#skip(shardId, error);
      }
    };
    await visitAll(groupByShard(this.#options, bindings), sweepShard, SHARDS_AT_ONCE);
    if (failure !== undefined) throw failure;
    await send({ type: 'drop', lease }, next()).run();
  }

  /** Removes the bindings whose keys have another version. Throws TOO_LARGE if there is none. */
  async prune(lease: LeaseId, bindings: readonly Binding[], call: CallContext): Promise<void> {
    const stale: Binding[] = [];
    let failure: MatrixError | undefined;
    await visitAll(bindings, async (binding) => {
      try {
        const isStale = await this.isStale(binding, { ...ownCall(call), whenStalled: 'fail' });
        if (isStale) stale.push(binding);
      } catch (error) {
        if (!isStuck(error)) throw error;
        failure = error;
      }
    });
    if (stale.length === 0 && failure !== undefined) throw failure;
    if (stale.length === 0) {
      const text = `A lease can have at most ${LEASE_KEYS_MAX} keys, of ${LEASE_KEY_BYTES_MAX} bytes in total: use more leases, or TTLs`;
      throw new MatrixError('TOO_LARGE', text);
    }
    await this.#options.send({ type: 'prune', lease, bindings: stale }, ownCall(call)).run();
  }

  /** Whether the key was deleted, or written again without keeping the lease. */
  async isStale({ key, version }: Binding, call: CallContext): Promise<boolean> {
    if (version === PENDING_VERSION) return false;
    const scan = { start: key, end: keyAfter(key), limit: 1, reverse: false, keysOnly: true };
    const { items } = await this.#options.scan(scan, call);
    return (items[0]?.boundVersion ?? items[0]?.version) !== version;
  }

  /** Ends the lease. Throws a denial if that would delete a key that the caller may not write. */
  async #end(lease: LeaseId, call: KvContext): Promise<CommandResult> {
    const { send } = this.#options;
    const { writable } = call;
    for (;;) {
      const writablePrefixes = writable?.prefixes ?? [];
      const attempts = send({ type: 'revoke', lease, writablePrefixes }, call);
      const result = await attempts.run();
      if (result.type !== 'lease-forbidden' || writable === undefined) return result;
      // The bindings include stale ones, whose keys the revocation would not delete.
      const { bindings } = result;
      const areStale: boolean[] = [];
      await visitAll(bindings, async (binding) => {
        areStale.push(await this.isStale(binding, ownCall(call)));
      });
      if (areStale.includes(false)) {
        throw attempts.mayHaveApplied ? inPart(writable.deny()) : writable.deny();
      }
      await send({ type: 'prune', lease, bindings }, ownCall(call)).run();
    }
  }

  #skip(shardId: ShardId, error: MatrixError): void {
    this.#failed.set(shardId, { untilMs: this.#options.clock.now() + COMMAND_MS, error });
    forgetOldest(this.#failed, FAILED_SHARDS_MAX);
  }
}

function isStuck(error: unknown): error is MatrixError {
  return error instanceof MatrixError && error.hint?.isStuck === true;
}

/** A context without the caller's session and budget. It reports no routes to the caller. */
export function ownCall({ deadline, signal }: CallContext): CallContext {
  return signal === undefined ? { deadline } : { deadline, signal };
}

function leaseOf(name: Uint8Array, result: CommandResult): Lease {
  if (result.type === 'lease-not-found') throw leaseNotFound();
  if (result.type !== 'lease') throw unexpected(result);
  return { id: { name, version: result.version }, ttlMs: result.ttlMs };
}
