// Buffers the output of Raft until the next Ready.

import type { ReplicaId } from '../../../lib/kernel/ids.ts';
import type { FollowerReport, ReadState, Ready, SentMessage, SnapshotMeta } from './messages.ts';

/**
 * Capacity of each of the two message queues, which fill up while the disk stalls. Further messages
 * are dropped, which Raft tolerates like packet loss.
 */
const MESSAGES_MAX = 4096;

export type OutboxContent = Omit<Ready, 'hardState' | 'entries' | 'committed' | 'mustSync'>;

export class Outbox {
  #messages: SentMessage[] = [];
  #messagesAfterPersist: SentMessage[] = [];
  #reads: ReadState[] = [];
  #droppedReads: number[] = [];
  #snapshotsWanted: ReplicaId[] = [];
  #snapshot: SnapshotMeta | undefined;

  get isEmpty(): boolean {
    return (
      this.#messages.length === 0 &&
      this.#messagesAfterPersist.length === 0 &&
      this.#reads.length === 0 &&
      this.#droppedReads.length === 0 &&
      this.#snapshotsWanted.length === 0 &&
      this.#snapshot === undefined
    );
  }

  get hasSnapshot(): boolean {
    return this.#snapshot !== undefined;
  }

  send(message: SentMessage): void {
    const list = mustWaitForDisk(message) ? this.#messagesAfterPersist : this.#messages;
    if (list.length < MESSAGES_MAX) list.push(message);
  }

  /** Adds the report to every queued heartbeat response and append response. */
  addReport(report: FollowerReport): void {
    const add = (message: SentMessage): SentMessage =>
      message.type === 'heartbeat-response' || message.type === 'append-response'
        ? { ...message, ...report }
        : message;
    this.#messages = this.#messages.map(add);
    this.#messagesAfterPersist = this.#messagesAfterPersist.map(add);
  }

  confirmReads(reads: readonly ReadState[]): void {
    this.#reads.push(...reads);
  }

  dropReads(sequences: readonly number[]): void {
    this.#droppedReads.push(...sequences);
  }

  wantSnapshot(id: ReplicaId): void {
    this.#snapshotsWanted.push(id);
  }

  install(snapshot: SnapshotMeta): void {
    this.#snapshot = snapshot;
  }

  take(): OutboxContent {
    const content: OutboxContent = {
      messages: this.#messages,
      messagesAfterPersist: this.#messagesAfterPersist,
      reads: this.#reads,
      droppedReads: this.#droppedReads,
      snapshotsWanted: this.#snapshotsWanted,
      ...(this.#snapshot === undefined ? {} : { snapshot: this.#snapshot }),
    };
    this.#messages = [];
    this.#messagesAfterPersist = [];
    this.#reads = [];
    this.#droppedReads = [];
    this.#snapshotsWanted = [];
    this.#snapshot = undefined;
    return content;
  }
}

/**
 * True for responses that vouch for stored entries, a vote or a term. A heartbeat response needs no
 * fsync: it states only that the sender knew no higher term at the time, which a crash cannot undo.
 */
function mustWaitForDisk(message: SentMessage): boolean {
  return (
    message.type === 'append-response' ||
    message.type === 'vote-response' ||
    message.type === 'pre-vote-response'
  );
}
