// Converts Raft messages to and from protobuf, and validates what a peer sent. An invalid envelope
// throws INVALID_ARGUMENT here, and the transport drops and counts it. It must never reach an
// assertion.
//
// Data that outlives the frame is copied out of it. The fields of a decoded message are views of
// the frame, so a 100-byte entry in the log would otherwise retain a megabyte. Copying adds a few
// percent to the cost of decoding. Only large entries are not copied here.

import { unreachable } from '../../../lib/kernel/assert.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { EntryId } from '../../../lib/kernel/ids.ts';
import { isReserved, NATIVE_END } from '../../../lib/kernel/native-range.ts';
import {
  type AppendResponse,
  type EntryInit,
  type EnvelopeInit,
  type Entry as WireEntry,
  type Envelope as WireEnvelope,
  EntryKind as WireKind,
} from '../../../lib/wire/gen/matrixkv/v1/raft_pb.ts';
import {
  checkedBound,
  fromEpoch,
  fromReplica,
  toReplica,
} from '../../../lib/wire/protobuf/shard-codec.ts';
import type { Entry, EntryKind, FollowerReport, SentMessage } from '../raft/messages.ts';
import type { Envelope } from './transport.ts';

const ENVELOPE_BYTES = 96;
const ENTRY_BYTES = 24;
const COPIED_BYTES_MAX = 4096;

/** Estimates the encoded size, because queues are bounded in bytes. */
export function envelopeBytes({ message, shard }: Envelope): number {
  const fixed = ENVELOPE_BYTES + toBound(shard.start).length + toBound(shard.end).length;
  if (message.type !== 'append') return fixed;
  return message.entries.reduce((sum, entry) => sum + ENTRY_BYTES + entry.data.length, fixed);
}

export function toWireEnvelope(envelope: Envelope): EnvelopeInit {
  const { shardId, toStoreId, shard, message } = envelope;
  return {
    shardId,
    toStoreId,
    from: toReplica(envelope.from),
    to: toReplica(envelope.to),
    start: toBound(shard.start),
    end: toBound(shard.end),
    isStartReserved: isReserved(shard.start),
    isEndReserved: isReserved(shard.end),
    epoch: shard.epoch,
    term: message.term,
    memoryLimit: envelope.memoryLimit,
    diskLimit: envelope.diskLimit,
    body: toBody(message),
  };
}

export function fromWireEnvelope(wire: WireEnvelope): Envelope {
  const from = fromReplica(wire.from);
  const to = fromReplica(wire.to);
  const sender = { from: from.replicaId, to: to.replicaId, term: wire.term };
  return {
    shardId: wire.shardId,
    toStoreId: wire.toStoreId,
    from,
    to,
    shard: {
      start: fromBound(wire.start, wire.isStartReserved),
      end: fromBound(wire.end, wire.isEndReserved),
      epoch: fromEpoch(wire.epoch),
    },
    message: fromBody(wire.body, sender),
    ...(wire.memoryLimit !== undefined && { memoryLimit: wire.memoryLimit }),
    ...(wire.diskLimit !== undefined && { diskLimit: wire.diskLimit }),
  };
}

/** Strips the common prefix of reserved keys, which would add kilobytes to every message. */
function toBound(bound: Uint8Array): Uint8Array {
  return isReserved(bound) ? bound.subarray(NATIVE_END.length) : bound;
}

function fromBound(bound: Uint8Array, isPrefixed: boolean): Uint8Array {
  if (!isPrefixed) return checkedBound(bound).slice();
  // Avoid Node's buffer pool, where neighbouring records would retain these 4 KiB until a full GC.
  const whole = new Uint8Array(NATIVE_END.length + bound.length);
  whole.set(NATIVE_END);
  whole.set(bound, NATIVE_END.length);
  return checkedBound(whole);
}

function toBody(message: SentMessage): EnvelopeInit['body'] {
  switch (message.type) {
    case 'pre-vote':
      return { case: 'preVote', value: message };
    case 'pre-vote-response':
      return { case: 'preVoteResponse', value: message };
    case 'vote':
      return { case: 'vote', value: message };
    case 'vote-response':
      return { case: 'voteResponse', value: message };
    case 'append': {
      const { previous, entries, commit } = message;
      return { case: 'append', value: { previous, entries: entries.map(toEntry), commit } };
    }
    case 'append-response':
      return { case: 'appendResponse', value: message };
    case 'heartbeat':
      return { case: 'heartbeat', value: message };
    case 'heartbeat-response':
      return { case: 'heartbeatResponse', value: message };
    case 'timeout-now':
      return { case: 'timeoutNow', value: message };
    default:
      return unreachable(message);
  }
}

