// Kubernetes runs on a MatrixKVKeyspace, as in docs/operate/kubernetes-keyspaces.md, while the pod
// that leads the keyspace is lost with its volume. Clients outside Kubernetes use the same cluster.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { KeyspaceStatus } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { useLibrary } from '../../harness/outside-clients.ts';
import { until } from '../../harness/until.ts';
import {
  allPods,
  createDatabase,
  deleteDatabase,
  destroyWithVolume,
  mkv,
  NAME,
  NAMESPACE,
  type Shard,
  type Store,
  untilWhole,
} from '../database.ts';
import { HostedControlPlane } from '../hosted-control-plane.ts';
import { untilKeyspaceReady } from '../keyspaces.ts';
import { kubectl } from '../kubernetes.ts';
import { seconds, withEvidence } from '../load.ts';
import { connectFromOutside, outsideTls, readNodeAddress } from '../outside.ts';
import { getFrom, type Response } from '../port-forward.ts';
import { incarnationsOf } from '../rollout.ts';
import { readSession } from '../session.ts';
import { readEtcdCredentials } from '../tls-checks.ts';

const EXAMPLE = fileURLToPath(
  new URL('../../../deploy/examples/keyspace/tenant.yaml', import.meta.url),
);
const WAIT = { withinMs: 300_000, pollMs: 3_000 };

test('Kubernetes runs on a keyspace whose leader loses its pod and volume', async (context) => {
  await withEvidence(context, async () => {
    const address = readSession().ownsMachines ? await readNodeAddress() : undefined;
    const tls = address === undefined ? {} : await outsideTls(address);
    await createDatabase({ prophetPods: 1, dataPods: 3, tls });
    context.diagnostic(`the keyspace is ready after ${seconds(await createKeyspace())}`);
    const hosted = await HostedControlPlane.start('tenant');
    await hosted.startLoad({ paceMs: 50 });
    await hosted.untilScaled();
    await using outside = address === undefined ? undefined : await connectFromOutside(address);

    const { leader } = await readPlacement();
    const lost = must(leader, 'The keyspace has a leader');
    await destroyWithVolume(lost.name);
    const tookMs = await until({ what: 'the replica is replaced', ...WAIT }, async () => {
      const { voters } = await readPlacement();
      return voters.length === 3 && !voters.includes(lost.id) ? '' : `voters: ${voters}`;
    });
    context.diagnostic(`the keyspace has three replicas again after ${seconds(tookMs)}`);
    await untilWhole(WAIT.withinMs);
    await hosted.untilScaled();
    if (outside !== undefined) await useLibrary(outside);

    await hosted.finishLoad(context);
    await deleteKeyspace();
    await deleteDatabase();
  });
});

/** No node restarts for it. Resolves with the milliseconds from `kubectl apply` to Ready. */
async function createKeyspace(): Promise<number> {
  const before = incarnationsOf(await allPods());
  const startedAt = performance.now();
  await kubectl('apply', '-n', NAMESPACE, '-f', EXAMPLE);
  await untilKeyspaceReady('tenant');
  const tookMs = performance.now() - startedAt;
  assert.deepEqual(incarnationsOf(await allPods()), before);
  return tookMs;
}

async function readPlacement(): Promise<{ leader: Store | undefined; voters: readonly number[] }> {
  const { shardId } = await readKeyspace();
  const shards: readonly Shard[] = JSON.parse(await mkv('shards', '--output=json'));
  const stores: readonly Store[] = JSON.parse(await mkv('stores', '--output=json'));
  const { replicas, leaderStoreId } = must(
    shards.find(({ id }) => id === shardId),
    'The keyspace has a shard',
  );
  const voters = replicas.filter(({ role }) => role === 'voter').map(({ storeId }) => storeId);
  return { leader: stores.find(({ id }) => id === leaderStoreId), voters };
}

/** The certificate is no administrator's, and stops working. The data stays. */
async function deleteKeyspace(): Promise<void> {
  const { ca, cert, key } = await readEtcdCredentials('tenant');
  const get = (path: string): Promise<Response> =>
    getFrom(`${NAME}-data-0`, { path, ca, client: { cert, key } });
  const permissions = async (): Promise<unknown> =>
    JSON.parse((await get('/v1/auth/whoami')).body).permissions;
  assert.deepEqual(await permissions(), [{ type: 'keyspace', name: 'tenant' }]);
  assert.equal((await get('/v1/keyspaces')).status, 403);
  await kubectl('delete', '-n', NAMESPACE, '-f', EXAMPLE, '--timeout=60s');
  assert.deepEqual(await permissions(), []);
  const { keys, owner } = await readKeyspace();
  assert.deepEqual([keys > 0, owner?.released], [true, true]);
}

async function readKeyspace(): Promise<KeyspaceStatus> {
  return JSON.parse(await mkv('keyspace', 'list', '--output=json'))[0];
}
