// The ports of `--etcd-listen` on the other stores, for `MemberList`. They are not replicated: the
// nodes ask each other, and remember the ports of a node that is down.

import { type Clock, every, type Timer } from '../../../../lib/kernel/clock.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import type { EtcdPort } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { collect, type FanOutOptions, REPORT_TIMEOUT_MS } from '../../../core/routing/fan-out.ts';
import type { AddressBook } from '../../../prophet/client/address-book.ts';

export interface EtcdPortsOptions extends FanOutOptions {
  readonly clock: Clock;
  readonly addressBook: AddressBook;
  readonly ownPorts: readonly EtcdPort[];
}

const CHECK_MS = 1000;
/** Known ports are fetched again this often, because a node may restart with other ports. */
const CHECKS_PER_REFRESH = 30;

export class EtcdPorts {
  readonly #options: EtcdPortsOptions;
  #known: ReadonlyMap<StoreId, readonly EtcdPort[]> = new Map();
  #refresh: Promise<void> | undefined;
  #timer: Timer | undefined;

  constructor(options: EtcdPortsOptions) {
    this.#options = options;
  }

  get own(): readonly EtcdPort[] {
    return this.#options.ownPorts;
  }

  of(storeId: StoreId): readonly EtcdPort[] {
    return this.#known.get(storeId) ?? [];
  }

  /** A node with etcd ports polls in advance, so that it can later list a node that is down. */
  start(): void {
    if (this.own.length === 0) return;
    let checks = 0;
    this.#timer = every(this.#options.clock, CHECK_MS, () => {
      checks += 1;
      const isDue = checks % CHECKS_PER_REFRESH === 0;
      const wanted = this.#others().filter(({ id }) => isDue || !this.#known.has(id));
      if (wanted.length > 0) void this.#ask(wanted);
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** Asks all stores. Concurrent callers share the calls. */
  refresh(): Promise<void> {
    this.#refresh ??= this.#ask(this.#others()).finally(() => {
      this.#refresh = undefined;
    });
    return this.#refresh;
  }

  async #ask(nodes: AddressBook['stores']): Promise<void> {
    const { reports } = await collect(this.#options, {
      nodes,
      request: { case: 'etcdPorts', value: {} },
      deadline: this.#options.clock.now() + REPORT_TIMEOUT_MS,
      // Another node may have taken over the address.
      read: (response, { name }) =>
        response.case === 'etcdPorts' && response.value.name === name ? response.value : undefined,
    });
    const received = new Map(reports.map(({ name, ports }) => [name, ports]));
    const known = new Map<StoreId, readonly EtcdPort[]>();
    for (const { id, name } of this.#others()) {
      const ports = received.get(name) ?? this.#known.get(id);
      if (ports !== undefined) known.set(id, ports);
    }
    this.#known = known;
  }

  #others(): AddressBook['stores'] {
    const { addressBook, nodeName } = this.#options;
    return addressBook.stores.filter(({ name, address }) => address !== '' && name !== nodeName);
  }
}
