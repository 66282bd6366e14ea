// Lets only one of the controller and the sweeper work on the keyspace of a resource at a time.

import type { ObjectKey } from '../kube/kube-client.ts';
import { formatKey } from '../kube/object-key.ts';

export class ResourceLocks {
  /** The end of the last work for each resource. Each of the two callers adds at most one. */
  readonly #ends = new Map<string, Promise<unknown>>();

  async run<Result>(key: ObjectKey, work: () => Promise<Result>): Promise<Result> {
    const id = formatKey(key);
    const result = (this.#ends.get(id) ?? Promise.resolve()).then(work, work);
    this.#ends.set(id, result);
    try {
      return await result;
    } finally {
      if (this.#ends.get(id) === result) this.#ends.delete(id);
    }
  }
}
