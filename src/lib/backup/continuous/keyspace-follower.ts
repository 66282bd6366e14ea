// Follows one keyspace. The main loop records marks: the keyspace's revision, and the time after
// reading it. Background tasks save the changes up to the newest mark, check the users, and take
// full backups, so that a slow location does not hold up the marks.

import type { ChangeService, KeyspaceHead } from '../../api/keyspace/change-service.ts';
import { sleep } from '../../kernel/clock.ts';
import { hasCode } from '../../kernel/errors.ts';
import { asResult, BackupError } from '../backup-error.ts';
import { type BackupContext, notify } from '../context.ts';
import type { Mark } from '../format/manifest-scope.ts';
import { isContinuous } from '../format/segment.ts';
import { callOptions } from '../tasks/retried-call.ts';
import type { Slots } from '../tasks/slots.ts';
import type { FullBackups } from './full-backups.ts';
import type { Base } from './periods.ts';
import { RepeatedTask } from './repeated-task.ts';
import { appendMark, SegmentWriter } from './segment-writer.ts';

const FLUSH_MS = 4000;
/** An idle keyspace saves its marks at least this often, which extends its covered period. */
const IDLE_FLUSH_MS_MAX = 60_000;
/** A change of the users needs a new full backup, so this also limits the rate of those. */
const USERS_CHECK_MS = 60_000;
const CALL_TIMEOUT_MS = 8000;
/** A lower revision counts as a rollback only after this long. Before, it may be a slow read. */
const ROLLBACK_MS = 2 * CALL_TIMEOUT_MS;
/** While the location is down, marks are thinned to one per second, for about 50 minutes. */
const UNSAVED_MARKS = { denseMax: 600, sparseMs: 1000, max: 3600 };

export interface FollowerContext extends BackupContext {
  readonly changes: ChangeService;
  readonly fullBackups: FullBackups;
  readonly fullEveryMs: number;
  /** A follower needs a slot to read a page, so a slow location also slows down the reads. */
  readonly slots: Slots;
  /** The size of the changes that a follower may buffer without a slot. */
  readonly bufferBytes: () => number;
  /** The time between two marks, which is the precision of a restore to a time. */
  readonly markMs: () => number;
}

export class KeyspaceFollower {
  /** The newest time to which the location can restore the keyspace. Initially the start time. */
  coveredUntil: number;
  readonly #context: FollowerContext;
  readonly #name: string;
  readonly #tasks: Readonly<Record<'mark' | 'save' | 'users' | 'backUp', RepeatedTask>>;
  #head: KeyspaceHead | undefined;
  /** The marks that are not saved yet, oldest first. */
  #marks: Mark[] = [];
  #writer: SegmentWriter | undefined;
  /** The chain of a backup below this revision cannot be continued. */
  #baseRevisionMin = 0;
  /** The id of a backup whose users have changed since. */
  #outdated: string | undefined;
  #usersCheckedAt = Number.NEGATIVE_INFINITY;
  #flushedAt: number;
  #changedAt: number;
  #isEnding = false;

