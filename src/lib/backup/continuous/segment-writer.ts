// Collects the changes and marks of one keyspace, and appends them to its timeline as segments.

import {
  type ChangePage,
  type ChangePosition,
  comparePositions,
  type Epoch,
} from '../../api/keyspace/change-service.ts';
import { assert, must } from '../../kernel/assert.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';
import type { Base } from '../format/base.ts';
import { encodeKeyspaceKeys } from '../format/keyspace-entries.ts';
import type { Mark } from '../format/manifest-scope.ts';
import { newSegmentObject } from '../format/object-names.ts';
import { encodeSegment } from '../format/segment.ts';
import { writeConfig } from '../location/configs.ts';
import { writeObject } from '../location/objects.ts';
import type { FollowedTime } from './followed-time.ts';
import { appendMark, isSameState, type SeenMark } from './marks.ts';
import type { SavedEnd } from './timeline-end.ts';

/** If two marks with changes between them are further apart, no time between can be restored. */
export const MARK_DISTANCE_MS_MAX = 10_000;
const LEASE_BYTES = 24;

export interface WriterContext extends BackupContext {
  readonly followedTime: FollowedTime;
}

export interface WriterOptions {
  readonly timeline: Base;
  readonly saved: SavedEnd;
  /** The keyspace's. A writer is good only until the next epoch begins. */
  readonly epochs: readonly Epoch[];
}

export class SegmentWriter {
  readonly timeline: Base;
  /** The position of the next change. */
  position: ChangePosition;
  saved: SavedEnd;
  sizeBytes = 0;
  readonly #context: WriterContext;
  readonly #epochs: readonly Epoch[];
  readonly #ttls = new Map<bigint, number>();
  #pages: Uint8Array[] = [];
  /** Starts with the last mark of the previous segment, unless the time between is not covered. */
  #marks: Mark[];
  #gaplessFrom: number;
  /** The tag of the last config that this writer has saved. */
  #savedTag: string | undefined;

  constructor(context: WriterContext, { timeline, saved, epochs }: WriterOptions) {
    this.#context = context;
    this.timeline = timeline;
    this.saved = saved;
    this.position = saved.position;
    this.#epochs = epochs;
    this.#marks = [saved.mark];
    this.#gaplessFrom = saved.gaplessFrom;
  }

  get lastMark(): Mark {
    return must(this.#marks.at(-1), 'A segment must have a mark');
  }

  /** Whether it holds more than the news that nothing has changed. */
  get hasChanges(): boolean {
    const { position, mark } = this.saved;
    return comparePositions(this.position, position) > 0 || !isSameState(this.lastMark, mark);
  }

  addPage({ keys, leases, next }: ChangePage): void {
    assert(comparePositions(next, this.position) >= 0, 'The changes must not go back');
    const page = encodeKeyspaceKeys(keys);
    this.#pages.push(page);
    for (const { id, ttlSeconds } of leases) this.#ttls.set(id, ttlSeconds);
    this.sizeBytes += page.length + leases.length * LEASE_BYTES;
    this.position = next;
  }

  async addMark({ config, isAfterJump, ...mark }: SeenMark): Promise<void> {
    const { at, configTag: tag } = mark;
    assert(mark.revision < this.position.revision, 'A mark must follow the changes up to it');
    assert(at > this.lastMark.at, 'The marks of a timeline must be in the order of their times');
    if (tag !== this.#savedTag)
      await writeConfig(this.#context, this.timeline, { config, at, tag });
    this.#savedTag = tag;
    const last = this.lastMark;
    if (at - last.at <= MARK_DISTANCE_MS_MAX || (isSameState(mark, last) && !isAfterJump)) {
      appendMark(this.#marks, mark);
      return;
    }
    // The changes of the gap wait for this mark if they can, or they would have the old config.
    if (last !== this.saved.mark) await this.flush();
    [this.#marks, this.#gaplessFrom] = [[mark], at];
  }

  /** Does nothing if everything is saved. */
  async flush(): Promise<void> {
    const { key, random, followedTime } = this.#context;
    const { saved, position, lastMark } = this;
    if (!this.hasChanges && lastMark === saved.mark) return;
    const [firstMark = lastMark] = this.#marks;
    const span = { from: saved.position, to: position, firstAt: firstMark.at, lastAt: lastMark.at };
    const object = newSegmentObject(this.timeline, span, random);
    const oldest = Math.min(firstMark.revision, saved.position.revision - 1);
    const segment = {
      followedMs: followedTime.now(),
      gaplessFrom: this.#gaplessFrom,
      epochs: this.#epochs.filter((_, at, all) => (all[at + 1]?.revision ?? Infinity) > oldest),
      marks: this.#marks,
      leases: Array.from(this.#ttls, ([id, ttlSeconds]) => ({ id, ttlSeconds })),
      pages: this.#pages,
    };
    const bytes = encodeSegment(segment, { object, key, random });
    await writeObject(this.#context, { object, bytes }).catch(async (error: unknown) => {
      // Delete a corrupt upload, because a restore would prefer it to its replacement.
      if (error instanceof BackupError)
        await this.#context.store.delete(object, this.#context.signal);
      throw error;
    });
    this.saved = { position, mark: lastMark, gaplessFrom: this.#gaplessFrom, isEmpty: false };
    this.#marks = [lastMark];
    this.#pages = [];
    this.#ttls.clear();
    this.sizeBytes = 0;
  }
}
