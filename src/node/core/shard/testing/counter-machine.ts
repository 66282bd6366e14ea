// The smallest kind of shard: one number. It shows what the core needs from a state machine.

import { ByteReader, ByteWriter } from '../../../../lib/kernel/byte-codec.ts';
import type { EntryId, ShardId } from '../../../../lib/kernel/ids.ts';
import { checksummedRecord, readRecord } from '../../storage/checksum.ts';
import { machineRange, machineStateKey } from '../../storage/keys.ts';
import type { ApplyBatch, ShardKind, StateMachine, StateReader } from '../model/state-machine.ts';

export const COUNTER_KIND: ShardKind<CounterMachine> = {
  create: (shardId) => new CounterMachine(shardId),
  stateRanges: ({ id }) => [machineRange(id)],
  addsData: () => false,
};

/** Every command adds 1, and its result is the new value. */
export const INCREMENT = Uint8Array.of(0);

export class CounterMachine implements StateMachine {
  value = 0;
  readonly #key: Uint8Array;

  constructor(shardId: ShardId) {
    this.#key = machineStateKey(shardId);
  }

  async load(reader: StateReader): Promise<void> {
    const record = reader.get(this.#key);
    this.value = record === undefined ? 0 : readRecord(this.#key, record, (bytes) => bytes.u64());
  }

  apply(_id: EntryId, _command: Uint8Array): Uint8Array {
    this.value += 1;
    return new ByteWriter(8).u64(this.value).finish();
  }

  flush(batch: ApplyBatch): void {
    batch.put(
      this.#key,
      checksummedRecord(1, this.#key, new ByteWriter(8).u64(this.value).finish()),
    );
  }
}

export function valueIn(result: Uint8Array): number {
  return new ByteReader(result).u64();
}
