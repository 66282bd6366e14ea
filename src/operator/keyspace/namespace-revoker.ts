// Ends the access of namespaces that a cluster no longer allows. It starts from the cluster's
// users, because a tenant can remove its resources and their finalizers (ADR 0077).

import { type Clock, sleep } from '../../lib/kernel/clock.ts';
import { KEYSPACE_AUTH_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import { findAllowed } from '../cluster/allowed-namespaces.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { type DatabaseClient, describeFailure } from '../database/database-client.ts';
import type { NodeEndpoint } from '../database/database-view.ts';
import type { KubeClient, ObjectKey } from '../kube/kube-client.ts';
import { formatKey } from '../kube/object-key.ts';
import { deleteIssuerObjects } from './issuer-objects.ts';
import {
  closeKeyspace,
  deleteUser,
  readAllUsers,
  readUsers,
  revokeUsers,
} from './keyspace-client.ts';
import { keyspaceOfUser, markerUserOf } from './resource.ts';
import { crossNamespaceKeyOf } from './stored-name.ts';

export interface NamespaceRevokerOptions {
  readonly clock: Clock;
  readonly kube: KubeClient;
  readonly database: DatabaseClient;
  readonly observer: Observer;
  readonly readCluster: (key: ObjectKey) => Promise<MatrixKVCluster | undefined>;
  /** Resolves when the current reconcile of this resource has ended, if there is one. */
  readonly untilReconciled: (key: ObjectKey) => Promise<unknown>;
}

/** Until every node knows of a revocation, a certificate can still enable etcd's authentication. */
const PROPAGATION_MS = 5_000;

export class NamespaceRevoker {
  readonly #options: NamespaceRevokerOptions;
  /** By cluster. */
  readonly #runs = new Map<string, Promise<void>>();
  readonly #closing = new AbortController();

  constructor(options: NamespaceRevokerOptions) {
    this.#options = options;
  }

  /** The next call finishes what has failed. */
  check(cluster: ObjectKey, node: NodeEndpoint): void {
    const id = formatKey(cluster);
    if (this.#runs.has(id) || this.#closing.signal.aborted) return;
    const run = this.#run(cluster, node).catch((error) => this.#warn({ cluster: id }, error));
    this.#runs.set(id, run);
    void run.then(() => this.#runs.delete(id));
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#runs.values());
  }

  async #run(key: ObjectKey, node: NodeEndpoint): Promise<void> {
    const { clock, database, kube, observer, untilReconciled } = this.#options;
    if ((await this.#readManaged(key)) === undefined) return;
    const users = await readAllUsers({ database, node });
    const keyspaces = [...new Set(users.flatMap(({ name }) => keyspaceOfUser(name) ?? []))];
    const revoked = await this.#forDisallowed({ key, keyspaces }, async ({ keyspace, owner }) => {
      // It may have seen the namespace as allowed, and would grant access again.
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

  /** Returns the keyspaces for which the step has succeeded. One failure stops no other. */
  async #forDisallowed(
    { key, keyspaces }: { readonly key: ObjectKey; readonly keyspaces: readonly string[] },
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

  /** Unless the cluster requires TLS, disabling a keyspace's authentication would open it. */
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
