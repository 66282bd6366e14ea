// Closes connections to other nodes whose verification no longer holds: the peer's certificate has
// expired, or an authority that was trusted during the handshake has left ca.crt. The dialing node
// reconnects, and both ends verify again. Only a few connections are closed at a time, so that a
// node never loses all its peers at once.

import type { Socket } from 'node:net';
import { type Clock, every, type Timer } from '../../../lib/kernel/clock.ts';
import type { Logger } from '../../../lib/kernel/observer.ts';

export interface Verification {
  /** When the peer's certificate expires. */
  readonly notAfter: number;
  /** The fingerprints of the authorities that were trusted. */
  readonly authorities: readonly string[];
}

export interface PeerConnectionsOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** The fingerprints of the authorities that are trusted now. */
  readonly authorities: () => readonly string[];
}

const SWEEP_INTERVAL_MS = 500;
/** The share of the connections that one sweep may close, rounded up. */
const SWEEP_SHARE = 0.1;

export class PeerConnections {
  readonly #options: PeerConnectionsOptions;
  readonly #open = new Map<Socket, Verification>();
  readonly #timer: Timer;

  constructor(options: PeerConnectionsOptions) {
    this.#options = options;
    this.#timer = every(options.clock, SWEEP_INTERVAL_MS, () => this.#sweep());
  }

  add(socket: Socket, verification: Verification): void {
    if (socket.destroyed) return;
    this.#open.set(socket, verification);
    socket.once('close', () => this.#open.delete(socket));
  }

  close(): void {
    this.#timer.cancel();
  }

  #sweep(): void {
    let allowed = Math.ceil(this.#open.size * SWEEP_SHARE);
    for (const [socket, verification] of this.#open) {
      const reason = this.#problemOf(verification);
      if (reason === undefined) continue;
      const fields = { address: socket.remoteAddress, reason };
      this.#options.log.info(fields, 'Closing a peer connection to verify the peer again');
      socket.destroy();
      allowed -= 1;
      if (allowed === 0) return;
    }
  }

  #problemOf({ notAfter, authorities }: Verification): string | undefined {
    if (this.#options.clock.wallNow() > notAfter) return 'Its certificate has expired';
    const trusted = this.#options.authorities();
    if (authorities === trusted || authorities.every((one) => trusted.includes(one))) return;
    return 'An authority was removed from ca.crt';
  }
}
