// Observes whether a cluster awaits or undergoes a restore. The question reaches every shard and
// wakes idle ones, so the observer remembers an answer that can no longer change.

import type { Restore } from '../../lib/api/admin/activity.ts';
import type { DatabaseClient, NoView } from '../database/database-client.ts';
import type { DatabaseView } from '../database/database-view.ts';

export class RestoreObserver {
  readonly #client: DatabaseClient;
  /** The final restore states by cluster key. The ID reveals a new cluster with the same name. */
  readonly #final = new Map<string, { readonly clusterId: string; readonly view: Restore }>();

  constructor(client: DatabaseClient) {
    this.#client = client;
  }

  async observe(clusterKey: string, database: DatabaseView | NoView): Promise<Restore | undefined> {
    if (typeof database === 'string') return undefined;
    const { clusterId, isBootstrapped, source } = database;
    if (!isBootstrapped) {
      this.forget(clusterKey);
      return undefined;
    }
    const known = this.#final.get(clusterKey);
    if (known?.clusterId === clusterId) return known.view;
    const view = await this.#client.restore(source);
    if (view?.state === 'in-use' || view?.state === 'restored') {
      this.#final.set(clusterKey, { clusterId, view });
    }
    return view;
  }

  forget(clusterKey: string): void {
    this.#final.delete(clusterKey);
  }
}
