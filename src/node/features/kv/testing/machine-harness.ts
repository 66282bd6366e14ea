// Test harness for the key-value state machine: runs it over a memory engine in turns, like the
// store loop, and provides builders for commands.

import type { BatchEntry, Precondition } from '../../../../lib/api/kv/kv-types.ts';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import type { SessionStamp } from '../../../../lib/kernel/write-session.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type { ApplyBatch, StateReader } from '../../../core/shard/model/state-machine.ts';
import type { Engine, EngineEntry } from '../../../core/storage/engine.ts';
import { OverlayBatch } from '../../../core/storage/overlay-batch.ts';
import { MemoryEngine } from '../../../core/storage/testing/memory-engine.ts';
import {
  type BatchCommand,
  type Command,
  encodeCommand,
  type WriteCommand,
} from '../state/commands.ts';
import { KvMachine } from '../state/kv-machine.ts';
import { type CommandResult, decodeResult } from '../state/results.ts';
import { encodeShardCommand, type ShardCommand } from '../state/shard-command.ts';

export const WHOLE_SHARD: ShardMeta = {
  id: 1,
  start: EMPTY,
  end: EMPTY,
  epoch: { generation: 1, confVersion: 1 },
  replicas: [
    { replicaId: 10, storeId: 1, role: 'voter' },
    { replicaId: 11, storeId: 2, role: 'voter' },
    { replicaId: 12, storeId: 3, role: 'learner' },
  ],
};

/** A 16-byte id that sorts by `order`, like real client ids sort by creation time. */
export function clientId(order: number): Uint8Array {
  const id = Buffer.alloc(16);
  id.writeUInt32BE(order, 4);
  return id;
}

export function stampOf(client: number, sequence: number, acknowledgedBelow = 0): SessionStamp {
  return { clientId: clientId(client), sequence, acknowledgedBelow };
}

interface WriteOptions {
  readonly session: SessionStamp;
  readonly generation?: number;
  readonly precondition?: Precondition;
}

export function putOf(key: string, value: string, options: WriteOptions): WriteCommand {
  return { type: 'put', generation: 1, key: utf8(key), value: utf8(value), ...options };
}

export function deleteOf(key: string, options: WriteOptions): WriteCommand {
  return { type: 'delete', generation: 1, key: utf8(key), ...options };
}

export function batchOf(session: SessionStamp, ...writes: readonly BatchEntry[]): BatchCommand {
  return { type: 'batch', generation: 1, session, writes };
}

export function engineReader(engine: Engine): StateReader {
  const list = async (range: { start: Uint8Array; end: Uint8Array }): Promise<EngineEntry[]> => {
    const page = await engine.scan({ ...range, limit: 1e6, bytesMax: Number.MAX_SAFE_INTEGER });
    return [...page.entries];
  };
  async function* pages(range: { start: Uint8Array; end: Uint8Array }) {
    yield await list(range);
  }
  return { get: (key) => engine.get(key), list, pages };
}

/** Returns the contents of an engine as text, for comparing engines. */
export async function contentOf(engine: Engine): Promise<string[]> {
  const all = { start: EMPTY, end: EMPTY, limit: 1e6, bytesMax: Number.MAX_SAFE_INTEGER };
  const { entries } = await engine.scan(all);
  return entries.map(
    ({ key, value }) => `${Buffer.from(key).toString('hex')}=${Buffer.from(value).toString('hex')}`,
  );
}

function encode(command: Command | ShardCommand | Uint8Array): Uint8Array {
  if (command instanceof Uint8Array) return command;
  return command.type === 'split' ? encodeCommand(command) : encodeShardCommand(command);
}

/** One shard's state machine, whose turns become durable immediately. */
export class MachineRig {
  readonly engine: MemoryEngine;
  readonly machine: KvMachine;
  meta: ShardMeta;
  #index: number;

  constructor(options: { engine?: MemoryEngine; meta?: ShardMeta; index?: number } = {}) {
    this.engine = options.engine ?? new MemoryEngine();
    this.meta = options.meta ?? WHOLE_SHARD;
    this.#index = options.index ?? 5;
    this.machine = new KvMachine(this.meta.id, () => this.meta);
  }

  /** Returns a new state machine that is loaded from this one's disk. */
  async reopened(): Promise<MachineRig> {
    const { engine, meta } = this;
    const rig = new MachineRig({ engine, meta, index: this.#index });
    await rig.machine.load(engineReader(engine));
    return rig;
  }

  /** Applies commands in one turn and makes them durable. */
  async turn(
    ...commands: readonly (Command | ShardCommand | Uint8Array)[]
  ): Promise<CommandResult[]> {
    const batch = new OverlayBatch(this.engine);
    const results = commands.map((command) => {
      const bytes = encode(command);
      this.#index += 1;
      return decodeResult(this.machine.apply({ term: 5, index: this.#index }, bytes, batch));
    });
    this.machine.flush(batch);
    await this.engine.write(batch.operations());
    return results;
  }

  /** One command in a turn of its own. */
  async one(command: Command | ShardCommand | Uint8Array): Promise<CommandResult> {
    const [result] = await this.turn(command);
    if (result === undefined) throw new Error('A command has a result');
    return result;
  }

  /** Runs `work` on the batch of a turn and writes the batch. */
  async write(work: (batch: ApplyBatch) => void): Promise<void> {
    const batch = new OverlayBatch(this.engine);
    work(batch);
    await this.engine.write(batch.operations());
  }
}
