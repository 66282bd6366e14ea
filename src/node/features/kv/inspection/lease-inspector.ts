// Lists leases across shards, and finds the current keys of one. Each read of a shard is
// linearizable, but several of them are not a snapshot.

import { isSameLease, type LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { compareBytes, keyAfter, prefixEnd } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import type { Router } from '../../../core/routing/router.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import { type Leases, ownCall } from '../expiry/leases.ts';
import { RANGE_LIMITS } from '../keys/range-requests.ts';
import type { KvContext, LeaseKeys, LeasePage, ListLeasesRequest } from '../kv-service.ts';
import { exactly } from '../state/expiry/lease-table.ts';
import { leaseNotFound } from '../transactions/transact-operation.ts';
import {
  bytesOf,
  type LeaseRead,
  PAGE_BYTES_MAX,
  READ_LEASES,
  type StoredLease,
} from './read-leases.ts';

export interface InspectorPorts {
  readonly router: Pick<Router, 'attempts'>;
  readonly leases: Pick<Leases, 'isStale'>;
}

export class LeaseInspector {
  readonly #ports: InspectorPorts;

  constructor(ports: InspectorPorts) {
    this.#ports = ports;
  }

  async list({ prefix, from, limit }: ListLeasesRequest, call: CallContext): Promise<LeasePage> {
    const fixed = { end: prefixEnd(prefix), withBindings: false, budget: call.budget };
    const leases: StoredLease[] = [];
    let next: LeaseId | undefined = from ?? { name: prefix, version: 0 };
    let bytes = 0;
    for (let reads = 0; next !== undefined && reads < RANGE_LIMITS.scanShards; reads += 1) {
      const read: LeaseRead = { ...fixed, from: next, limit: limit - leases.length };
      try {
        const page = await this.#ports.router.attempts(READ_LEASES, read, call).run();
        leases.push(...page.leases);
        bytes += bytesOf(page.leases);
        next = page.next;
      } catch (error) {
        if (leases.length === 0 || !(error instanceof MatrixError)) throw error;
        // The leases so far are a valid page. The request for the next page hits the error.
        break;
      }
      if (leases.length >= limit || bytes >= PAGE_BYTES_MAX) break;
    }
    return { leases, next };
  }

  async show(id: LeaseId, call: KvContext): Promise<LeaseKeys> {
    const { bindings, ...lease } = await this.#read(id, call);
    // Keys that the caller may not read are not checked, because an error could name them.
    const readable = bindings.filter(({ key }) => call.mayRead?.(key) ?? true);
    const stale = new Set<string>();
    await visitAll(readable, async (binding) => {
      if (await this.#ports.leases.isStale(binding, ownCall(call))) stale.add(exactly(binding));
    });
    // A key also looks stale if it was put under this lease again meanwhile. It then has a new
    // binding.
    const latest = stale.size === 0 ? bindings : (await this.#read(id, call)).bindings;
    const keys = latest
      .filter((binding) => !stale.has(exactly(binding)))
      .map(({ key }) => key)
      .filter((key) => call.mayRead?.(key) ?? true);
    return { ...lease, keys: keys.sort(compareBytes) };
  }

  async #read(id: LeaseId, call: CallContext): Promise<StoredLease> {
    const { budget } = call;
    const read = { from: id, end: keyAfter(id.name), limit: 1, withBindings: true, budget };
    const [lease] = (await this.#ports.router.attempts(READ_LEASES, read, call).run()).leases;
    if (lease === undefined || !isSameLease(lease.id, id)) throw leaseNotFound();
    return lease;
  }
}
