// Decides whether a local replica may serve, although its keyspace may have been given up while the
// replica had no leader, or this process did not run (ADR 0072).
//
// A lease begins when Prophet confirms a report that the replica has a leader. So that a keyspace
// keeps serving without Prophet, a replica renews its lease for as long as it has a leader, and a
// restarted one takes over the lease of a peer.

import { SERVING_LEASE_MS } from '../../../../lib/api/keyspace/give-up.ts';
import { NO_ID } from '../../../../lib/kernel/ids.ts';
import { ignoreCallFailure, REPORT_TIMEOUT_MS } from '../../../core/routing/fan-out.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import type { PeerAccess } from '../../../prophet/client/address-book.ts';

export class ServingLeases {
  readonly #options: PeerAccess;
  readonly #endsAt = new WeakMap<Replica, number>();

  constructor(options: PeerAccess) {
    this.#options = options;
  }

  /** The time left of the replica's serving lease, or 0 if it has none. */
  leftMs(replica: Replica): number {
    const endsAt = this.#endsAt.get(replica);
    return endsAt === undefined ? 0 : Math.max(0, endsAt - this.#options.clock.now());
  }

  /** The lease runs from when the request was sent, because the response may have been delayed. */
  grant(replica: Replica, sentAt: number, forMs = SERVING_LEASE_MS): void {
    if (forMs > 0)
      this.#endsAt.set(replica, Math.max(sentAt + forMs, this.#endsAt.get(replica) ?? 0));
  }

  renew(replica: Replica): void {
    if (replica.leader !== NO_ID && this.leftMs(replica) > 0)
      this.grant(replica, this.#options.clock.now());
  }

  /** Does nothing unless the replica has a leader, but no lease. */
  askPeers(replica: Replica): void {
    const { clock, transport, addressBook } = this.#options;
    if (replica.leader === NO_ID || this.leftMs(replica) > 0) return;
    const request = { case: 'servingLease', value: { shardId: replica.shardId } } as const;
    const sentAt = clock.now();
    for (const { replicaId, storeId: toStoreId } of replica.meta.replicas) {
      const address = addressBook.addressOf(toStoreId);
      if (replicaId === replica.replicaId || address === undefined) continue;
      transport
        .call(address, { request }, { toStoreId, deadline: sentAt + REPORT_TIMEOUT_MS })
        .then(({ response }) => {
          if (response.case === 'servingLease') this.grant(replica, sentAt, response.value.leftMs);
        }, ignoreCallFailure);
    }
  }
}
