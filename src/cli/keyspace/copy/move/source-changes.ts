// Reads the changes of a range from a watch of all keys, up to the revision that is asked for.

import type { KeyspaceKey } from '../../../../lib/api/keyspace/keyspace-service.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { type KeyRange, rangeContains } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { EtcdWatch } from '../etcd-client.ts';

export class SourceChanges {
  /** `upTo` has yielded all changes up to this revision. */
  revision: number;
  readonly #watch: EtcdWatch;
  readonly #range: KeyRange;
  /** The rest of the last response. */
  #changes: KeyspaceKey[] = [];
  #isFragment = false;
  #lastReceived: number;

  /** `watch` must start at `revision + 1`. */
  constructor(watch: EtcdWatch, revision: number, range: KeyRange) {
    this.#watch = watch;
    this.#range = range;
    this.revision = revision;
    this.#lastReceived = revision;
  }

  /** A deleted key has version 0. Fails with HISTORY_GONE if the source lacks a revision. */
  async *upTo(goal: number): AsyncGenerator<readonly KeyspaceKey[]> {
    // Every revision has a change, so the watch needs no progress notifications.
    while (this.revision < goal) {
      if (this.#changes.length === 0) await this.#receive();
      const end = this.#changes.findIndex(({ modRevision }) => modRevision > goal);
      // The next fragment may continue the last revision.
      this.revision = end >= 0 ? goal : this.#lastReceived - Number(this.#isFragment);
      const reached = this.#changes.splice(0, end >= 0 ? end : this.#changes.length);
      yield reached.filter(({ key }) => rangeContains(this.#range, key));
    }
  }

  async #receive(): Promise<void> {
    const { events, fragment, canceled, cancelReason } = await this.#watch.next();
    if (canceled) throw this.#gap(cancelReason || 'they are compacted');
    this.#changes = events.map(({ kv }) => must(kv, 'An event must have a key'));
    this.#isFragment = fragment;
    for (const { modRevision } of this.#changes) {
      // Some releases of etcd drop the deletes of a compacted revision (etcd#18089).
      if (modRevision > this.#lastReceived + 1) throw this.#gap('its watch has skipped some');
      this.#lastReceived = modRevision;
    }
  }

  #gap(reason: string): MatrixError {
    const text = `The source cannot send the changes after revision ${this.#lastReceived}: ${reason}`;
    return new MatrixError('HISTORY_GONE', text);
  }
}
