// Follows one keyspace. It keeps noting marks: the keyspace's revision, and the time after that
// read. Two tasks run beside that, so that a slow location costs no marks: one saves the changes up
// to the newest mark, and the other takes a full backup when one is needed.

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
/** The longest time for which the covered period of an idle keyspace is not extended. */
const IDLE_FLUSH_MS_MAX = 60_000;
/** Only a full backup holds the users, so this also limits how often their changes cause one. */
const USERS_CHECK_MS = 60_000;
const CALL_TIMEOUT_MS = 8000;
/** Within this time, a lower revision may only be a slower read than that of another follower. */
const ROLLBACK_MS = 2 * CALL_TIMEOUT_MS;
/** In an outage of the location, marks are thinned out, and after 50 minutes they end. */
const UNSAVED_MARKS = { denseMax: 600, sparseMs: 1000, max: 3600 };

export interface FollowerContext extends BackupContext {
  readonly changes: ChangeService;
  readonly fullBackups: FullBackups;
  readonly fullEveryMs: number;
  /** Only a follower with a slot holds a page, so a slow location bounds the reads. */
  readonly slots: Slots;
  /** The changes that a follower may hold without a slot. */
  readonly bufferBytes: () => number;
  /** The time between two marks, which is the precision of a restore to a time. */
  readonly markMs: () => number;
}

export class KeyspaceFollower {
  /** The location can restore the keyspace as it was at this time. Until then, the start. */
  coveredUntil: number;
  readonly #context: FollowerContext;
  readonly #name: string;
  readonly #tasks: Readonly<Record<'mark' | 'save' | 'users' | 'backUp', RepeatedTask>>;
  /** The newest one that was read. */
  #head: KeyspaceHead | undefined;
  /** Those that are not saved yet, oldest first. */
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

  /** Saves the last changes after `stop`. Only the signal of the context aborts that. */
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

  /** A chain that has not reached the newest backup yet is continued too, which avoids a gap. */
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
      // This frees the changes. The location says where to go on.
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
