// Counts the backups of each schedule, cluster and keyspace, to find those beyond `keep`.

import { counted } from '../../kernel/quantity.ts';
import { type BackupContext, notify } from '../context.ts';
import type { Manifest } from '../format/manifest.ts';
import { chosenKeyspaces } from '../format/manifest-scope.ts';
import { LastCopies } from './last-copies.ts';
import { DELETE_ADVICE } from './other-schedules.ts';
import { type Counters, isAhead } from './undone-writes.ts';

interface SurplusOptions extends BackupContext {
  readonly keep: number;
  /** The name of a new backup. Only older ones of the same cluster or keyspaces are surplus. */
  readonly created?: string;
}

export class Surplus {
  readonly #options: SurplusOptions;
  readonly #counts = new Map<string, number>();
  /** The backup of each series that was added last. */
  readonly #successors = new Map<string, Counters>();
  readonly #lastCopies = new LastCopies();
  #created: { group: string; clusterId: string; series: readonly string[] } | undefined;
  #namesakes = 0;

  constructor(options: SurplusOptions) {
    this.#options = options;
  }

  /** Takes backups newest first, and returns whether this one can be deleted. */
  add(manifest: Manifest, place: { readonly group: string; readonly isIntact: boolean }): boolean {
    const { keep, created } = this.#options;
    const { name, clusterId } = manifest.summary;
    const { group, isIntact } = place;
    const series = chosenKeyspaces(manifest.summary)?.map((one) => `${group} ${one}`) ?? [group];
    const isSurplus = series.every(
      (one) => this.#countOf(one) >= keep && (!created || this.#created?.series.includes(one)),
    );
    if (name === created) this.#created = { group, clusterId, series };
    if (clusterId === this.#created?.clusterId && group !== this.#created.group) this.#namesakes++;
    const undone = this.#addCounters(manifest, series);
    const need = this.#lastCopies.add(manifest, place) ?? undone;
    if (isSurplus && need !== undefined) notify(this.#options, `Keeping backup ${name}: ${need}`);
    // A broken backup must not displace the last good one.
    if (isIntact) for (const one of series) this.#counts.set(one, this.#countOf(one) + 1);
    else if (!isSurplus) {
      const text = `Backup ${name} does not count, because chunks are missing or corrupt`;
      notify(this.#options, text);
    }
    return isSurplus && need === undefined;
  }

  noteNamesakes(): void {
    if (this.#created === undefined || this.#namesakes === 0) return;
    const text = `Keeping ${counted(this.#namesakes, 'backup')} that may be of an earlier cluster with the id ${this.#created.clusterId}: ${DELETE_ADVICE}`;
    notify(this.#options, text);
  }

  /** Returns why the backup must stay, if the one after it lacks some of its writes. */
  #addCounters({ shards, keyspaces }: Manifest, series: readonly string[]): string | undefined {
    // A manifest with its chunks is too large to keep for each series.
    const counters = {
      shards: shards.map(({ lastVersion }) => ({ lastVersion })),
      keyspaces: keyspaces.map(({ name, revision }) => ({ name, revision })),
    };
    const successors = new Set(series.flatMap((one) => this.#successors.get(one) ?? []));
    for (const one of series) this.#successors.set(one, counters);
    if (![...successors].some((later) => isAhead(counters, later))) return undefined;
    return 'it has later writes than the backup after it, so the cluster may have been rolled back';
  }

  #countOf(series: string): number {
    return this.#counts.get(series) ?? 0;
  }
}
