// Protects the last copy of a keyspace that newer backups of its cluster could not read. The newest
// backup that names it as missing stays too, or the next prune would take it for a deleted one.

import type { Manifest } from '../format/manifest.ts';

export class LastCopies {
  /** By cluster and keyspace: what the newest backup that knows of it says. */
  readonly #states = new Map<string, 'missing' | 'saved'>();

  /** Takes backups newest first. Returns why this one must stay, if it must. */
  add(
    { summary, keyspaces }: Manifest,
    { group, isIntact }: { readonly group: string; readonly isIntact: boolean },
  ): string | undefined {
    // The backups of single keyspaces are counted by keyspace, so a missing one displaces nothing.
    if (summary.onlyKeyspaces !== undefined) return undefined;
    let need: string | undefined;
    for (const name of summary.missingKeyspaces ?? []) {
      if (this.#states.has(`${group} ${name}`)) continue;
      this.#states.set(`${group} ${name}`, 'missing');
      need = `it records that keyspace ${name} is missing. Use \`mkv backup delete\` if that keyspace is permanently lost`;
    }
    for (const { name } of keyspaces) {
      if (this.#states.get(`${group} ${name}`) === 'missing') {
        need = `it has the last copy of keyspace ${name}`;
      }
      if (isIntact) this.#states.set(`${group} ${name}`, 'saved');
    }
    return need;
  }
}
