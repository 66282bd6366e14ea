// Two real Vault servers store their data and their HA lock in a keyspace. They keep Vault's
// defaults, so they replace the configured address with those of `MemberList`.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { pause } from '../../harness/until.ts';
import { createKeyspace, findLeader, startNodes } from './cluster.ts';
import { installVault } from './vault-servers.ts';

/** Vault's default `lock_timeout`, which is the TTL of the lock's lease. */
const LOCK_SECONDS = 15;

const firstPort = await findFreePorts(3);
const hosts = [0, 1, 2].map((index) => `127.0.0.1:${firstPort + index}`);
const urls = hosts.map((host) => `http://${host}`);
const nodes = await startNodes((index) => ['--etcd-listen', `${hosts[index]}=vault`]);
await createKeyspace(nodes.urls(), 'vault');

test('Vault keeps serving when the node that it dialed dies, and fails over', async (t) => {
  const startVault = await installVault(t);
  // Vault loses the only address that it was given and the keyspace's leader at once.
  const victim = await findLeader(urls);
  const etcd = { address: must(urls[victim], 'The leader is a node'), ha_enabled: 'true' };

  const first = await startVault(etcd);
  await first.untilIs('uninitialized');
  const { keys, root_token: token } = await first.ask<{ keys: [string]; root_token: string }>(
    'sys/init',
    { body: { secret_shares: 1, secret_threshold: 1 } },
  );
  const unseal = { body: { key: keys[0] } };
  await first.ask('sys/unseal', unseal);
  await first.untilIs('active');
  const second = await startVault(etcd);
  await second.untilIs('sealed');
  await second.ask('sys/unseal', unseal);
  await second.untilIs('standby');
  await first.ask('sys/mounts/secret', { token, body: { type: 'kv' } });
  const readActiveTime = async (): Promise<string> =>
    (await first.ask<{ active_time: string }>('sys/leader')).active_time;
  const activeTime = await readActiveTime();
  assert.ok(Date.parse(activeTime) > 0, activeTime);

  await nodes.kill(victim);
  // These writes outlast the TTL, so Vault must renew its lease on another node.
  const names = Array.from({ length: LOCK_SECONDS + 5 }, (_, index) => `item-${index}`);
  for (const name of names) {
    await first.ask(`secret/${name}`, { token, body: { name } });
    await pause(1000);
  }
  assert.equal(await readActiveTime(), activeTime);

  await first.crash();
  await second.untilIs('active');
  // This server has nothing in its cache.
  const list = await second.ask<{ data: object }>('secret?list=true', { token });
  assert.deepEqual(list.data, { keys: names.toSorted() });
  for (const name of names) {
    const { data } = await second.ask<{ data: object }>(`secret/${name}`, { token });
    assert.deepEqual(data, { name });
  }
});
