// Collects the changes and marks of one keyspace, and appends them to its chain as segments.

import {
  type ChangePage,
  type ChangePosition,
  comparePositions,
} from '../../api/keyspace/change-service.ts';
import { must } from '../../kernel/assert.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';
import { encodeKeyspaceKeys } from '../format/keyspace-entries.ts';
import type { KeyspaceMoment, Mark } from '../format/manifest-scope.ts';
import { newSegmentId, segmentObject } from '../format/object-names.ts';
import { encodeSegment } from '../format/segment.ts';
import { writeObject } from '../location/objects.ts';
import { listSegments, readSegment } from '../location/segments.ts';
import { chainFrom } from './periods.ts';

/** If two marks with changes between them are further apart, no time between can be restored. */
const MARK_DISTANCE_MS_MAX = 10_000;
const LEASE_BYTES = 24;

/** Where a chain ends in the location. */
interface ChainEnd {
  readonly position: ChangePosition;
  readonly mark: Mark;
  /** The chain has no segment yet. */
  readonly isEmpty: boolean;
}

export class SegmentWriter {
  readonly base: KeyspaceMoment;
  /** The position of the next change. */
  position: ChangePosition;
  saved: ChainEnd;
  sizeBytes = 0;
  readonly #context: BackupContext;
  readonly #ttls = new Map<bigint, number>();
  #pages: Uint8Array[] = [];
  /** Starts with the last mark of the previous segment, unless the time between is not covered. */
  #marks: Mark[];

  /** Continues the chain of this backup. */
  static async open(context: BackupContext, base: KeyspaceMoment): Promise<SegmentWriter> {
    const { segments, end: position } = chainFrom(base, await listSegments(context, base));
    const newest = segments.toSorted((a, b) => a.lastAt - b.lastAt).at(-1);
    const marks = newest === undefined ? [base] : (await readSegment(context, newest)).marks;
    const { revision, at } = must(marks.at(-1), 'A segment must have a mark');
    const saved = { position, mark: { revision, at }, isEmpty: newest === undefined };
    return new SegmentWriter(context, { base, saved });
  }

  private constructor(
    context: BackupContext,
    { base, saved }: { base: KeyspaceMoment; saved: ChainEnd },
  ) {
    this.#context = context;
    this.base = base;
    this.saved = saved;
    this.position = saved.position;
    this.#marks = [saved.mark];
  }

  get lastMark(): Mark {
    return must(this.#marks.at(-1), 'A segment must have a mark');
  }

  get hasChanges(): boolean {
    return comparePositions(this.position, this.saved.position) > 0;
  }

  addPage({ keys, leases, next }: ChangePage): void {
    const page = encodeKeyspaceKeys(keys);
    this.#pages.push(page);
    for (const { id, ttlSeconds } of leases) this.#ttls.set(id, ttlSeconds);
    this.sizeBytes += page.length + leases.length * LEASE_BYTES;
    this.position = next;
  }

  /** The caller must have added the changes up to the mark's revision. */
  async addMark(mark: Mark): Promise<void> {
    const { revision, at } = this.lastMark;
    if (mark.revision === revision || mark.at - at <= MARK_DISTANCE_MS_MAX) {
      appendMark(this.#marks, mark);
      return;
    }
    await this.flush();
    this.#marks = [mark];
  }

  /** Does nothing if everything is saved. */
  async flush(): Promise<void> {
    const { key, random } = this.#context;
    const { saved, position, lastMark } = this;
    if (!this.hasChanges && lastMark === saved.mark) return;
    const { name, historyId } = this.base;
    const times = { firstAt: (this.#marks[0] ?? lastMark).at, lastAt: lastMark.at };
    const range = { from: saved.position, to: position };
    const object = segmentObject({ name, historyId, ...range, ...times, id: newSegmentId(random) });
    const leases = Array.from(this.#ttls, ([id, ttlSeconds]) => ({ id, ttlSeconds }));
    const segment = { isFirst: saved.isEmpty, marks: this.#marks, leases, pages: this.#pages };
    const bytes = encodeSegment(segment, { object, key, random });
    await writeObject(this.#context, { object, bytes }).catch(async (error: unknown) => {
      // Delete a corrupt upload, because a restore would prefer it to its replacement.
      if (error instanceof BackupError)
        await this.#context.store.delete(object, this.#context.signal);
      throw error;
    });
    this.saved = { position, mark: lastMark, isEmpty: false };
    this.#marks = [lastMark];
    this.#pages = [];
    this.#ttls.clear();
    this.sizeBytes = 0;
  }
}

/** Keeps only the first and the last mark of a revision, because those between add nothing. */
export function appendMark(marks: Mark[], mark: Mark): void {
  if (marks.at(-2)?.revision === mark.revision) marks.pop();
  marks.push(mark);
}
