// The shards of keyspaces that Prophet has decided to drop. Its applied state reaches the disk
// late, so an entry in its log counts.

import { tryDecode } from '../../../src/lib/kernel/byte-codec.ts';
import { PROPHET_SHARD, type ShardId } from '../../../src/lib/kernel/ids.ts';
import { commandsOf } from '../../../src/node/core/shard/entry-batch.ts';
import { decodeCommand } from '../../../src/node/prophet/state/commands.ts';
import { dataOf, type WriteSeen } from './stored-machine.ts';

export class DroppedShards {
  readonly #ids = new Set<ShardId>();

  written({ entries }: WriteSeen): void {
    for (const entry of entries.filter(({ shardId }) => shardId === PROPHET_SHARD)) {
      for (const bytes of commandsOf({ data: dataOf(entry) })) {
        const command = tryDecode(bytes, decodeCommand);
        if (command?.type === 'drop-keyspace') this.#ids.add(command.shardId);
      }
    }
  }

  has(shardId: ShardId): boolean {
    return this.#ids.has(shardId);
  }
}
