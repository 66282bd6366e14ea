// This node's identity, on disk and in its handshakes. A change is durable before peers see it.
//
// A process renews its incarnation every minute, so that it can be distinguished from a copy of the
// directory made while it was running, such as a VM snapshot (ADR 0008). Only this module renews
// it. The store registers the new incarnation with Prophet on its next heartbeat (prophet-link.ts),
// and the node announces it to Prophet's members (introductions.ts).

import { type Clock, every, sleep, type Timer } from '../../../lib/kernel/clock.ts';
import { nextStart, type Start } from '../../../lib/kernel/cluster/incarnation.ts';
import { type ClusterFacts, mergeFacts } from '../../../lib/kernel/cluster/membership.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { WriteOperation } from '../../core/storage/engine.ts';
import { identKey, probeKey } from '../../core/storage/keys.ts';
import type { Transport } from '../../core/transport/transport.ts';
import { encodeIdent, type Ident } from './ident.ts';

export interface OwnIdentityOptions {
  readonly ident: Ident;
  readonly clock: Clock;
  readonly random: Random;
  readonly transport: Pick<Transport, 'identify'>;
  /** Resolves once durable. Writes are applied in call order. */
  readonly write: (operations: readonly WriteOperation[]) => Promise<void>;
  /** Overrides the interval between renewals of the incarnation. */
  readonly renewEveryMs?: number | undefined;
}

const RENEW_EVERY_MS = 60_000;
const WITHDRAWAL_MS_MAX = 1_000;

export class OwnIdentity {
  readonly #options: OwnIdentityOptions;
  /** The durable identity, which peers may see. */
  #ident: Ident;
  /** The identity last submitted for writing: the durable one, or newer. */
  #latest: Ident;
  #written: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;

  constructor(options: OwnIdentityOptions) {
    this.#options = options;
    this.#ident = options.ident;
    this.#latest = options.ident;
  }

  get storeId(): StoreId {
    return this.#ident.storeId;
  }

  /** The current incarnation and its predecessors. */
  get start(): Start {
    return this.#ident;
  }

  get nonce(): Uint8Array {
    return this.#ident.nonce;
  }

  /** The facts that are durable. */
  get facts(): ClusterFacts {
    return this.#ident.facts;
  }

  /** The highest cluster version that a peer has stored. It may not be durable on this node yet. */
  get reportedVersion(): number {
    return this.#latest.facts.clusterVersion;
  }

  /** The newest protection record that this node has heard of. It may not be durable yet. */
  get reportedProtection(): number {
    return this.#latest.facts.protection ?? 0;
  }

  /** Resolves when these facts, or newer ones, are durable and announced. */
  learn(received: ClusterFacts): Promise<void> {
    if (mergeFacts(this.facts, received) === this.facts) return Promise.resolve();
    const facts = mergeFacts(this.#latest.facts, received);
    if (facts !== this.#latest.facts) this.#written = this.#change({ ...this.#latest, facts });
    return this.#written;
  }

  announce(): void {
    const firstIncarnation = this.#options.ident.incarnation;
    this.#options.transport.identify({ ...this.#ident, firstIncarnation });
  }

  /** Stores the id that Prophet has assigned to the store. */
  async become(storeId: StoreId): Promise<void> {
    await this.#change({ ...this.#latest, storeId });
  }

  /** Renews the incarnation periodically until `close`. */
  startRenewing(): void {
    const { clock, renewEveryMs = RENEW_EVERY_MS } = this.#options;
    this.#timer = every(clock, renewEveryMs, () => {
      // The previous write is still pending, for example on a stalled disk.
      if (this.#latest !== this.#ident) return;
      // Safe to ignore: a failed write makes the store exit, and a stopping store rejects writes.
      this.renew().catch(() => {});
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** Moves this process to its next incarnation. Resolves when that is durable and announced. */
  async renew(): Promise<void> {
    await this.#change({ ...this.#latest, ...nextStart(this.#latest, this.#options.random) });
  }

  /**
   * Marks this start as rejected. If rejected starts stayed in the history, they would eventually
   * push out the incarnations that identify the directory as a copy. Resolves even if the disk
   * stalls.
   */
  async withdraw(): Promise<void> {
    const { ident, clock } = this.#options;
    this.close();
    this.#latest = { ...this.#latest, earlier: ident.earlier, isVoid: true };
    await Promise.race([this.write().catch(() => {}), sleep(clock, WITHDRAWAL_MS_MAX)]);
  }

  /** Checks that the disk accepts writes. Uses the WAL because a checkpoint stalls all shards. */
  probeDisk(): Promise<void> {
    return this.#options.write([{ type: 'delete', key: probeKey(), inLog: true }]);
  }

  write(): Promise<void> {
    return this.#options.write([
      { type: 'put', key: identKey(), value: encodeIdent(this.#latest) },
    ]);
  }

  async #change(ident: Ident): Promise<void> {
    this.#latest = ident;
    await this.write();
    this.#ident = ident;
    this.announce();
  }
}
