// Serves the history of a keyspace to its backups (ADR 0074).

import { createHash } from 'node:crypto';
import { batchesOf } from '../../../../lib/api/keyspace/batches.ts';
import {
  type ChangePage,
  type ChangeQuery,
  type ChangeService,
  type ClusterIdentity,
  isEpochId,
  type KeyspaceHead,
  ZERO_EPOCH,
} from '../../../../lib/api/keyspace/change-service.ts';
import { checkKeyspaceName } from '../../../../lib/api/keyspace/keyspace-name.ts';
import type { KeyspaceLease, ReadLimit } from '../../../../lib/api/keyspace/keyspace-service.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { WatchCreateRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceDescription } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ProphetService } from '../../../prophet/client/prophet-calls.ts';
import { etcdError } from '../etcd-error.ts';
import { orZeroEpoch } from '../state/epochs.ts';
import { contextOf, rethrowAsMatrixError } from './keyspace-admin.ts';
import type { KeyspaceContext, KeyspaceRouter, Reply } from './keyspace-router.ts';
import { restoresOf } from './keyspace-status.ts';
import { EVERY_KEY } from './ranges.ts';

export interface KeyspaceChangesOptions {
  readonly clock: Clock;
  readonly clusterId: string;
  readonly prophet: Pick<ProphetService, 'stores'>;
}

/** All keys, without their previous values. */
const EVERY_CHANGE = { ...WatchCreateRequest.decode(EMPTY), ...EVERY_KEY };
const LEASE_LOOKUPS = { itemsMax: 32, bytesMax: 0 };

export class KeyspaceChanges implements ChangeService {
  readonly #options: KeyspaceChangesOptions;
  readonly #router: KeyspaceRouter;
  /** Cached because it never changes, so that a continuous backup survives an outage of Prophet. */
  #instanceId: string | undefined;

  constructor(router: KeyspaceRouter, options: KeyspaceChangesOptions) {
    this.#router = router;
    this.#options = options;
  }

  async identify(_name: string, limit: ReadLimit): Promise<ClusterIdentity> {
    const { clusterId, prophet } = this.#options;
    this.#instanceId ||= (await prophet.stores({}, limit.deadline)).instanceId;
    return { clusterId, ...(this.#instanceId && { instanceId: this.#instanceId }) };
  }

  async head(name: string, limit: ReadLimit): Promise<KeyspaceHead> {
    const context = contextOf(checkKeyspaceName(name), limit);
    const identity = await this.identify(name, limit);
    const reply = await this.#router.status(context).catch(rethrowAsMatrixError);
    const { header, value } = reply;
    return {
      ...identity,
      historyId: header.clusterId.toString(16).padStart(16, '0'),
      revision: header.revision,
      at: Math.ceil(this.#options.clock.wallNow()),
      epochs: orZeroEpoch(value.epochs),
      configTag: configTagOf(reply),
    };
  }

  async read(query: ChangeQuery, limit: ReadLimit): Promise<ChangePage> {
    const { name, from, lastRevision, epoch } = query;
    if (from.revision < 1 || lastRevision < from.revision)
      throw invalid('The revisions must be at least 1, and in order');
    if (epoch !== undefined && !isEpochId(epoch)) throw invalid('An epoch must have 16 hex digits');
    return await this.#read(query, contextOf(checkKeyspaceName(name), limit)).catch(
      rethrowAsMatrixError,
    );
  }

  async #read(query: ChangeQuery, context: KeyspaceContext): Promise<ChangePage> {
    const { name, from, lastRevision, epoch } = query;
    const value = { from, lastRevision, watch: EVERY_CHANGE, reader: 0, pageBytes: 0 };
    const { header, value: page } = await this.#router.changes(value, context);
    if (page.compacted > 0) throw etcdError('compacted');
    const isFuture = header.revision < lastRevision;
    if (epoch !== undefined && (isFuture || epoch !== (page.epoch || ZERO_EPOCH.id))) {
      const text = `Keyspace ${name} has no revision ${lastRevision} of epoch ${epoch}`;
      throw new MatrixError('HISTORY_GONE', text);
    }
    if (isFuture) throw etcdError('futureRevision');
    const keys = page.events.map(({ kv }) => must(kv, 'An event must have a key'));
    const ids = new Set(keys.map(({ lease }) => lease).filter((id) => id !== 0n));
    const leases: KeyspaceLease[] = [];
    for (const batch of batchesOf(ids, LEASE_LOOKUPS, () => 0)) {
      const found = await Promise.all(batch.map((id) => this.#lease(id, context)));
      leases.push(...found.filter(({ ttlSeconds }) => ttlSeconds > 0));
    }
    return { keys, leases, next: must(page.next, 'A page of the history must have an end') };
  }

  /** Looks up the TTL, because the history has no lease grants. It is 0 if the lease has ended. */
  async #lease(id: bigint, context: KeyspaceContext): Promise<KeyspaceLease> {
    const { value } = await this.#router.lease({ ID: id, keys: false }, context);
    return { id, ttlSeconds: value.grantedTTL };
  }
}

/** Covers every field of a backup's `KeyspaceConfig`. */
function configTagOf({ value, authTag }: Reply<KeyspaceDescription>): string {
  const state = must(value.state, 'An open keyspace must have a state');
  const { quotaBytes, retentionMs, maxRequestBytes, maxTxnOps } = state;
  const config = [
    quotaBytes,
    retentionMs,
    maxRequestBytes,
    maxTxnOps,
    state.readOnly,
    authTag,
    ...restoresOf(value),
  ];
  return createHash('sha256').update(config.join(' ')).digest('hex').slice(0, 16);
}
