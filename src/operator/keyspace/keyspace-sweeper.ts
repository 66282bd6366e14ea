// Releases, lists and, on request, deletes the keyspaces whose resource is gone or not allowed any
// more, and lowers quotas to their caps. It starts from the cluster's keyspaces, because a tenant
// can block or remove its resources and their finalizers (ADR 0077).

import type { Observer } from '../../lib/kernel/observer.ts';
import { findAllowed } from '../cluster/allowed-namespaces.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { clusterKeyOf } from '../cluster/spec-fields.ts';
import { describeFailure } from '../database/database-client.ts';
import type { NodeEndpoint } from '../database/database-view.ts';
import { KINDS, KubeError, type ObjectKey } from '../kube/kube-client.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import { isTooOld } from '../model/version-floor.ts';
import { conditionOf } from '../model/world.ts';
import { isStopped } from '../status/restore-status.ts';
import { decisionOn, requestedDeletions, withdrawDecision } from './decisions.ts';
import { deleteIssuerObjects } from './issuer-objects.ts';
import {
  configureKeyspace,
  deleteKeyspace,
  type KeyspaceTarget,
  readAllUsers,
  readKeyspace,
  readStored,
} from './keyspace-client.ts';
import type { KeyspaceControllerOptions } from './keyspace-controller.ts';
import { ownerOf, RETAINED } from './ownership.ts';
import { type Retained, releaseKeyspace } from './release-keyspace.ts';
import { FINALIZER, keyspaceOfUser, type MatrixKVKeyspace } from './resource.ts';
import type { ResourceLocks } from './resource-locks.ts';
import { publishRetained } from './retained-list.ts';
import { crossNamespaceKeyOf, resourceKeyOf, storedNameOf } from './stored-name.ts';

export interface KeyspaceSweeperOptions
  extends Pick<KeyspaceControllerOptions, 'kube' | 'database' | 'events' | 'readCluster'> {
  readonly observer: Observer;
  readonly locks: ResourceLocks;
  /** The namespaces that the operator watches, or none for all. */
  readonly namespaces: readonly string[];
  /** Reads from the cache. */
  readonly resourcesOf: (cluster: ObjectKey) => readonly MatrixKVKeyspace[];
}

export interface Sweep {
  readonly key: ObjectKey;
  readonly node: NodeEndpoint;
  /** The names of the cluster's keyspaces. */
  readonly keyspaces: readonly string[];
}

/** What needs no further request, which would wake the keyspace. */
interface Known {
  /** The `uid` and the version of the cluster, to which the rest applies. */
  readonly epoch: string;
  /** The keyspaces that no resource has. One that never had an owner is undefined. */
  readonly unused: Map<string, Retained | undefined>;
  /** The caps that have been enforced. */
  readonly caps: Map<string, number>;
}

export class KeyspaceSweeper {
  readonly #options: KeyspaceSweeperOptions;
  /** The running sweep of each cluster. */
  readonly #runs = new Map<string, Promise<void>>();
  readonly #known = new Map<string, Known>();
  #isClosed = false;

  constructor(options: KeyspaceSweeperOptions) {
    this.#options = options;
  }

