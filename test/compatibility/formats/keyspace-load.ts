// A tenant during a rolling upgrade: it lists its keys, updates one in a transaction, and now and
// then deletes all and compacts. Its watch resumes at each node, and must miss no revision.

import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { etcdOf } from './keyspace-content.ts';

const NAME = 'tenant';
const KEYS = 20;
const ALL = { key: 'AA==', range_end: 'AA==' };

export class KeyspaceLoad {
  /** The revision of each key's last update, in key order. */
  #revisions: string[] = [];
  /** The revision of the last compaction, or else of the first update. */
  #oldest = 0;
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
      const etcd = etcdOf(url, NAME);
      this.#oldest ||= Number((await etcd('kv/range', ALL)).header.revision) + 1;
      await using revisions = watchFrom(url, this.#oldest);
      let seen = this.#oldest - 1;
      const untilSeen = async (revision: number): Promise<void> => {
        for (; seen < revision; seen += 1) assert.equal((await revisions.next()).value, seen + 1);
      };
      while (!isOver) await this.#step(etcd, untilSeen);
    };
    const ended = work.finally(() => {
      isOver = true;
    });
    await Promise.all([calls(), ended]);
  }

  async #step(
    etcd: ReturnType<typeof etcdOf>,
    untilSeen: (revision: number) => Promise<void>,
  ): Promise<void> {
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
    await untilSeen(Number(header.revision));
    this.steps += 1;
    if (this.steps % (2 * KEYS) > 0) return;
    assert.equal((await etcd('kv/deleterange', ALL)).deleted, `${KEYS}`);
    await etcd('kv/compaction', { revision: header.revision });
    this.#revisions = [];
    this.#oldest = Number(header.revision);
  }
}

/** Yields each revision that has events. */
async function* watchFrom(url: string, revision: number): AsyncGenerator<number> {
  const { body } = await fetch(`${url}/v3/watch`, {
    method: 'POST',
    headers: { 'matrixkv-keyspace': NAME },
    body: JSON.stringify({ create_request: { ...ALL, start_revision: revision } }),
  });
  const input = Readable.from(body ?? []);
  try {
    for await (const line of createInterface({ input })) {
      const { result } = JSON.parse(line);
      assert.ok(result !== undefined && !result.canceled, line);
      const events: { kv: { mod_revision: string } }[] = result.events ?? [];
      yield* new Set(events.map(({ kv }) => Number(kv.mod_revision)));
    }
  } finally {
    input.destroy();
  }
}
