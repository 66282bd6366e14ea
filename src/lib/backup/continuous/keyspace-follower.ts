// Follows one keyspace. The main loop takes marks. Background tasks save the changes up to the
// newest mark and take full backups, so that a slow location does not hold up the marks.

import { continues, epochAt } from '../../api/keyspace/change-service.ts';
import { must } from '../../kernel/assert.ts';
import { formatTime, sleep } from '../../kernel/clock.ts';
import { hasCode, MatrixError } from '../../kernel/errors.ts';
import { asResult, BackupError } from '../backup-error.ts';
import { notify } from '../context.ts';
import type { FollowedBase } from '../format/base.ts';
import { newTimelineId, type Timeline } from '../format/object-names.ts';
import { isContinuous } from '../format/segment.ts';
import { findDeletion } from '../location/timelines.ts';
import { callOptions } from '../tasks/retried-call.ts';
import type { Slots } from '../tasks/slots.ts';
import type { Coverage } from './coverage.ts';
import type { FollowerLimits } from './follower-limits.ts';
import type { BackupStart, FullBackups } from './full-backups.ts';
import { FOLLOWER_CALL_TIMEOUT_MS, type Head, Marks, type MarksContext } from './marks.ts';
import { RepeatedTask } from './repeated-task.ts';
import { MARK_DISTANCE_MS_MAX, SegmentWriter, type WriterContext } from './segment-writer.ts';
import type { Reliance } from './timeline-checker.ts';
import { findTimelineEnd, type SavedEnd } from './timeline-end.ts';

const FLUSH_MS = 4000;
/** An idle keyspace saves its marks at least this often, which extends its covered period. */
const IDLE_FLUSH_MS_MAX = 60_000;

export interface FollowerContext extends MarksContext, WriterContext {
  readonly fullBackups: FullBackups;
  readonly fullEveryMs: number;
  readonly limits: FollowerLimits;
  /** A follower needs a slot to read a page, so a slow location also slows down the reads. */
  readonly slots: Slots;
}

export class KeyspaceFollower {
  readonly #context: FollowerContext;
  readonly #name: string;
  readonly #tasks: Readonly<Record<'mark' | 'save' | 'backUp', RepeatedTask>>;
  readonly #marks: Marks;
  /** A writer continues the keyspace's history only in the era in which that was checked. */
  #open: { readonly writer: SegmentWriter; readonly era: number } | undefined;
  /** The id of the timeline that the keyspace has left. */
  #ended: string | undefined;
  #saved: (SavedEnd & Pick<Timeline, 'timelineId'>) | undefined;
  /** Why the changes cannot be restored from this backup. A newer one does not have the problem. */
  #damage: { readonly backup: string; readonly reason: string } | undefined;
  /** These two are on the monotonic clock. */
  #coveredUntil: number;
  #flushedAt: number;
  #isEnding = false;

