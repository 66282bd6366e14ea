// Keeps a surplus backup unless a newer one restores whatever it restores. A chunk that both have
// makes no difference, so only the others are read.

import { type BackupContext, notify } from '../context.ts';
import type { Chunk } from '../format/chunk.ts';
import { chunksOf, chunksOfKeyspace, type Manifest, nativeChunksOf } from '../format/manifest.ts';
import { missingFrom, sizeOf } from '../location/chunks.ts';
import type { ChunkChecker } from './chunk-checker.ts';

interface ReplacementOptions extends BackupContext {
  readonly checker: ChunkChecker;
  /** The name of a new backup. */
  readonly created?: string;
}

/** The chunks of one part of a backup: a keyspace, or the native keys. */
type Copy = readonly Chunk[];

export class Replacements {
  readonly #options: ReplacementOptions;
  /** By group and part, the copies in the newest and in the oldest backup that stays. */
  readonly #copies = new Map<string, readonly [Copy, Copy]>();
  /** The chunks that only the new backup has. It has just read them back. */
  #fresh = new Set<string>();

  constructor(options: ReplacementOptions) {
    this.#options = options;
  }

  /** Takes all backups of the location, newest first. */
  see(manifest: Manifest): void {
    const ids = chunksOf(manifest).map(({ id }) => id);
    if (manifest.summary.name === this.#options.created) this.#fresh = new Set(ids);
    else for (const id of ids) this.#fresh.delete(id);
  }

  /** Takes a backup that stays, and that the listing shows as intact. */
  keep(manifest: Manifest, group: string): void {
    for (const [part, copy] of partsOf(manifest, group)) {
      this.#copies.set(part, [this.#copies.get(part)?.[0] ?? copy, copy]);
    }
  }

  async canReplace(manifest: Manifest, group: string): Promise<boolean> {
    const isMissing = missingFrom(manifest);
    const isUnknown = (chunk: Chunk): boolean => isMissing(chunk) && !this.#fresh.has(chunk.id);
    const unknown = partsOf(manifest, group).flatMap(([part]) => {
      // The oldest usually differs least, and the newest is free if each backup rewrites it all.
      const choices = this.#copies.get(part)?.map((copy) => copy.filter(isUnknown));
      return choices?.sort((a, b) => sizeOf(a) - sizeOf(b))[0] ?? [];
    });
    if (await this.#options.checker.areIntact(unknown)) return true;
    notify(this.#options, `Keeping backup ${manifest.summary.name}: a newer one is damaged`);
    return false;
  }
}

function partsOf(manifest: Manifest, group: string): (readonly [string, Copy])[] {
  const parts = manifest.keyspaces.map(
    (keyspace) => [`${group} keyspace ${keyspace.name}`, chunksOfKeyspace(keyspace)] as const,
  );
  return manifest.shards.length > 0 ? [...parts, [group, nativeChunksOf(manifest)]] : parts;
}
