// The only user of one keyspace name. It creates or imports the keyspace, writes, reads and deletes
// it, again and again. A call with an unknown outcome may take effect at any later time.

import { toMapKey, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance } from '../../../src/lib/kernel/random.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { violated } from '../invariants/violation.ts';
import { administer, callEtcd, type Ending, type EtcdClient } from './etcd-calls.ts';

const PAUSE_MS_MAX = 600;
const EVERYTHING = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const LOADED = { createRevision: 2, modRevision: 3, version: 2, lease: 0n };

export class Tenant {
  readonly #client: EtcdClient;
  /** The acknowledged keys since the last delete, and those before it. Each is written once. */
  readonly #present = new Set<string>();
  readonly #deleted = new Set<string>();
  #keys = 0;
  #revision = 0;
  #exists = false;
  #mayBeCreatedLate = false;
  #mayBeDeletedLate = false;

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  async run(isOver: () => boolean): Promise<void> {
    const { clock, random } = this.#client;
    const steps = [this.#create, this.#put, this.#read, this.#put, this.#delete, this.#read];
    for (;;) {
      for (const step of steps) {
        await sleep(clock, between(random, 1, PAUSE_MS_MAX));
        if (isOver()) return;
        await step.call(this);
      }
    }
  }

  async #create(): Promise<void> {
    const client = this.#client;
    const { keyspace: name, random } = client;
    const key = this.#newKey();
    const from = chance(random, 1, 3) ? { source: key, revision: LOADED.modRevision } : undefined;
    // The leader soon compacts the history by itself.
    const request = { name, retentionMs: 1_000, ...(from && { from }) };
    const created = await administer(client, (all, limit) => all.create(request, limit));
    this.#note('create', created, created.type === 'ok' ? false : undefined);
    if (created.type === 'unknown') this.#mayBeCreatedLate = true;
    if (created.type !== 'ok') return;
    this.#exists = true;
    this.#saw(created.result.revision);
    if (from === undefined) return;
    const keys = [{ ...LOADED, key: utf8(key), value: utf8(key) }];
    const load = { name, source: key, leases: [], keys };
    if ((await administer(client, (all, limit) => all.load(load, limit))).type !== 'ok') return;
    this.#present.add(key);
    await administer(client, (all, limit) => all.open(load, limit));
  }

  /** A lease that outlasts the run would keep the disks from settling. */
  async #put(): Promise<void> {
    const client = this.#client;
    const key = this.#newKey();
    const granted = await callEtcd(client, Lease.methods.leaseGrant, { TTL: 2 });
    const lease = granted.type === 'ok' && chance(client.random, 1, 3) ? granted.result.ID : 0n;
    const put = await callEtcd(client, KV.methods.put, { key: utf8(key), value: utf8(key), lease });
    this.#note('put', put, put.type === 'ok' || undefined);
    if (put.type !== 'ok') return;
    this.#saw(put.result.header?.revision);
    if (lease === 0n) this.#present.add(key);
  }

  async #read(): Promise<void> {
    const { keyspace } = this.#client;
    const read = await callEtcd(this.#client, KV.methods.range, EVERYTHING);
    this.#note('range', read, read.type === 'ok' || undefined);
    if (read.type !== 'ok') return;
    this.#saw(read.result.header?.revision);
    const keys = read.result.kvs.map(({ key }) => toMapKey(key));
    const stray = keys.find((key) => this.#deleted.has(key) || !key.startsWith(`${keyspace}/`));
    if (stray !== undefined) violated(`Keyspace ${keyspace} has the deleted or foreign ${stray}`);
    const lost = [...this.#present].find((key) => !keys.includes(key));
    if (lost !== undefined && !this.#mayBeDeletedLate) violated(`The key ${lost} is lost`);
  }

  async #delete(): Promise<void> {
    const { keyspace, world } = this.#client;
    const deleted = await administer(this.#client, (all, limit) => all.delete(keyspace, limit));
    // A keyspace that is still being deleted accepts another delete.
    this.#note('delete', deleted, undefined);
    if (deleted.type === 'unknown') this.#mayBeDeletedLate = true;
    if (deleted.type !== 'ok') return;
    world.count('keyspace deleted');
    this.#exists = false;
    for (const key of this.#present) this.#deleted.add(key);
    this.#present.clear();
  }

  /** Checks what the response says about the keyspace's existence before the call. */
  #note(call: string, ending: Ending<unknown>, implied: boolean | undefined): void {
    const { keyspace, scheduler } = this.#client;
    const outcome = (ending.type !== 'ok' && ending.failure) || ending.type;
    scheduler.record(`keyspace ${keyspace}: ${call}: ${outcome}`);
    const isThere = outcome === 'keyspaceExists' || outcome === 'keyspaceLoading';
    const existed = implied ?? (isThere || (outcome === 'keyspaceNotFound' ? false : undefined));
    if (existed === undefined || existed === this.#exists) return;
    if (existed ? this.#mayBeCreatedLate : this.#mayBeDeletedLate) return;
    const state = this.#exists ? 'exists' : 'does not exist';
    violated(`Keyspace ${keyspace} ${state}, but a ${call} ends with ${outcome}`);
  }

  /** A new keyspace continues the revisions of a deleted one. */
  #saw(revision = 0): void {
    const { keyspace } = this.#client;
    if (revision < this.#revision)
      violated(`Keyspace ${keyspace} goes back from revision ${this.#revision} to ${revision}`);
    this.#revision = revision;
  }

  #newKey(): string {
    this.#keys += 1;
    return `${this.#client.keyspace}/${this.#keys}`;
  }
}