  constructor(context: FollowerContext, name: string) {
    this.#context = context;
    this.#name = name;
    this.#marks = new Marks(context, name);
    this.#coveredUntil = context.clock.now();
    this.#flushedAt = this.#coveredUntil;
    const task = (action: string, delayMsMax: number): RepeatedTask =>
      new RepeatedTask(context, { action: `${action} keyspace ${name}`, delayMsMax });
    this.#tasks = {
      mark: task('read', 0),
      save: task('save the changes of', FLUSH_MS),
      backUp: task('back up', 300_000),
    };
  }

  get isKeyspaceMissing(): boolean {
    return this.#tasks.mark.failure?.code === 'NOT_FOUND';
  }

  get coverage(): Coverage {
    const { mark, save, backUp } = this.#tasks;
    const lagMs = this.#context.clock.now() - this.#coveredUntil;
    const problem = (mark.failure ?? save.failure ?? backUp.failure)?.text;
    const bases = this.#context.fullBackups.basesOf(this.#name, this.#marks.head);
    const saved = this.#saved;
    const first = bases.find(({ timelineId }) => timelineId === saved?.timelineId);
    if (saved === undefined || first === undefined) return { lagMs, problem };
    const from = Math.min(...bases.map(({ at }) => at));
    const gaplessFrom = Math.max(saved.gaplessFrom, first.at);
    const until = Math.max(saved.mark.at, first.at);
    return { lagMs, problem, period: { from, gaplessFrom, until } };
  }

  get reliance(): Reliance | undefined {
    const base = this.#bases().at(-1);
    if (base === undefined) return undefined;
    return {
      base,
      saved: this.#saved?.timelineId === base.timelineId ? this.#saved.position : undefined,
      onDamage: (reason) => {
        this.#damage = { backup: base.backup.name, reason };
      },
    };
  }

  /** Runs until `stop`, then saves the last changes. Only the context's signal aborts that save. */
  async run(stop: AbortSignal): Promise<void> {
    const { clock, limits, fullBackups } = this.#context;
    const { save, backUp } = this.#tasks;
    const backup = { isNeeded: () => this.#needsBackup(), start: () => this.#startBackup() };
    const create = (): Promise<void> => fullBackups.create(this.#name, backup);
    while (!stop.aborted) {
      await this.#takeMark();
      save.start(() => this.#save());
      if (backup.isNeeded()) {
        // A retry must not be skipped, because that would count as a success.
        const isUrgent = this.#bases().length === 0;
        const work = isUrgent || backUp.failure ? create : () => limits.tryRoutineBackup(create);
        backUp.start(work, isUrgent);
      }
      await sleep(clock, limits.markMs, stop);
    }
    this.#isEnding = true;
    await Promise.all([this.#takeMark(), backUp.ended()]);
    await save.run(() => this.#save());
  }

  #takeMark(): Promise<void> {
    return this.#tasks.mark.run(() => this.#marks.take());
  }

  /** The backups of the timeline to continue, oldest first. Another follower may have begun it. */
  #bases(): readonly FollowedBase[] {
    const { head } = this.#marks;
    const bases = this.#context.fullBackups.basesOf(this.#name, head);
    const { timelineId, historyId } = bases.at(-1) ?? {};
    // A keyspace that a rollback has brought back must get the newest timeline again.
    if (timelineId === this.#ended || (head && historyId !== head.historyId)) return [];
    return bases.filter((base) => base.timelineId === timelineId);
  }

  /** The open writer, unless the keyspace or the location has changed since it was checked. */
  #currentWriter(): SegmentWriter | undefined {
    const { writer, era } = this.#open ?? {};
    const isNewest = writer?.timeline.timelineId === this.#bases()[0]?.timelineId;
    return era === this.#marks.era && isNewest ? writer : undefined;
  }

  #needsBackup(): boolean {
    const { newest } = this.#marks;
    if (newest === undefined || this.#tasks.mark.failure) return false;
    const base = this.#bases().at(-1);
    if (base === undefined) return true;
    return this.#currentWriter() !== undefined && newest.at - base.at >= this.#context.fullEveryMs;
  }

  async #startBackup(): Promise<BackupStart> {
    await this.#takeMark();
    const { head, newest: mark } = this.#marks;
    const writer = this.#currentWriter();
    if (head && mark && !this.#tasks.mark.failure) {
      if (this.#bases().length === 0)
        return { head, mark, timelineId: newTimelineId(this.#context.random) };
      if (writer !== undefined) {
        const { timeline, saved } = writer;
        return {
          head,
          mark,
          timelineId: timeline.timelineId,
          savedRevision: saved.position.revision - 1,
        };
      }
    }
    throw new MatrixError('UNAVAILABLE', 'Its leader, its settings or the time has just changed');
  }

  /** Each step takes a slot of its own, so a keyspace that is far behind delays no other. */
  async #save(): Promise<void> {
    try {
      while (await this.#context.slots.run(() => this.#step()));
    } catch (error) {
      // After a failed upload, the next writer resumes after the last saved segment.
      this.#open = undefined;
      throw error;
    }
  }

  /** Returns whether there is more to do. */
  async #step(): Promise<boolean> {
    const writer = this.#currentWriter();
    if (writer === undefined) return await this.#reopen();
    const { era, unsaved } = this.#marks;
    // The marks that are taken during this step may belong to another history.
    const [head, marks] = [must(this.#marks.head, 'A writer must have a head'), [...unsaved]];
    // Only a mark saves a config, and no change may be restored with an outdated one.
    const marked = marks.at(-1) ?? writer.lastMark;
    const { revision } = marked.configTag === head.configTag ? head : marked;
    const isBehind = (): boolean =>
      writer.position.revision <= revision && !this.#tasks.mark.failure;
    const gone = isBehind() ? await this.#read(writer, { ...head, revision }) : undefined;
    const isDamaged = this.#damage?.backup === this.#bases().at(-1)?.backup.name;
    const gap = gone ?? (isDamaged ? this.#damage?.reason : undefined);
    for (const mark of marks) {
      if (mark.revision >= writer.position.revision) break;
      const { lastMark } = writer;
      if (mark.at > lastMark.at && mark.revision >= lastMark.revision) await writer.addMark(mark);
    }
    if (gap !== undefined || this.#isFlushDue(writer, isBehind())) {
      await writer.flush();
      this.#flushedAt = this.#context.clock.now();
    }
    this.#saved = { ...writer.saved, timelineId: writer.timeline.timelineId };
    if (era === this.#marks.era) {
      this.#marks.release(writer.saved.mark.at);
      this.#cover((writer.hasChanges ? writer.saved.mark : writer.lastMark).at);
    }
    if (gap !== undefined) this.#leave(writer.timeline, gap);
    return gap === undefined && isBehind();
  }

  /** Returns whether it has a writer. */
  async #reopen(): Promise<boolean> {
    const { writer: previous } = this.#open ?? {};
    await previous?.flush();
    this.#open = undefined;
    if (previous && previous.timeline.historyId !== this.#marks.head?.historyId) {
      return this.#leave(previous.timeline, 'it was created again');
    }
    const bases = this.#bases();
    const [timeline] = bases;
    // Without a keyspace there is nothing to save, but the coverage still matters.
    if (timeline === undefined || (this.#tasks.mark.failure && this.#saved)) return false;
    const search = { bases, revision: this.#marks.head?.revision };
    const end = await findTimelineEnd(this.#context, search).catch(asResult);
    if (end instanceof BackupError) {
      if (end.reason !== 'corrupt') throw end;
      return this.#leave(timeline, `${end.object} is corrupt`);
    }
    this.#context.followedTime.pass(end.followedMs);
    this.#saved = { ...end, timelineId: timeline.timelineId };
    const wasDeleted = (await findDeletion(this.#context, bases.at(-1) ?? timeline)) !== undefined;
    // The head must be newer than the end, which another follower may have written.
    await this.#takeMark();
    const { head, era } = this.#marks;
    if (this.#tasks.mark.failure || head?.historyId !== timeline.historyId) return false;
    if (wasDeleted || !continues(head, end.lineage)) {
      return this.#leave(timeline, 'the cluster was rolled back');
    }
    const lastAt = Math.max(end.mark.at, ...bases.map(({ at }) => at));
    const { steadyClock } = this.#context;
    if (steadyClock.isSet && lastAt > steadyClock.now() + MARK_DISTANCE_MS_MAX) {
      return this.#leave(timeline, `the time went back from ${formatTime(lastAt)}`);
    }
    const writer = new SegmentWriter(this.#context, { timeline, saved: end, epochs: head.epochs });
    this.#open = { writer, era };
    this.#cover(end.mark.at);
    return true;
  }

  /** Returns the reason if the changes are gone. */
  async #read(writer: SegmentWriter, { revision, epochs }: Head): Promise<string | undefined> {
    const from = writer.position;
    const epoch = epochAt(epochs, revision);
    try {
      const call = callOptions(this.#context, FOLLOWER_CALL_TIMEOUT_MS);
      const query = { name: this.#name, from, lastRevision: revision, epoch };
      const page = await this.#context.changes.read(query, call);
      if (isContinuous(page.keys, { from, to: page.next })) return void writer.addPage(page);
    } catch (error) {
      if (hasCode(error, 'HISTORY_GONE')) return goneFrom(from.revision);
      // The keyspace may never return, so save what it has already given.
      await writer.flush();
      throw error;
    }
    return goneFrom(from.revision);
  }

  #isFlushDue(writer: SegmentWriter, isBehind: boolean): boolean {
    const { clock, limits } = this.#context;
    if (writer.sizeBytes >= limits.bufferBytes) return true;
    if (!isBehind && (this.#isEnding || writer.saved.isEmpty)) return true;
    const idleMs = writer.hasChanges ? 0 : (clock.now() - this.#marks.changedAt) / 4;
    return clock.now() - this.#flushedAt >= Math.min(Math.max(FLUSH_MS, idleMs), IDLE_FLUSH_MS_MAX);
  }

  #cover(until: number): void {
    const { clock, steadyClock } = this.#context;
    if (steadyClock.isSet)
      this.#coveredUntil = clock.now() - Math.max(0, steadyClock.now() - until);
  }

  #leave({ timelineId }: Timeline, reason: string): false {
    this.#open = undefined;
    this.#ended = timelineId;
    const text = `The changes of keyspace ${this.#name} have a gap, because ${reason}. They continue from a new full backup`;
    notify(this.#context, text);
    return false;
  }
}

function goneFrom(revision: number): string {
  return `revision ${revision} was compacted, or the keyspace was restored`;
}
