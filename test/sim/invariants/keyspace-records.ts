// At the end of a run, a keyspace stores only what its state can reach: no deletion or trim is
// unfinished, its leases have ended, and a deleted keyspace has only its epochs.

import { toHex } from '../../../src/lib/kernel/bytes.ts';
import type { ShardId } from '../../../src/lib/kernel/ids.ts';
import { KeyspacePhase } from '../../../src/lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { historyRange } from '../../../src/node/core/storage/keys.ts';
import { stateReader } from '../../../src/node/core/store/replicas/state-reader.ts';
import { KeyspaceMachine } from '../../../src/node/features/etcd/state/keyspace-machine.ts';
import { ALL_KEYS } from '../../../src/node/features/etcd/state/positions.ts';
import { CHANGE, Records, VALUE } from '../../../src/node/features/etcd/state/records.ts';
import type { Inspection } from '../simulation.ts';
import { readKeys } from './disk-leftovers.ts';

/** Loads the keyspace as a restart would. */
export async function loadKeyspace(disk: Engine, shardId: ShardId): Promise<KeyspaceMachine> {
  const machine = new KeyspaceMachine(shardId, { now: () => 0 });
  await machine.load(stateReader(disk));
  return machine;
}

export async function inspectKeyspace(
  machine: string,
  disk: Engine,
  { id }: { readonly id: ShardId },
): Promise<Inspection | undefined> {
  const { state, leases, revisions, epochs, auth } = await loadKeyspace(disk, id);
  const where = `The keyspace of shard ${id} on ${machine}`;
  if (state.phase === KeyspacePhase.DELETING)
    return { type: 'unfinished', reason: `${where} is being deleted` };
  if (state.spare !== undefined)
    return { type: 'unfinished', reason: `${where} has a spare content` };
  if (leases.size > 0) return { type: 'unfinished', reason: `${where} has a lease` };
  if (state.trimmed < state.compacted)
    return { type: 'unfinished', reason: `${where} has not trimmed its history` };
  const records = new Records(id, state.generation);
  const trimmed = { revision: state.trimmed, subRevision: 0 };
  const reachable =
    state.phase === KeyspacePhase.UNSPECIFIED
      ? []
      : [
          ...[...revisions.index.scan(ALL_KEYS, trimmed)].flatMap(({ changes }) => changes),
          ...revisions.changesFrom(trimmed),
        ];
  const expected = reachable.flatMap((change) => [
    toHex(records.changeKey(CHANGE, change)),
    ...(change.valueBytes > 0 ? [toHex(records.changeKey(VALUE, change))] : []),
  ]);
  if (epochs.length > 0) expected.push(toHex(new Records(id).epochsKey()));
  if (state.phase !== KeyspacePhase.UNSPECIFIED && auth.record.policyRevision > 0)
    expected.push(toHex(new Records(id).authKey()));
  const stored = (await readKeys(disk, historyRange(id))).map(({ key }) => toHex(key));
  const odd =
    stored.find((key) => !expected.includes(key)) ?? expected.find((key) => !stored.includes(key));
  if (odd === undefined) return undefined;
  return { type: 'wrong', reason: `${where} ${stored.includes(odd) ? 'keeps' : 'lacks'} ${odd}` };
}
