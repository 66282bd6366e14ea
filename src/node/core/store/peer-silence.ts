// Detects a hung or unreachable store once for all shards (ADR 0009). A store that leads a local
// replica sends some Raft message in every heartbeat interval, even if all its shards hibernate.

import { forgetOldest } from '../../../lib/collections/forget-oldest.ts';
import { NO_ID, type StoreId } from '../../../lib/kernel/ids.ts';
import type { Tick } from '../raft/raft.ts';

export interface PeerSilenceOptions {
  readonly silenceTicks: number;
  /** Called once for each silence. */
  readonly onSilent: (storeId: StoreId) => void;
}

interface Peer {
  ticksSinceContact: number;
  isSilent: boolean;
}

/** The followers of a silent store's leaders campaign within this many ticks. */
export const CAMPAIGN_TICKS_MAX = 2;
/** Beyond this limit, the store that made contact first is forgotten until its next message. */
const PEERS_MAX = 10_000;

export class PeerSilence {
  readonly #options: PeerSilenceOptions;
  readonly #peers = new Map<StoreId, Peer>();

  constructor(options: PeerSilenceOptions) {
    this.#options = options;
  }

  /** A Raft message proves that the sender's store loop and disk are working (ADR 0012). */
  recordContact(storeId: StoreId): void {
    // Prophet's members send no store id.
    if (storeId === NO_ID) return;
    const peer = this.#peer(storeId);
    peer.ticksSinceContact = 0;
    peer.isSilent = false;
  }

  /** Makes a store count as silent for this long already, until its next message. */
  markSilent(storeId: StoreId, ticks: number): void {
    const peer = this.#peer(storeId);
    peer.ticksSinceContact = ticks;
    peer.isSilent = true;
  }

  /** True if the store is silent, and has sent nothing for at least `ticksMin`. */
  isSilent(storeId: StoreId, ticksMin = 0): boolean {
    const peer = this.#peers.get(storeId);
    return peer?.isSilent === true && peer.ticksSinceContact >= ticksMin;
  }

  tick({ ticks, graceTicks }: Tick): void {
    const { silenceTicks, onSilent } = this.#options;
    for (const [storeId, peer] of this.#peers) {
      peer.ticksSinceContact += ticks;
      if (peer.isSilent || peer.ticksSinceContact < silenceTicks + graceTicks) continue;
      peer.isSilent = true;
      onSilent(storeId);
    }
  }

  #peer(storeId: StoreId): Peer {
    const known = this.#peers.get(storeId);
    if (known !== undefined) return known;
    const peer = { ticksSinceContact: 0, isSilent: false };
    this.#peers.set(storeId, peer);
    forgetOldest(this.#peers, PEERS_MAX);
    return peer;
  }
}
