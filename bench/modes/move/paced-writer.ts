// A client of the etcd API that puts at a fixed rate, and notes when each put was acknowledged.

import { performance } from 'node:perf_hooks';
import { EtcdClient } from '../../../src/cli/keyspace/copy/etcd-client.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { pause } from '../../../test/harness/until.ts';

export interface Address {
  readonly url: string;
  readonly keyspace?: string;
}

export interface Put {
  /** 0 if it has failed. */
  readonly revision: number;
  readonly sentAt: number;
  readonly endedAt: number;
}

const TIMEOUT_MS = 60_000;
const KEYS = 1000;
const VALUE = new Uint8Array(1024);

export function connect({ url, keyspace }: Address): EtcdClient {
  const target = { address: new URL(url).host, secureContext: undefined, user: undefined };
  return new EtcdClient({ ...target, keyspace }, TIMEOUT_MS);
}

export async function put(client: EtcdClient, count = 0): Promise<number> {
  const value = { key: utf8(`/written/${count % KEYS}`), value: VALUE };
  const { header } = await client.transact({
    success: [{ request: { case: 'requestPut', value } }],
  });
  return header?.revision ?? 0;
}

/** It does not wait for responses, so a stall delays all the puts that fall into it. */
export class PacedWriter {
  /** In the order in which they ended. */
  readonly puts: Put[] = [];
  readonly #ended: Promise<void>;
  #isRunning = true;

  constructor(address: Address, perSecond: number) {
    this.#ended = this.#run(address, perSecond);
  }

  /** Waits for the puts in flight. Idempotent. */
  stop(): Promise<void> {
    this.#isRunning = false;
    return this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #run(address: Address, perSecond: number): Promise<void> {
    using client = connect(address);
    const [start, inFlight] = [performance.now(), new Set<Promise<unknown>>()];
    for (let count = 1; this.#isRunning; count += 1) {
      const sentAt = performance.now();
      const sent: Promise<unknown> = put(client, count)
        .catch(() => 0)
        .then((revision) => this.puts.push({ revision, sentAt, endedAt: performance.now() }))
        .then(() => inFlight.delete(sent));
      inFlight.add(sent);
      await pause(Math.max(0, start + (count * 1000) / perSecond - performance.now()));
    }
    await Promise.all(inFlight);
  }
}