  /** Never rejects. The next call finishes what has failed. */
  async sweep(sweep: Sweep): Promise<void> {
    const id = formatKey(sweep.key);
    if (this.#runs.has(id) || this.#isClosed) return;
    const run = this.#run(sweep).catch((error) => this.#warn({ cluster: id }, error));
    this.#runs.set(id, run);
    await run;
    this.#runs.delete(id);
  }

  resourceChanged(resource: MatrixKVKeyspace): void {
    this.#known.get(formatKey(clusterKeyOf(resource)))?.unused.delete(storedNameOf(resource));
  }

  forget(cluster: ObjectKey): void {
    this.#known.delete(formatKey(cluster));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#runs.values());
  }

  async #run({ key, node, keyspaces }: Sweep): Promise<void> {
    const { database, kube, resourcesOf } = this.#options;
    const cluster = await this.#readManaged(key);
    if (cluster === undefined) return;
    const users = await readAllUsers({ database, node });
    const named = users.flatMap(({ name }) => keyspaceOfUser(name) ?? []);
    const names = new Set([...keyspaces, ...named, ...requestedDeletions(cluster)]);
    const granted = new Set(
      users.filter((one) => one.hasRole).map((one) => keyspaceOfUser(one.name)),
    );
    const used = new Set(
      resourcesOf(key)
        .filter((resource) => isServed(resource, cluster) && !isWaiting(resource))
        .map(storedNameOf),
    );
    const known = this.#knownOf(cluster, names);
    const retained = new Map<string, Retained>();
    for (const keyspace of [...names].sort()) {
      if (this.#isClosed) return;
      const target = { database, node, keyspace };
      const isRequested = decisionOn(cluster, 'delete', keyspace) !== undefined;
      if (used.has(keyspace) || granted.has(keyspace) || isRequested) known.unused.delete(keyspace);
      const warn = (error: unknown): undefined =>
        void this.#warn({ cluster: formatKey(key), keyspace }, error);
      const needsCheck = isRequested || !(used.has(keyspace) || known.unused.has(keyspace));
      const found = needsCheck
        ? await this.#locked(target, key, (now) => this.#check(target, now, known)).catch(warn)
        : known.unused.get(keyspace);
      if (found !== undefined) retained.set(keyspace, found);
      if (capOf(cluster, keyspace) !== (known.caps.get(keyspace) ?? Infinity))
        await this.#locked(target, key, (now) => lowerQuota(target, now, known)).catch(warn);
    }
    await publishRetained(kube, cluster, retained);
  }

  /** Reads the cluster again, because a reconcile may have acted on a newer spec meanwhile. */
  #locked<Result>(
    { keyspace }: KeyspaceTarget,
    key: ObjectKey,
    work: (cluster: MatrixKVCluster) => Promise<Result>,
  ): Promise<Result | undefined> {
    return this.#options.locks.run(resourceKeyOf(key.namespace, keyspace), async () => {
      const cluster = await this.#readManaged(key);
      return cluster && (await work(cluster));
    });
  }

  async #check(
    target: KeyspaceTarget,
    cluster: MatrixKVCluster,
    known: Known,
  ): Promise<Retained | undefined> {
    const { keyspace } = target;
    const resource = await this.#readResource(cluster, keyspace);
    let retained: Retained | undefined;
    if (resource === undefined) retained = await this.#release(target, cluster);
    else if (isWaiting(resource)) retained = await readRetained(target);
    if (decisionOn(cluster, 'delete', keyspace) !== undefined)
      return await this.#delete(target, cluster, retained);
    // A release that this call has made is confirmed by the next one.
    const isSettled =
      retained === undefined || (retained.owner.released && retained.keyspace.phase === 'open');
    if (isSettled && (resource === undefined || isWaiting(resource)))
      known.unused.set(keyspace, retained);
    return retained;
  }

  async #release(target: KeyspaceTarget, cluster: MatrixKVCluster): Promise<Retained | undefined> {
    const { kube, observer } = this.#options;
    const { keyspace } = target;
    const retained = await releaseKeyspace(target, cluster);
    if (crossNamespaceKeyOf(keyspace) !== undefined)
      await deleteIssuerObjects(kube, { cluster, keyspace });
    if (retained?.owner.released === false) {
      const fields = { cluster: formatKey(keyOf(cluster)), keyspace };
      observer.log.info(fields, 'Released a keyspace whose resource is gone or not allowed');
    }
    return retained;
  }

  /** Withdraws the decision in any case, or it could hit a keyspace that is restored later. */
  async #delete(
    target: KeyspaceTarget,
    cluster: MatrixKVCluster,
    retained: Retained | undefined,
  ): Promise<Retained | undefined> {
    const { kube, events } = this.#options;
    const { keyspace } = target;
    const uid = decisionOn(cluster, 'delete', keyspace);
    const isMeant = retained !== undefined && retained.owner.uid === uid;
    if (isMeant) await deleteKeyspace(target);
    await withdrawDecision(kube, { cluster, decision: 'delete', keyspace });
    const message = isMeant
      ? `Deleted the retained keyspace ${keyspace}`
      : `Keyspace ${keyspace} was not deleted, because it is not retained for the uid ${uid}`;
    const [type, reason] = isMeant
      ? (['Normal', 'KeyspaceDeleted'] as const)
      : (['Warning', 'KeyspaceNotDeleted'] as const);
    events.record({ about: cluster, type, reason, message });
    return isMeant ? undefined : retained;
  }

  /** The live resource, if the controller takes care of its keyspace. */
  async #readResource(
    cluster: MatrixKVCluster,
    keyspace: string,
  ): Promise<MatrixKVKeyspace | undefined> {
    const { kube, namespaces } = this.#options;
    const key = resourceKeyOf(cluster.metadata.namespace, keyspace);
    const { namespace = '' } = key;
    const isTenant = namespace !== cluster.metadata.namespace;
    if (isTenant && findAllowed(cluster, namespace) === undefined) return undefined;
    const resource = await kube.get(KINDS.keyspace, key).catch((error: unknown) => {
      // The operator's Role for a namespace of `watchNamespaces` is deleted with that namespace.
      // Any other denial says nothing about the resource, whose control plane may be running.
      const isForbidden = error instanceof KubeError && error.status === 403;
      if (isForbidden && isTenant && namespaces.includes(namespace)) return undefined;
      throw error;
    });
    return resource && isServed(resource, cluster) ? resource : undefined;
  }

  async #readManaged(key: ObjectKey): Promise<MatrixKVCluster | undefined> {
    const cluster = await this.#options.readCluster(key);
    if (cluster === undefined || cluster.spec?.['paused'] === true) return undefined;
    return isStopped(cluster) || isTooOld(cluster) ? undefined : cluster;
  }

  #knownOf(cluster: MatrixKVCluster, names: ReadonlySet<string>): Known {
    const id = formatKey(keyOf(cluster));
    const epoch = `${cluster.metadata.uid} ${cluster.status?.clusterVersion}`;
    const before = this.#known.get(id);
    const known = before?.epoch === epoch ? before : { epoch, unused: new Map(), caps: new Map() };
    for (const map of [known.unused, known.caps])
      for (const name of map.keys()) if (!names.has(name)) map.delete(name);
    this.#known.set(id, known);
    return known;
  }

  #warn(fields: Readonly<Record<string, string>>, error: unknown): void {
    this.#options.observer.log.warn(
      { ...fields, error: describeFailure(error) },
      'Cannot release, list or cap keyspaces; retrying',
    );
  }
}

