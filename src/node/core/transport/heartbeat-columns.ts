// Coalesces the heartbeats of many Raft groups into one message with a column per field, so that
// idle shards are cheap. Ranges and epochs are omitted because the receiver already knows these
// groups.

import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type StoreId } from '../../../lib/kernel/ids.ts';
import type {
  ExchangeRequestInit,
  Heartbeats,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { HeartbeatRequest, HeartbeatResponse } from '../raft/messages.ts';
import type { Envelope } from './transport.ts';

const UNKNOWN_SHARD = { start: EMPTY, end: EMPTY, epoch: { generation: 0, confVersion: 0 } };
const NO_LIMIT = -1;

/** Collects the heartbeats of one frame. */
export class HeartbeatColumns {
  readonly #shardId: number[] = [];
  readonly #toStoreId: number[] = [];
  readonly #fromReplicaId: number[] = [];
  readonly #toReplicaId: number[] = [];
  readonly #term: number[] = [];
  readonly #commit: number[] = [];
  readonly #readSequence: number[] = [];
  readonly #isResponse: boolean[] = [];
  readonly #sleep: boolean[] = [];
  readonly #memoryLimit: number[] = [];
  readonly #diskLimit: number[] = [];

  get size(): number {
    return this.#shardId.length;
  }

  /** Returns false if the message must be sent as a full envelope. */
  add({ shardId, toStoreId, message, isKnown, memoryLimit, diskLimit }: Envelope): boolean {
    if (isKnown !== true) return false;
    if (message.type !== 'heartbeat' && message.type !== 'heartbeat-response') return false;
    // A `FollowerReport` is too rare to deserve columns.
    if (message.type === 'heartbeat-response' && (message.backlog || message.isStopping))
      return false;
    this.#addLimit(this.#memoryLimit, memoryLimit);
    this.#addLimit(this.#diskLimit, diskLimit);
    this.#shardId.push(shardId);
    this.#toStoreId.push(toStoreId);
    this.#fromReplicaId.push(message.from);
    this.#toReplicaId.push(message.to);
    this.#term.push(message.term);
    this.#commit.push(message.type === 'heartbeat' ? message.commit : 0);
    this.#readSequence.push(message.readSequence);
    this.#isResponse.push(message.type === 'heartbeat-response');
    const sleep = message.type === 'heartbeat' ? message.maySleep : message.isAsleep;
    this.#sleep.push(sleep === true);
    return true;
  }

  #addLimit(column: number[], limit: number | undefined): void {
    if (limit === undefined) return;
    while (column.length < this.size) column.push(NO_LIMIT);
    column.push(limit);
  }

  /** The frame's `heartbeats` field, omitted if there are none. */
  field(): Pick<ExchangeRequestInit, 'heartbeats'> {
    if (this.size === 0) return {};
    return {
      heartbeats: {
        shardId: this.#shardId,
        toStoreId: this.#toStoreId,
        fromReplicaId: this.#fromReplicaId,
        toReplicaId: this.#toReplicaId,
        term: this.#term,
        commit: this.#commit,
        readSequence: this.#readSequence,
        isResponse: this.#isResponse,
        sleep: this.#sleep,
        memoryLimit: this.#memoryLimit,
        diskLimit: this.#diskLimit,
      },
    };
  }
}

/**
 * Throws INVALID_ARGUMENT if a numeric column is too short or holds anything but non-negative
 * integers.
 */
export function readHeartbeats(wire: Heartbeats, fromStoreId: StoreId): Envelope[] {
  return wire.shardId.map((_, row) => readRow(wire, row, fromStoreId));
}

function readRow(wire: Heartbeats, row: number, fromStoreId: StoreId): Envelope {
  const shardId = checkedInteger(wire.shardId[row]);
  const toStoreId = checkedInteger(wire.toStoreId[row]);
  const message = readMessage(wire, row);
  const isProphet = shardId === PROPHET_SHARD;
  const memoryLimit = wire.memoryLimit[row] ?? NO_LIMIT;
  const diskLimit = wire.diskLimit[row] ?? NO_LIMIT;
  return {
    shardId,
    toStoreId,
    from: {
      replicaId: message.from,
      storeId: isProphet ? NO_ID : fromStoreId,
      role: 'voter',
    },
    to: { replicaId: message.to, storeId: toStoreId, role: 'voter' },
    shard: UNKNOWN_SHARD,
    message,
    isKnown: true,
    ...(memoryLimit !== NO_LIMIT && { memoryLimit: checkedInteger(memoryLimit) }),
    ...(diskLimit !== NO_LIMIT && { diskLimit: checkedInteger(diskLimit) }),
  };
}

function readMessage(wire: Heartbeats, row: number): HeartbeatRequest | HeartbeatResponse {
  const sender = {
    from: id(wire.fromReplicaId[row]),
    to: id(wire.toReplicaId[row]),
    term: checkedInteger(wire.term[row]),
  };
  const readSequence = checkedInteger(wire.readSequence[row]);
  const sleep = wire.sleep[row] === true;
  if (wire.isResponse[row] === true) {
    const response = { type: 'heartbeat-response', ...sender, readSequence } as const;
    return sleep ? { ...response, isAsleep: true } : response;
  }
  const heartbeat = { type: 'heartbeat', ...sender, readSequence } as const;
  const commit = checkedInteger(wire.commit[row]);
  return sleep ? { ...heartbeat, commit, maySleep: true } : { ...heartbeat, commit };
}

function id(value: number | undefined): number {
  const number = checkedInteger(value);
  if (number !== NO_ID) return number;
  throw new MatrixError('INVALID_ARGUMENT', 'Heartbeat has no replica id');
}

function checkedInteger(value: number | undefined): number {
  if (value !== undefined && Number.isSafeInteger(value) && value >= 0) return value;
  throw new MatrixError(
    'INVALID_ARGUMENT',
    `Heartbeat field is ${value}, expected a non-negative integer`,
  );
}
