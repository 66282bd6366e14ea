// A tenant during a rolling upgrade: it lists its keys, updates one in a transaction, and now and
// then deletes all and compacts.

import assert from 'node:assert/strict';
import { etcdOf } from './keyspace-content.ts';

const NAME = 'tenant';
const KEYS = 20;
const ALL = { key: 'AA==', range_end: 'AA==' };

export class KeyspaceLoad {
  /** The revision of each key's last update, in key order. */
  #revisions: string[] = [];
  steps = 0;

  static async create(url: string): Promise<KeyspaceLoad> {
    const body = JSON.stringify({ name: NAME });
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${url}/v1/keyspaces`, { method: 'POST', headers, body });
    assert.ok(response.ok, await response.text());
    return new KeyspaceLoad();
  }

  /** Keeps calling this node until the work has ended. */
  async during(url: string, work: Promise<unknown>): Promise<void> {
    let isOver = false;
    const calls = async (): Promise<void> => {
      while (!isOver) await this.#step(etcdOf(url, NAME));
    };
    const ended = work.finally(() => {
      isOver = true;
    });
    await Promise.all([calls(), ended]);
  }

  async #step(etcd: ReturnType<typeof etcdOf>): Promise<void> {
    const { kvs = [] } = await etcd('kv/range', ALL);
    const listed = kvs.map((kv: { mod_revision: string }) => kv.mod_revision);
    assert.deepEqual(listed, this.#revisions);
    const at = this.steps % KEYS;
    const key = btoa(`key-${100 + at}`);
    const { succeeded, header } = await etcd('kv/txn', {
      compare: [{ key, target: 'MOD', mod_revision: this.#revisions[at] ?? 0 }],
      success: [{ request_put: { key, value: key } }],
    });
    assert.ok(succeeded, `The update of key ${at} has conflicted`);
    this.#revisions[at] = header.revision;
    this.steps += 1;
    if (this.steps % (2 * KEYS) > 0) return;
    assert.equal((await etcd('kv/deleterange', ALL)).deleted, `${KEYS}`);
    await etcd('kv/compaction', { revision: header.revision });
    this.#revisions = [];
  }
}
