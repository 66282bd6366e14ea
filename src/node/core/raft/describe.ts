// Formats messages and Readys as text for the golden scripts, for example `2->1 append-response
// term=1 index=12`. Log positions are printed as term/index.

import { unreachable } from '../../../lib/kernel/assert.ts';
import { describeBytes } from '../../../lib/kernel/bytes.ts';
import type { EntryId } from '../../../lib/kernel/ids.ts';
import type { ConfState, Entry, Message, Ready, SnapshotMeta } from './messages.ts';

export function describeMessage(message: Message): string {
  const { from, to, type, term } = message;
  const details = describeDetails(message) + describeReport(message);
  return `${from}->${to} ${type} term=${term}${details === '' ? '' : ` ${details}`}`;
}

/** One line per action that the Ready requires of the caller, in execution order. */
export function describeReady(ready: Ready): string[] {
  const { hardState, snapshot } = ready;
  const lines: string[] = [];
  if (hardState !== undefined) {
    const { term, vote, commit } = hardState;
    lines.push(`hard-state term=${term} vote=${vote} commit=${commit}`);
  }
  if (snapshot !== undefined) lines.push(`install ${describeSnapshot(snapshot)}`);
  lines.push(...ready.entries.map((entry) => `store ${describeEntry(entry)}`));
  lines.push(...ready.messages.map((message) => `send ${describeMessage(message)}`));
  lines.push(...ready.messagesAfterPersist.map((message) => `then ${describeMessage(message)}`));
  lines.push(...ready.committed.map((entry) => `apply ${describeEntry(entry)}`));
  lines.push(...ready.reads.map(({ sequence, index }) => `read ${sequence} at ${index}`));
  lines.push(...ready.droppedReads.map((sequence) => `read ${sequence} dropped`));
  lines.push(...ready.snapshotsWanted.map((id) => `snapshot wanted for ${id}`));
  return lines;
}

export function describeEntry(entry: Entry): string {
  const data = entry.kind === 'empty' ? '' : ` ${describeBytes(entry.data)}`;
  return `${describeId(entry)} ${entry.kind}${data}`;
}

export function describeConf(conf: ConfState): string {
  return `voters=${conf.voters.join(',')} learners=${conf.learners.join(',')}`;
}

function describeId(id: EntryId): string {
  return `${id.term}/${id.index}`;
}

function describeSnapshot(snapshot: SnapshotMeta): string {
  return `snapshot=${describeId(snapshot.last)} ${describeConf(snapshot.conf)}`;
}

function describeReport(message: Message): string {
  if (message.type !== 'append-response' && message.type !== 'heartbeat-response') return '';
  const { backlog, isStopping } = message;
  return `${backlog === undefined ? '' : ` applied=${backlog.applied}`}${isStopping ? ' stopping' : ''}`;
}

function describeDetails(message: Message): string {
  switch (message.type) {
    case 'pre-vote':
      return `last=${describeId(message.last)}`;
    case 'vote':
      return `last=${describeId(message.last)}${message.isTransfer ? ' transfer' : ''}`;
    case 'pre-vote-response':
    case 'vote-response':
      return message.granted ? 'granted' : 'rejected';
    case 'append': {
      const entries = message.entries.map(describeEntry).join(', ');
      return `previous=${describeId(message.previous)} commit=${message.commit} [${entries}]`;
    }
    case 'append-response':
      return message.hint === undefined
        ? `index=${message.index}`
        : `rejected=${message.index} hint=${describeId(message.hint)}`;
    case 'heartbeat':
      return `commit=${message.commit} read=${message.readSequence}${message.maySleep === true ? ' may-sleep' : ''}`;
    case 'heartbeat-response':
      return `read=${message.readSequence}${message.isAsleep === true ? ' asleep' : ''}`;
    case 'snapshot':
      return describeSnapshot(message.snapshot);
    case 'timeout-now':
      return '';
    default:
      return unreachable(message);
  }
}
