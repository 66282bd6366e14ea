// The administrative actions, each a button with its confirmation.

import { useState } from 'preact/hooks';
import type { Shard, Store } from '../../lib/api/admin/cluster.ts';
import { setDraining, splitAt, transferLeader } from '../api/cluster-api.ts';
import { countOf } from '../model/format.ts';
import { parseKey } from '../model/key-notation.ts';
import { isOffline, storeName, type Topology } from '../model/nodes.ts';
import { holdsKey, roleOf } from '../model/shards.ts';
import { ActionDialog } from '../ui/action-dialog.tsx';
import { Button, KeyInput } from '../ui/elements.tsx';
import { ShardRange } from './labels.tsx';

export function DrainAction({ store }: { store: Store }) {
  // The dialog keeps the action that it was opened for, even if the state changes meanwhile.
  const [action, setAction] = useState<'drain' | 'cancel'>();
  const isDraining = store.state === 'draining';
  const run = async (): Promise<string> => {
    await setDraining(store.id, action === 'drain');
    return `${store.name} is ${action === 'drain' ? 'draining' : 'back in service'}`;
  };
  const shared = { run, onClose: () => setAction(undefined) };
  return (
    <>
      <Button onClick={() => setAction(isDraining ? 'cancel' : 'drain')}>
        {isDraining ? 'Cancel drain' : 'Drain'}
      </Button>
      {action === 'drain' && (
        <ActionDialog title={`Drain ${store.name}?`} confirm="Drain" kind="danger" {...shared}>
          <p>
            Prophet moves {countOf(store.shards, 'replica')} to other stores, and then{' '}
            <strong>removes store {store.id} permanently</strong>. You can cancel the drain until
            then.
          </p>
        </ActionDialog>
      )}
      {action === 'cancel' && (
        <ActionDialog
          title={`Return ${store.name} to service?`}
          confirm="Return to service"
          {...shared}
        >
          <p>The drain stops. The store keeps its remaining replicas, and can receive new ones.</p>
        </ActionDialog>
      )}
    </>
  );
}

export function TransferAction({ shard, topology }: { shard: Shard; topology: Topology }) {
  const [storeId, setStoreId] = useState<number>();
  const followers = shard.replicas.flatMap((replica) => {
    const node = topology.byStoreId.get(replica.storeId);
    return roleOf(shard, replica) === 'follower' && node && !isOffline(node)
      ? [replica.storeId]
      : [];
  });
  // The selection stays listed if the replicas change, so the dialog shows what it will send.
  const options = [...new Set([...followers, storeId ?? 0])];
  return (
    <>
      <Button disabled={followers.length === 0} onClick={() => setStoreId(followers[0])}>
        Transfer leader
      </Button>
      {storeId !== undefined && (
        <ActionDialog
          title={`Transfer the leader of shard ${shard.id}?`}
          confirm="Transfer"
          onClose={() => setStoreId(undefined)}
          run={async () => {
            await transferLeader({ shardId: shard.id, storeId });
            return `${storeName(topology, storeId)} leads shard ${shard.id}`;
          }}
        >
          <p>Writes to the shard pause briefly. Prophet may move the leader again to rebalance.</p>
          <label>
            New leader
            <select
              value={storeId}
              onChange={(event) => setStoreId(Number(event.currentTarget.value))}
            >
              {options.map((id) => (
                <option key={id} value={id}>
                  {storeName(topology, id)}
                </option>
              ))}
            </select>
          </label>
        </ActionDialog>
      )}
    </>
  );
}

/** Without `shard`, splits whichever shard holds the key. */
export function SplitAction({ shard }: { shard?: Shard }) {
  const [text, setText] = useState<string>();
  const run = async (): Promise<string> => {
    const key = parseKey(text ?? '');
    if (key.length === 0) throw new Error('Enter the key at which to split');
    if (shard && !holdsKey(shard, key)) throw new Error(`The key is outside of shard ${shard.id}`);
    const { shardId, leftShardId } = await splitAt(key);
    if (leftShardId === undefined) return `Shard ${shardId} already starts at this key`;
    return `Split into shards ${leftShardId} and ${shardId}`;
  };
  const title = shard ? `Split shard ${shard.id}?` : 'Split a shard?';
  return (
    <>
      <Button onClick={() => setText('')}>Split at a key</Button>
      {text !== undefined && (
        <ActionDialog title={title} confirm="Split" run={run} onClose={() => setText(undefined)}>
          <p>
            The keys before this one go to a new shard. No data moves. Small shards merge again once
            they are cold.
          </p>
          {shard && <ShardRange shard={shard} />}
          <label htmlFor="split-key">Key</label>
          <KeyInput id="split-key" value={text} onInput={setText} />
        </ActionDialog>
      )}
    </>
  );
}
