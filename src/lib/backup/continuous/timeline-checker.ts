// Notices that the location has lost an object which the newest state of a keyspace needs. It reads
// only names and manifests, one request at a time, so that it delays no follower.

import { type ChangePosition, comparePositions } from '../../api/keyspace/change-service.ts';
import type { BackupContext } from '../context.ts';
import type { FollowedBase } from '../format/base.ts';
import { listChunks, readIntactManifest } from '../location/chunks.ts';
import { listSegments } from '../location/segments.ts';
import { chainFrom } from '../timeline/periods.ts';

/** The followers resume first. */
const FIRST_DELAY_MS_PER_KEYSPACE = 300;
/** A pause is a multiple of the last check's duration, which bounds the cost of the requests. */
const PAUSE = { factor: 100, msMin: 30_000, msMax: 3_600_000 };

/** What a follower relies on. */
export interface Reliance {
  /** The newest backup of its timeline. */
  readonly base: FollowedBase;
  /** The end of the saved changes, if the follower knows it yet. */
  readonly saved: ChangePosition | undefined;
  onDamage(reason: string): void;
}

export class TimelineChecker {
  readonly #context: BackupContext;
  readonly #startedAt: number;
  #dueAt: number | undefined;

  constructor(context: BackupContext) {
    this.#context = context;
    this.#startedAt = context.clock.now();
  }

  async run(reliances: readonly Reliance[]): Promise<void> {
    const { clock } = this.#context;
    const startedAt = clock.now();
    const dueAt = this.#dueAt ?? this.#startedAt + reliances.length * FIRST_DELAY_MS_PER_KEYSPACE;
    if (startedAt < dueAt || reliances.length === 0) return;
    const stored = await listChunks(this.#context);
    for (const one of reliances) {
      const reason = (await this.#checkBase(one, stored)) ?? (await this.#checkChanges(one));
      if (reason !== undefined) one.onDamage(reason);
    }
    const pauseMs = (clock.now() - startedAt) * PAUSE.factor;
    this.#dueAt = clock.now() + Math.min(Math.max(PAUSE.msMin, pauseMs), PAUSE.msMax);
  }

  async #checkBase(
    { base: { backup } }: Reliance,
    stored: ReadonlyMap<string, number>,
  ): Promise<string | undefined> {
    if (await readIntactManifest(this.#context, backup.name, stored)) return undefined;
    return `backup ${backup.name} is damaged`;
  }

  async #checkChanges({ base, saved }: Reliance): Promise<string | undefined> {
    const listChain = async () => chainFrom(base, await listSegments(this.#context, base));
    const first = await listChain();
    const expected = first.beyond?.from ?? saved;
    if (expected === undefined || comparePositions(first.end, expected) >= 0) return undefined;
    // A listing may miss a segment that is written meanwhile, and still show the next one.
    const { end } = await listChain();
    if (comparePositions(end, expected) >= 0) return undefined;
    return `the location has lost those from revision ${end.revision}`;
  }
}
