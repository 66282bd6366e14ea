// Protects the last copy of the native keys, or of a keyspace, that newer backups of the cluster
// could not read. The newest backup that names a keyspace as missing stays too, or the next prune
// would take the keyspace for a deleted one.

import type { Manifest } from '../format/manifest.ts';
import { chosenKeyspaces } from '../format/manifest-scope.ts';

export class LastCopies {
  /** Keyed by cluster and part (a keyspace or the native keys), for the backups added so far. */
  readonly #states = new Map<string, 'missing' | 'saved'>();

  /** Takes backups newest first. Returns why this one must stay, if it must. */
  add(
    { summary, keyspaces }: Manifest,
    { group, isIntact }: { readonly group: string; readonly isIntact: boolean },
  ): string | undefined {
    // The backups of single keyspaces are counted by keyspace, so a missing one displaces nothing.
    if (chosenKeyspaces(summary) !== undefined) return undefined;
    const missing = summary.missingKeyspaces?.map((name) => `keyspace ${name}`) ?? [];
    const saved = keyspaces.map(({ name }) => `keyspace ${name}`);
    (summary.missingNativeKeys ? missing : saved).push('the native keys');
    let need: string | undefined;
    for (const part of missing) {
      if (this.#states.has(`${group} ${part}`)) continue;
      this.#states.set(`${group} ${part}`, 'missing');
      need = `it records the absence of ${part}. Use \`mkv backup delete\` if that data is permanently lost`;
    }
    for (const part of saved) {
      if (this.#states.get(`${group} ${part}`) === 'missing') {
        need = `it has the last copy of ${part}`;
      }
      if (isIntact) this.#states.set(`${group} ${part}`, 'saved');
    }
    return need;
  }
}
