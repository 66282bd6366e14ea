// An etcd as the target of a live move. A marker key exists until the move ends, so a later run
// can resume it. Each transaction compares the marker's revision, which fences off earlier runs.

import { batchesOf, sizeOf } from '../../../../lib/api/keyspace/batches.ts';
import type { KeyspaceKey, KeyspaceLease } from '../../../../lib/api/keyspace/keyspace-service.ts';
import { EMPTY, equalBytes, keyAfter, utf8 } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { hasCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import {
  Compare_CompareTarget,
  type PutRequestInit,
  type RequestOpInit,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { tooLargeForEtcd } from '../compare-limits.ts';
import { isSameKey } from '../copy.ts';
import { ETCD_BATCH } from '../copy-to-etcd.ts';
import { type EtcdClient, ignore } from '../etcd-client.ts';
import { checkRevision, type RevisionOptions } from '../target-revision.ts';
import type { TargetUsers } from '../target-users.ts';
import { EtcdLeases } from './etcd-leases.ts';
import type { MoveTarget, Span } from './move-target.ts';

export interface EtcdMoveOptions extends RevisionOptions {
  readonly etcd: EtcdClient;
  readonly clock: Clock;
  readonly users: TargetUsers;
  /** Identifies the source. Only a move from the same one continues an unfinished move. */
  readonly origin: string;
  /** How far the source's revision may still rise. */
  readonly expectedRevisions: number;
}

const MARKER_NAME = 'matrixkv/unfinished-move';
const MARKER = utf8(MARKER_NAME);
/** The history counts against etcd's quota, and is compacted after this many written bytes. */
const HISTORY_BYTES_MAX = 128 * 1024 * 1024;

export class EtcdMoveTarget implements MoveTarget, Disposable {
  readonly description: string;
  readonly isSame = isSameKey;
  readonly #options: EtcdMoveOptions;
  readonly #leases: EtcdLeases;
  #markerRevision = 0;
  /** The etcd's revision before the first attempt. */
  #start = 0;
  /** The revision that the etcd must have if only this move writes to it. */
  #revision = 0;
  #historyBytes = 0;

  constructor(options: EtcdMoveOptions) {
    this.description = options.etcd.description;
    this.#options = options;
    this.#leases = new EtcdLeases(options.etcd, options.clock);
  }

  get leases(): ReadonlyMap<bigint, number> {
    return this.#leases.ttls;
  }

  async begin(sourceRevision: number): Promise<void> {
    const { etcd, users, origin, expectedRevisions } = this.#options;
    const [value, marker] = [utf8(origin), await etcd.get(MARKER)];
    const { revision, keys } = await etcd.summary();
    const found = marker ?? (await this.#findDeletedMarker(revision));
    if (found === undefined ? keys > 0 : !equalBytes(found.value, value)) {
      const text = `${this.description} is neither empty nor an unfinished move from ${origin}. Nothing was written`;
      throw new MatrixError('PRECONDITION_FAILED', text);
    }
    this.#start = found === undefined ? revision : found.createRevision - 1;
    // An unfinished move may use up the margin, because `prepare` has the last word.
    const seen = sourceRevision + (found === undefined ? expectedRevisions : 0);
    await checkRevision(this.#options, { start: this.#start, seen, hasKeys: keys > 0 });
    await users.sync();
    this.#markerRevision = marker?.modRevision ?? 0;
    this.#markerRevision = (await this.#send([putOf({ key: MARKER, value })])).revision;
    await this.#leases.load();
    // Read after `load`, or a lease that expired before it would look like a client's write.
    this.#revision = await etcd.revision();
    // Fails before the writers are stopped if the user may not compact.
    await this.#compact();
  }

  async *pages({ after, last }: Span): AsyncGenerator<readonly KeyspaceKey[]> {
    const range = { start: keyAfter(after), end: last === undefined ? EMPTY : keyAfter(last) };
    for await (const { keys } of this.#options.etcd.newestPages(range))
      yield keys.filter(({ key }) => !equalBytes(key, MARKER));
  }

  async write(all: readonly KeyspaceKey[]): Promise<void> {
    if (all.some(({ key }) => equalBytes(key, MARKER))) {
      const text = `The source has the key ${MARKER_NAME}, so it is itself the target of an unfinished move`;
      throw new MatrixError('PRECONDITION_FAILED', text);
    }
    for (const keys of batchesOf(all, ETCD_BATCH, sizeOf)) {
      const operations = keys.map(({ key, value, lease, version }) =>
        version > 0 ? putOf({ key, value, lease }) : deleteOf(key),
      );
      await this.#transact(operations).catch((error: unknown) => {
        throw tooLargeForEtcd(error, { etcd: this.#options.etcd, keys }) ?? error;
      });
      for (const one of keys) this.#historyBytes += sizeOf(one);
    }
    if (this.#historyBytes > HISTORY_BYTES_MAX) await this.#compact();
  }

  async setLeases(leases: readonly KeyspaceLease[]): Promise<void> {
    const granted = leases.filter(({ ttlSeconds }) => ttlSeconds > 0);
    const changed = granted.filter(({ id }) => this.leases.has(id));
    await this.#leases.grant(granted.filter(({ id }) => !this.leases.has(id)));
    await this.#leases.revoke(leases.filter((one) => one.ttlSeconds === 0).map(({ id }) => id));
    for (const lease of changed) await this.#grantAgain(lease);
  }

  async prepare(sourceRevision: number): Promise<number> {
    const seen = sourceRevision + this.leases.size;
    await checkRevision(this.#options, { start: this.#start, seen, hasKeys: true });
    await this.#options.users.sync();
    // A lease holder expects a whole TTL after its last renewal at the source.
    await this.#leases.renewAll();
    await this.#compact();
    const { revision, keys } = await this.#options.etcd.summary();
    await this.#expect(revision);
    return keys - 1;
  }

  async open(): Promise<void> {
    await this.#transact([deleteOf(MARKER)]);
    await this.#options.users.finish();
  }

  [Symbol.dispose](): void {
    this.#leases[Symbol.dispose]();
  }

  /** Finds the marker of a move that was interrupted within `open`, unless a write has followed. */
  async #findDeletedMarker(revision: number): Promise<KeyspaceKey | undefined> {
    const { etcd, users } = this.#options;
    if (!users.isUnfinished) return undefined;
    return await etcd.get(MARKER, revision - 1).catch(ignore('HISTORY_GONE'));
  }

  /** Replaces a lease, because etcd cannot change a TTL. A reused lease id can have a new TTL. */
  async #grantAgain(lease: KeyspaceLease): Promise<void> {
    const all = await this.#options.etcd.keysOfLease(lease.id);
    const attach = async (id: bigint): Promise<void> => {
      for (const keys of batchesOf(all, ETCD_BATCH, ({ length }) => length))
        await this.#transact(keys.map((key) => putOf({ key, lease: id, ignoreValue: true })));
    };
    await attach(0n);
    await this.#leases.revoke([lease.id]);
    await this.#leases.grant([lease]);
    await attach(lease.id);
  }

  async #transact(operations: readonly RequestOpInit[]): Promise<void> {
    const { revision, hasChanged } = await this.#send(operations);
    this.#revision += Number(hasChanged);
    await this.#expect(revision);
  }

  async #send(
    success: readonly RequestOpInit[],
  ): Promise<{ readonly revision: number; readonly hasChanged: boolean }> {
    const targetUnion = { case: 'modRevision', value: this.#markerRevision } as const;
    const compare = [{ key: MARKER, target: Compare_CompareTarget.MOD, targetUnion }];
    const { header, succeeded, responses } = await this.#options.etcd
      .transact({ compare, success })
      .catch(async (error: unknown) => {
        if (hasCode(error, 'NOT_FOUND')) await this.#leases.renewAll();
        throw error;
      });
    if (!succeeded) {
      const text = `${this.description} has been taken over by another move, or has lost its data`;
      throw new MatrixError('PRECONDITION_FAILED', text);
    }
    const hasChanged = responses.some(
      ({ response }) => response.case !== 'responseDeleteRange' || response.value.deleted > 0,
    );
    return { revision: header?.revision ?? 0, hasChanged };
  }

  async #expect(revision: number): Promise<void> {
    if (revision === this.#revision) return;
    await this.#leases.renewAll();
    const text = `${this.description} was written by a client before the move was complete: keep its clients away, and run the command again, which undoes their writes`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }

  async #compact(): Promise<void> {
    await this.#options.etcd.compact(this.#revision);
    this.#historyBytes = 0;
  }
}

function putOf(value: PutRequestInit): RequestOpInit {
  return { request: { case: 'requestPut', value } };
}

function deleteOf(key: Uint8Array): RequestOpInit {
  return { request: { case: 'requestDeleteRange', value: { key } } };
}
