// Sets and clears the record that all nodes have run with `--auth` (ADR 0081). A change is durable
// on this node first, and handshakes carry it to the others. Each change follows a call to every
// node, whose handshake brings this node up to date.

import type { Unprotected } from '../../../lib/api/admin/auth.ts';
import { type Clock, every, sleep, type Timer } from '../../../lib/kernel/clock.ts';
import { PROTECTION_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import type { ClusterFacts, MemberAddress } from '../../../lib/kernel/cluster/membership.ts';
import { nextProtection } from '../../../lib/kernel/cluster/protection.ts';
import type { AuthStatusResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { Protection } from '../../access/protection.ts';
import {
  type Collected,
  collect,
  type FanOutOptions,
  ignoreCallFailure,
  REPORT_TIMEOUT_MS,
} from '../../core/routing/fan-out.ts';
import type { AddressBook } from '../../prophet/client/address-book.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';

export interface ProtectionChangesOptions extends FanOutOptions {
  readonly clock: Clock;
  readonly addressBook: AddressBook;
  readonly protection: Protection;
  /** The local member of Prophet, which rejects calls unless it leads. Absent without `--auth`. */
  readonly member: Pick<ProphetService, 'stores'> | undefined;
  /** The facts that are durable. */
  readonly facts: () => ClusterFacts;
  /** Resolves when the facts are durable and announced. */
  readonly learn: (facts: ClusterFacts) => Promise<void>;
}

type Report = Pick<AuthStatusResponse, 'protection' | 'wantsProtection'>;

const CHECK_MS = 1000;
/** How often the nodes are asked whether they have stored a change, and the pause before each. */
const CONFIRMATIONS = 5;
const CONFIRM_MS = 100;

export class ProtectionChanges {
  readonly #options: ProtectionChangesOptions;
  #timer: Timer | undefined;
  #isChecking = false;

  constructor(options: ProtectionChangesOptions) {
    this.#options = options;
  }

  get isSet(): boolean {
    return this.#options.protection.isSet;
  }

  report(): Report {
    const { facts, protection } = this.#options;
    return { protection: facts().protection ?? 0, wantsProtection: protection.isWanted };
  }

  /** From now on, sets the record when this node leads Prophet and all nodes agree. */
  start(): void {
    const { clock, member, protection } = this.#options;
    if (member === undefined) return;
    this.#timer = every(clock, CHECK_MS, () => {
      if (this.#isChecking || protection.isSet || !protection.isWanted) return;
      this.#isChecking = true;
      void this.#setIfAllAgree(member)
        .catch(ignoreCallFailure)
        .finally(() => {
          this.#isChecking = false;
        });
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** Needs no Prophet leader. Also keeps a record that is not set yet from being set. */
  async clear(): Promise<Unprotected> {
    const { clock, addressBook, facts, learn } = this.#options;
    const nodes = [...addressBook.members, ...addressBook.stores];
    const before = await this.#ask(nodes);
    const known = [this.report(), ...before.reports].map((report) => report.protection);
    const protection = nextProtection(Math.max(...known), 'cleared');
    if (facts().clusterVersion < PROTECTION_VERSION) return { pendingNodes: [] };
    await learn({ ...facts(), protection });
    let pending = nodes.filter(({ name }) => !before.unreachable.includes(name));
    for (let round = 0; round < CONFIRMATIONS && pending.length > 0; round += 1) {
      await sleep(clock, CONFIRM_MS);
      const { unreachable } = await this.#ask(pending, protection);
      pending = pending.filter(({ name }) => unreachable.includes(name));
    }
    const names = [...before.unreachable, ...pending.map(({ name }) => name)];
    return { pendingNodes: [...new Set(names)].sort() };
  }

  async #setIfAllAgree(member: Pick<ProphetService, 'stores'>): Promise<void> {
    const { clock, addressBook, facts, learn, protection } = this.#options;
    if (facts().clusterVersion < PROTECTION_VERSION) return;
    const { stores } = await member.stores({}, clock.now() + CHECK_MS);
    const present = stores.filter(({ state, address }) => state !== 'removed' && address !== '');
    if (present.length === 0) return;
    const { reports, unreachable } = await this.#ask([...addressBook.members, ...present]);
    if (unreachable.length > 0 || reports.some(({ wantsProtection }) => !wantsProtection)) return;
    if (protection.isSet || !protection.isWanted) return;
    await learn({ ...facts(), protection: nextProtection(this.report().protection, 'set') });
  }

  /** A node whose record is older than `protectionMin` counts as unreachable. */
  #ask(nodes: readonly MemberAddress[], protectionMin = 0): Promise<Collected<Report>> {
    return collect(this.#options, {
      nodes,
      request: { case: 'authStatus', value: {} },
      deadline: this.#options.clock.now() + REPORT_TIMEOUT_MS,
      read: (response, { name }) => {
        // Another node may have taken over the address.
        if (response.case !== 'authStatus' || response.value.name !== name) return undefined;
        return response.value.protection >= protectionMin ? response.value : undefined;
      },
    });
  }
}