  constructor(context: FollowerContext, name: string) {
    this.#context = context;
    this.#name = name;
    this.coveredUntil = context.clock.wallNow();
    this.#flushedAt = context.clock.now();
    this.#changedAt = this.#flushedAt;
    const task = (action: string, delayMsMax: number): RepeatedTask =>
      new RepeatedTask(context, { action: `${action} keyspace ${name}`, delayMsMax });
    this.#tasks = {
      mark: task('read', 0),
      save: task('save the changes of', FLUSH_MS),
      users: task('read the users of', USERS_CHECK_MS),
      backUp: task('back up', 300_000),
    };
  }

  /** Runs until `stop`, then saves the last changes. Only the context's signal aborts that save. */
  async run(stop: AbortSignal): Promise<void> {
    const { mark, save, users, backUp } = this.#tasks;
    while (!stop.aborted) {
      await mark.run(() => this.#mark());
      save.start(() => this.#save());
      if (!mark.isFailing) users.start(() => this.#checkUsers());
      if (this.#needsBackup()) {
        backUp.start(() => this.#context.fullBackups.create(this.#name, () => this.#needsBackup()));
      }
      await sleep(this.#context.clock, this.#context.markMs(), stop);
    }
    this.#isEnding = true;
    await Promise.all([mark.run(() => this.#mark()), users.ended(), backUp.ended()]);
    await save.run(() => this.#save());
  }

  async #mark(): Promise<void> {
    const call = callOptions(this.#context, CALL_TIMEOUT_MS);
    const head = await this.#context.changes.head(this.#name, call);
    const previous = this.#head;
    if (previous !== undefined && head.historyId !== previous.historyId) {
      await this.#tasks.save.run(async () => await this.#writer?.flush());
      this.#restart({ reason: 'it was created again', revisionMin: 0 });
      this.#marks = [];
    }
    if (head.revision !== previous?.revision) this.#changedAt = this.#context.clock.now();
    // The clocks of the nodes differ. A later time is always safe.
    this.#head = { ...head, at: Math.max(head.at, (previous?.at ?? 0) + 1) };
    this.#keep({ revision: head.revision, at: this.#head.at });
  }

  #keep(mark: Mark): void {
    const marks = this.#marks;
    const { denseMax, sparseMs, max } = UNSAVED_MARKS;
    const isTooDense = marks.length > denseMax && mark.at - (marks.at(-2)?.at ?? 0) < sparseMs;
    if (isTooDense || marks.length === max) marks.pop();
    appendMark(marks, mark);
  }

  /** The backups whose chain may be continued, oldest first. */
  #bases(): readonly Base[] {
    if (this.#head === undefined) return [];
    const history = { name: this.#name, historyId: this.#head.historyId };
    const bases = this.#context.fullBackups.basesOf(history);
    return bases.filter(({ revision }) => revision >= this.#baseRevisionMin);
  }

  /** Prefers the previous backup's chain if the newest has no segment yet, which avoids a gap. */
  async #open(newest: Base): Promise<SegmentWriter> {
    const previous = this.#bases().at(-2);
    let writer = await SegmentWriter.open(this.#context, newest);
    if (writer.saved.isEmpty && previous !== undefined) {
      const older = await SegmentWriter.open(this.#context, previous);
      if (!older.saved.isEmpty) writer = older;
    }
    this.#baseRevisionMin = writer.base.revision;
    return writer;
  }

  async #checkUsers(): Promise<void> {
    const { clock, fullBackups } = this.#context;
    const base = this.#bases().at(-1);
    if (base === undefined || clock.now() - this.#usersCheckedAt < USERS_CHECK_MS) return;
    if (!(await fullBackups.hasCurrentUsers(base))) this.#outdated = base.backup.backupId;
    this.#usersCheckedAt = clock.now();
  }

  #needsBackup(): boolean {
    const head = this.#head;
    if (head === undefined || this.#tasks.mark.isFailing) return false;
    const base = this.#bases().at(-1);
    if (base === undefined) return head.revision >= this.#baseRevisionMin;
    return (
      base.backup.backupId === this.#outdated || head.at - base.at >= this.#context.fullEveryMs
    );
  }

  /** Each step takes a slot of its own, so a keyspace that is far behind delays no other. */
  async #save(): Promise<void> {
    const lastRevision = this.#head?.revision ?? 0;
    while (await this.#context.slots.run(() => this.#step(lastRevision)));
  }

  /** Returns whether there is more to do. */
  async #step(lastRevision: number): Promise<boolean> {
    const base = this.#bases().at(-1);
    if (base === undefined) {
      this.#writer = undefined;
      return false;
    }
    const writer = this.#writer ?? (await this.#open(base).catch(asResult));
    if (writer instanceof BackupError) {
      if (writer.reason !== 'corrupt') throw writer;
      const revisionMin = Math.max(base.revision + 1, lastRevision);
      this.#restart({ reason: `${writer.object} is corrupt`, revisionMin });
      return false;
    }
    this.#writer = writer;
    const isBehind = (): boolean =>
      writer.position.revision <= lastRevision && !this.#tasks.mark.isFailing;
    let gap = isBehind() ? await this.#read(writer, lastRevision) : undefined;
    try {
      for (const mark of this.#marks.filter(({ at }) => at > writer.lastMark.at)) {
        if (mark.revision >= writer.position.revision) break;
        if (mark.revision >= writer.lastMark.revision) await writer.addMark(mark);
        else if (mark.at > writer.lastMark.at + ROLLBACK_MS) gap = 'its revision went back';
      }
      if (gap !== undefined || this.#isFlushDue(writer, { base, isBehind: isBehind() })) {
        await writer.flush();
        this.#flushedAt = this.#context.clock.now();
      }
    } catch (error) {
      // Drop the buffered changes. The next writer resumes after the last saved segment.
      this.#writer = undefined;
      throw error;
    }
    const { mark } = writer.saved;
    this.#marks = this.#marks.filter(({ at }) => at > mark.at);
    this.coveredUntil = (writer.lastMark.revision === mark.revision ? writer.lastMark : mark).at;
    if (gap !== undefined) this.#restart({ reason: gap, revisionMin: writer.position.revision });
    return gap === undefined && isBehind();
  }

  /** Returns the reason if the changes are gone. */
  async #read(writer: SegmentWriter, lastRevision: number): Promise<string | undefined> {
    const from = writer.position;
    try {
      const call = callOptions(this.#context, CALL_TIMEOUT_MS);
      const page = await this.#context.changes.read({ name: this.#name, from, lastRevision }, call);
      if (isContinuous(page.keys, { from, to: page.next })) return void writer.addPage(page);
    } catch (error) {
      if (!hasCode(error, 'HISTORY_GONE')) throw error;
    }
    return `revision ${from.revision} was compacted, or the keyspace was restored`;
  }

  #isFlushDue(
    writer: SegmentWriter,
    { base, isBehind }: { base: Base; isBehind: boolean },
  ): boolean {
    const { clock, bufferBytes } = this.#context;
    if (writer.sizeBytes >= bufferBytes()) return true;
    if (!isBehind && (this.#isEnding || writer.saved.mark.at <= base.at)) return true;
    const idleMs = writer.hasChanges ? 0 : (clock.now() - this.#changedAt) / 4;
    return clock.now() - this.#flushedAt >= Math.min(Math.max(FLUSH_MS, idleMs), IDLE_FLUSH_MS_MAX);
  }

  #restart({ reason, revisionMin }: { reason: string; revisionMin: number }): void {
    this.#writer = undefined;
    this.#baseRevisionMin = revisionMin;
    const text = `The changes of keyspace ${this.#name} have a gap, because ${reason}. They continue from a new full backup`;
    notify(this.#context, text);
  }
}
