// Ends the access of namespaces that a cluster no longer allows, and lowers the quotas of the
// others to their caps. It starts from the cluster's users, because a tenant can block or remove
// its resources and their finalizers (ADR 0077).

import { sleep } from '../../lib/kernel/clock.ts';
import { KEYSPACE_AUTH_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import { allowedNamespacesOf, findAllowed } from '../cluster/allowed-namespaces.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { describeFailure } from '../database/database-client.ts';
import type { NodeEndpoint } from '../database/database-view.ts';
import type { ObjectKey } from '../kube/kube-client.ts';
import { formatKey } from '../kube/object-key.ts';
import { deleteIssuerObjects } from './issuer-objects.ts';
import {
  closeKeyspace,
  configureKeyspace,
  deleteUser,
  type KeyspaceTarget,
  readAllUsers,
  readKeyspace,
  readUsers,
  revokeUsers,
} from './keyspace-client.ts';
import type { KeyspaceControllerOptions } from './keyspace-controller.ts';
import { keyspaceOfUser, markerUserOf } from './resource.ts';
import { crossNamespaceKeyOf } from './stored-name.ts';

export interface NamespaceRevokerOptions
  extends Pick<KeyspaceControllerOptions, 'clock' | 'kube' | 'database' | 'readCluster'> {
  readonly observer: Observer;
  /** Resolves when the current reconcile of this resource has ended, if there is one. */
  readonly untilReconciled: (key: ObjectKey) => Promise<unknown>;
}

interface Run {
  readonly key: ObjectKey;
  readonly node: NodeEndpoint;
  /** The keyspaces for which the operator has created users in the cluster. */
  readonly keyspaces: readonly string[];
}

/** Until every node knows of a revocation, a certificate can still enable etcd's authentication. */
const PROPAGATION_MS = 5_000;

export class NamespaceRevoker {
  readonly #options: NamespaceRevokerOptions;
  /** The running check of each cluster. */
  readonly #runs = new Map<string, Promise<void>>();
  /** The caps already enforced, by cluster and keyspace. Checking again would wake the keyspace. */
  readonly #caps = new Map<string, ReadonlyMap<string, number>>();
  readonly #closing = new AbortController();

  constructor(options: NamespaceRevokerOptions) {
    this.#options = options;
  }

  /** Never rejects. The next call finishes what has failed. */
  async check(cluster: ObjectKey, node: NodeEndpoint): Promise<void> {
    const id = formatKey(cluster);
    if (this.#runs.has(id) || this.#closing.signal.aborted) return;
    const run = this.#run(cluster, node).catch((error) => this.#warn({ cluster: id }, error));
    this.#runs.set(id, run);
    await run;
    this.#runs.delete(id);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#runs.values());
  }

  async #run(key: ObjectKey, node: NodeEndpoint): Promise<void> {
    if ((await this.#readManaged(key)) === undefined) return;
    const users = await readAllUsers({ database: this.#options.database, node });
    const keyspaces = [...new Set(users.flatMap(({ name }) => keyspaceOfUser(name) ?? []))];
    await this.#revoke({ key, node, keyspaces });
    await this.#lowerQuotas({ key, node, keyspaces });
  }

  async #revoke({ key, node, keyspaces }: Run): Promise<void> {
    const { clock, database, kube, observer, untilReconciled } = this.#options;
    const revoked = await this.#forDisallowed({ key, keyspaces }, async ({ keyspace, owner }) => {
      // A running reconcile may have seen the namespace as allowed, and would grant access again.
      await untilReconciled(owner);
      const target = { database, node, keyspace };
      const names = (await readUsers(target)).map(({ name }) => name);
      await revokeUsers(target, names);
    });
    if (revoked.length === 0) return;
    await sleep(clock, PROPAGATION_MS, this.#closing.signal);
    await this.#forDisallowed({ key, keyspaces: revoked }, async ({ keyspace, cluster }) => {
      const target = { database, node, keyspace };
      await closeKeyspace(target);
      await deleteIssuerObjects(kube, { cluster, keyspace });
      await deleteUser(target, markerUserOf(keyspace));
      const fields = { cluster: formatKey(key), keyspace };
      observer.log.info(fields, 'Revoked the access of a namespace that is no longer allowed');
    });
  }

  async #lowerQuotas({ key, node, keyspaces }: Run): Promise<void> {
    const id = formatKey(key);
    const caps = new Map<string, number>();
    const cluster = await this.#readManaged(key);
    if (cluster === undefined) return;
    const allowed = new Map(allowedNamespacesOf(cluster).map((one) => [one.name, one]));
    for (const keyspace of keyspaces) {
      const owner = crossNamespaceKeyOf(keyspace);
      const cap = allowed.get(owner?.namespace ?? '')?.quotaBytesMax ?? Infinity;
      if (owner === undefined || cap === Infinity || this.#closing.signal.aborted) continue;
      try {
        if (this.#caps.get(id)?.get(keyspace) !== cap) {
          // A running reconcile may have seen a higher cap, and would raise the quota again.
          await this.#options.untilReconciled(owner);
          await lowerQuota({ database: this.#options.database, node, keyspace }, cap);
        }
        caps.set(keyspace, cap);
      } catch (error) {
        const fields = { cluster: id, keyspace, error: describeFailure(error) };
        this.#options.observer.log.warn(fields, 'Cannot lower a quota to its cap; retrying');
      }
    }
    if (caps.size > 0) this.#caps.set(id, caps);
    else this.#caps.delete(id);
  }

  /** Returns the keyspaces for which the step has succeeded. One failure stops no other. */
  async #forDisallowed(
    { key, keyspaces }: Omit<Run, 'node'>,
    step: (found: {
      keyspace: string;
      owner: ObjectKey;
      cluster: MatrixKVCluster;
    }) => Promise<void>,
  ): Promise<readonly string[]> {
    const done: string[] = [];
    for (const keyspace of keyspaces) {
      const owner = crossNamespaceKeyOf(keyspace);
      const cluster = await this.#readManaged(key);
      if (cluster === undefined || this.#closing.signal.aborted) break;
      if (owner === undefined || findAllowed(cluster, owner.namespace) !== undefined) continue;
      await step({ keyspace, owner, cluster }).then(
        () => done.push(keyspace),
        (error) => this.#warn({ cluster: formatKey(key), keyspace }, error),
      );
    }
    return done;
  }

  /** Skips a cluster that does not require TLS, where disabling a keyspace's auth would open it. */
  async #readManaged(key: ObjectKey): Promise<MatrixKVCluster | undefined> {
    const cluster = await this.#options.readCluster(key);
    const { tls, clusterVersion = 0 } = cluster?.status ?? {};
    const isSupported = tls?.mode === 'Require' && clusterVersion >= KEYSPACE_AUTH_VERSION;
    return isSupported && cluster?.spec?.['paused'] !== true ? cluster : undefined;
  }

  #warn(fields: Readonly<Record<string, string>>, error: unknown): void {
    this.#options.observer.log.warn(
      { ...fields, error: describeFailure(error) },
      'Cannot revoke the access of namespaces that are no longer allowed; retrying',
    );
  }
}

async function lowerQuota(target: KeyspaceTarget, cap: number): Promise<void> {
  const quotaBytes = (await readKeyspace(target))?.quotaBytes ?? 0;
  if (quotaBytes > cap) await configureKeyspace(target, { quotaBytes: cap });
}