function isServed(resource: MatrixKVKeyspace, cluster: MatrixKVCluster): boolean {
  const { namespace, deletionTimestamp, finalizers } = resource.metadata;
  const destination = { namespace, name: resource.status?.movingTo ?? '' };
  return (
    [clusterKeyOf(resource), destination].map(formatKey).includes(formatKey(keyOf(cluster))) &&
    (namespace === cluster.metadata.namespace || findAllowed(cluster, namespace) !== undefined) &&
    (deletionTimestamp === undefined || finalizers?.includes(FINALIZER) === true)
  );
}

/** Whether the resource waits for a decision on the data of an earlier one. */
function isWaiting(resource: MatrixKVKeyspace): boolean {
  return conditionOf(resource, 'Ready')?.reason === RETAINED;
}

async function readRetained(target: KeyspaceTarget): Promise<Retained | undefined> {
  const { keyspace, users } = await readStored(target);
  const owner = keyspace && ownerOf(target.keyspace, { keyspace, users });
  return keyspace && owner?.released === true ? { keyspace, users, owner } : undefined;
}

function capOf(cluster: MatrixKVCluster, keyspace: string): number {
  const namespace = crossNamespaceKeyOf(keyspace)?.namespace;
  return (namespace && findAllowed(cluster, namespace)?.quotaBytesMax) || Infinity;
}

async function lowerQuota(
  target: KeyspaceTarget,
  cluster: MatrixKVCluster,
  { caps }: Known,
): Promise<void> {
  const cap = capOf(cluster, target.keyspace);
  const quotaBytes = (await readKeyspace(target))?.quotaBytes ?? 0;
  if (quotaBytes > cap) await configureKeyspace(target, { quotaBytes: cap });
  caps.set(target.keyspace, cap);
}
