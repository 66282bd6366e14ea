// The replicated state: keys, and a revision that counts the writes. The core logs each command,
// and applies it on every replica. It copies `stateRanges` to a new replica as a snapshot.

import { ByteReader, ByteWriter, tryDecode } from '../../src/lib/kernel/byte-codec.ts';
import { concatBytes, EMPTY } from '../../src/lib/kernel/bytes.ts';
import { CLIENT_ID_BYTES, type SessionStamp } from '../../src/lib/kernel/write-session.ts';
import type * as core from '../../src/node/core/shard/model/state-machine.ts';
import { checksummedRecord, openRecord } from '../../src/node/core/storage/checksum.ts';
import * as keys from '../../src/node/core/storage/keys.ts';
import { type RecordReader, WriteBuffer } from '../../src/node/core/storage/write-buffer.ts';

/** A write without a value deletes the key. */
export type Write = { key: Uint8Array; value?: Uint8Array; session: SessionStamp };

/** The first byte of a command. The core's own commands start with 1. */
const [PUT, DELETE] = [2, 3];

export const KIND: core.ShardKind<Machine> = {
  create: (shardId) => new Machine(shardId),
  stateRanges: (shard) => [keys.machineRange(shard.id), keys.dataRange(shard)],
  addsData: (command) => command[0] === PUT,
};

export function encodeWrite({ key, value, session }: Write): Uint8Array {
  const writer = new ByteWriter().u8(value === undefined ? DELETE : PUT);
  writer.raw(session.clientId).u64(session.sequence).bytes(key);
  return writer.raw(value ?? EMPTY).finish();
}

export class Machine implements core.StateMachine {
  readonly #shardId: number;
  /** Records wait here for `flush`, whose batch also stores how far the log is applied. */
  readonly #unflushed = new WriteBuffer();

  constructor(shardId: number) {
    this.#shardId = shardId;
  }

  get unflushedBytes(): number {
    return this.#unflushed.bytes;
  }

  /** The disk has the whole state, after a restart and after a snapshot. */
  async load(): Promise<void> {
    this.#unflushed.truncate(0);
  }

  /** Returns the revision of the write. */
  apply(_id: unknown, command: Uint8Array, disk: RecordReader): Uint8Array {
    const write = tryDecode(command, decodeWrite);
    // An exception would stop every replica.
    if (write === undefined) return EMPTY;

    // A retry can put a write into the log twice. A session has one write at a time, so its last
    // sequence number reveals a duplicate, and nobody waits for the result of an earlier one.
    const sessionKey = keys.sessionKey(this.#shardId, write.clientId);
    const last = this.read(sessionKey, disk); // Its sequence number, and then its revision.
    if (last !== undefined && write.sequence <= toNumber(last)) return last.subarray(8);

    const revisionKey = keys.machineStateKey(this.#shardId);
    const previous = this.read(revisionKey, disk);
    const revision = toBytes(previous === undefined ? 1 : toNumber(previous) + 1);
    this.#put(revisionKey, revision);
    this.#put(sessionKey, concatBytes(toBytes(write.sequence), revision));
    if (write.type === PUT) this.#put(keys.dataKey(write.key), write.value);
    else this.#unflushed.delete(keys.dataKey(write.key));
    return revision;
  }

  flush(batch: core.ApplyBatch): void {
    for (const write of this.#unflushed.truncate(0)) {
      if (write.type === 'put') batch.put(write.key, write.value);
      else batch.delete(write.key);
    }
  }

  read(key: Uint8Array, disk: RecordReader): Uint8Array | undefined {
    const record = this.#unflushed.get(key, disk);
    return record && openRecord(key, record).payload;
  }

  #put(key: Uint8Array, payload: Uint8Array): void {
    this.#unflushed.put(key, checksummedRecord(1, key, payload));
  }
}

function decodeWrite(command: Uint8Array) {
  const reader = new ByteReader(command);
  const [type, clientId, sequence] = [reader.u8(), reader.raw(CLIENT_ID_BYTES), reader.u64()];
  return { type, clientId, sequence, key: reader.bytes(), value: reader.rest() };
}

export const toNumber = (bytes: Uint8Array): number => new ByteReader(bytes).u64();
const toBytes = (number: number): Uint8Array => new ByteWriter(8).u64(number).finish();