function fromBody(
  body: WireEnvelope['body'],
  sender: Pick<SentMessage, 'from' | 'to' | 'term'>,
): SentMessage {
  switch (body.case) {
    case 'preVote':
      return { ...sender, type: 'pre-vote', last: fromEntryId(body.value.last) };
    case 'preVoteResponse':
      return { ...sender, type: 'pre-vote-response', granted: body.value.granted };
    case 'vote': {
      const { last, isTransfer } = body.value;
      return { ...sender, type: 'vote', last: fromEntryId(last), isTransfer };
    }
    case 'voteResponse':
      return { ...sender, type: 'vote-response', granted: body.value.granted };
    case 'append': {
      const previous = fromEntryId(body.value.previous);
      const entries = fromEntries(body.value.entries, previous);
      return { ...sender, type: 'append', previous, entries, commit: body.value.commit };
    }
    case 'appendResponse': {
      const { index, hint } = body.value;
      const response = { ...sender, type: 'append-response', index } as const;
      return withReport(hint === undefined ? response : { ...response, hint }, body.value);
    }
    case 'heartbeat': {
      const { commit, readSequence, maySleep } = body.value;
      return { ...sender, type: 'heartbeat', commit, readSequence, ...(maySleep && { maySleep }) };
    }
    case 'heartbeatResponse': {
      const { readSequence, isAsleep } = body.value;
      const response = { ...sender, type: 'heartbeat-response', readSequence } as const;
      return withReport(isAsleep ? { ...response, isAsleep } : response, body.value);
    }
    case 'timeoutNow':
      return { ...sender, type: 'timeout-now' };
    case undefined:
      throw new MatrixError('INVALID_ARGUMENT', 'Envelope has a missing or unknown message type');
    default:
      return unreachable(body);
  }
}

function withReport<Response extends SentMessage>(
  response: Response,
  { backlog, isStopping }: Pick<AppendResponse, keyof FollowerReport>,
): Response {
  if (backlog === undefined && !isStopping) return response;
  return { ...response, ...(backlog && { backlog }), ...(isStopping && { isStopping }) };
}

const WIRE_KINDS: Readonly<Record<EntryKind, WireKind>> = {
  normal: WireKind.NORMAL,
  conf: WireKind.CONF,
  empty: WireKind.EMPTY,
};

function toEntry({ term, index, kind, data }: Entry): EntryInit {
  return { term, index, kind: WIRE_KINDS[kind], data };
}

/** Entries must follow `previous` with consecutive indexes and non-decreasing terms. */
function fromEntries(wire: readonly WireEntry[], previous: EntryId): Entry[] {
  let before = previous;
  return wire.map((entry) => {
    const { term, index, kind, data } = entry;
    if (index !== before.index + 1 || term < before.term) {
      const place = `${term}/${index} after ${before.term}/${before.index}`;
      throw new MatrixError('INVALID_ARGUMENT', `Entry ${place} is out of sequence`);
    }
    before = entry;
    return { term, index, kind: fromKind(kind), data: ownBytes(data) };
  });
}

/** A large entry retains its frame until the next turn of the store loop copies it. */
function ownBytes(bytes: Uint8Array): Uint8Array {
  return bytes.length < COPIED_BYTES_MAX ? bytes.slice() : bytes;
}

function fromKind(kind: WireKind): EntryKind {
  if (kind === WireKind.NORMAL) return 'normal';
  if (kind === WireKind.CONF) return 'conf';
  if (kind === WireKind.EMPTY) return 'empty';
  throw new MatrixError('INVALID_ARGUMENT', `Field entry.kind has the unknown value ${kind}`);
}

function fromEntryId(id: EntryId | undefined): EntryId {
  if (id === undefined)
    throw new MatrixError('INVALID_ARGUMENT', 'Envelope is missing an entry id');
  return id;
}
