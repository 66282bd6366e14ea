// Keeps renewing the leases in the target etcd of a live move, because etcd cannot pause them.

import type { KeyspaceLease } from '../../../../lib/api/keyspace/keyspace-service.ts';
import { type Clock, every, type Timer } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { EtcdClient } from '../etcd-client.ts';

const TICK_MS = 200;
const RENEWALS_PER_TTL = 3;

export class EtcdLeases implements Disposable {
  /** The TTL of each lease in seconds. */
  readonly ttls = new Map<bigint, number>();
  readonly #etcd: EtcdClient;
  readonly #timer: Timer;
  #isRenewing = false;

  constructor(etcd: EtcdClient, clock: Clock) {
    this.#etcd = etcd;
    let lastAt = clock.now();
    this.#timer = every(clock, TICK_MS, () => {
      if (this.#isRenewing) return;
      const [from, to] = [lastAt, clock.now()];
      lastAt = to;
      void this.#renewDue(from, to);
    });
  }

  async load(): Promise<void> {
    const leases = await this.#etcd.leases();
    this.ttls.clear();
    for (const { id, ttlSeconds } of leases) this.ttls.set(id, ttlSeconds);
    await this.renewAll();
  }

  async grant(leases: readonly KeyspaceLease[]): Promise<void> {
    // Renewals must begin before the last of many leases is granted.
    for (const { id, ttlSeconds } of leases) this.ttls.set(id, ttlSeconds);
    await this.#etcd.grant(leases);
  }

  async revoke(ids: readonly bigint[]): Promise<void> {
    await this.#etcd.revoke(ids);
    for (const id of ids) this.ttls.delete(id);
  }

  /** Fails with UNAVAILABLE if a lease has expired, so that the move copies its keys again. */
  async renewAll(): Promise<void> {
    if (await this.#etcd.renew([...this.ttls.keys()])) return;
    const text = `${this.#etcd.description} has ended a lease that was not renewed in time`;
    throw new MatrixError('UNAVAILABLE', text);
  }

  [Symbol.dispose](): void {
    this.#timer.cancel();
  }

  /** A lease is due whenever the clock passes a multiple of its period. */
  async #renewDue(from: number, to: number): Promise<void> {
    const due: bigint[] = [];
    for (const [id, ttlSeconds] of this.ttls) {
      const periodMs = (ttlSeconds * 1000) / RENEWALS_PER_TTL;
      if (Math.floor(to / periodMs) > Math.floor(from / periodMs)) due.push(id);
    }
    this.#isRenewing = true;
    // `renewAll` reveals a lease that has expired because of a failure here.
    await this.#etcd.renew(due).catch(() => {});
    this.#isRenewing = false;
  }
}
