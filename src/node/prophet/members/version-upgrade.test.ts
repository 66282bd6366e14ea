import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import { LATER, LOCAL, Setting } from '../testing/prophet-world.ts';

/** Three members, of which `n1` leads, and one store. A release of 0 does not respond. */
async function clusterOf(releases: { n2: number; n3: number; store: number }) {
  const node = { stored: 1, isStoredByOthers: true };
  const setting = new Setting(
    {},
    {
      ...LOCAL,
      versions: () => ({ supportedVersion: 2, clusterVersion: node.stored }),
      storeVersion: async (version) => {
        node.stored = version;
      },
      askVersions: async ({ name }) => {
        const supportedVersion = name === 'n2' ? releases.n2 : releases.n3;
        const clusterVersion = node.isStoredByOthers ? node.stored : 1;
        return supportedVersion === 0 ? undefined : { supportedVersion, clusterVersion };
      },
    },
  );
  for (const name of ['n1', 'n2', 'n3']) {
    await setting.prophet.probeMember({ name, nonce: utf8(name) }, LATER);
  }
  // By now the leader knows which members are up.
  setting.clock.pass(3_000);
  const storeId = await setting.register('s1');
  await setting.heartbeat(storeId, { supportedVersion: releases.store });
  const status = async () => {
    await setting.tick();
    const cluster = await setting.prophet.cluster({}, LATER);
    return [cluster.clusterVersion, node.stored, cluster.clusterVersionBlockedBy];
  };
  return { setting, node, status };
}

const REPLACE = {
  action: 'replace',
  name: 'n3',
  address: '',
  replicaId: 3,
  isForced: false,
} as const;

test('the cluster version is raised when every member and store supports it', async () => {
  const { status } = await clusterOf({ n2: 2, n3: 2, store: 2 });
  assert.deepEqual(await status(), [2, 2, '']);
});

for (const [releases, blockedBy] of [
  [{ n2: 1, n3: 2, store: 2 }, 'n2 runs an older release'],
  [{ n2: 2, n3: 0, store: 2 }, 'n3 has not reported its version'],
  [{ n2: 2, n3: 2, store: 0 }, 's1 runs an older release'],
] as const) {
  test(`no node stores the version while ${blockedBy}`, async () => {
    const { status } = await clusterOf(releases);
    assert.deepEqual(await status(), [1, 1, blockedBy]);
  });
}

test('a store that has stopped may come back with its older release', async () => {
  const { setting, status } = await clusterOf({ n2: 2, n3: 2, store: 2 });
  setting.clock.pass(4_000);
  assert.deepEqual(await status(), [1, 1, 's1 has not reported its version']);
});

test('the version is committed only after every member has stored it', async () => {
  const { node, status } = await clusterOf({ n2: 2, n3: 2, store: 2 });
  node.isStoredByOthers = false;
  assert.deepEqual(await status(), [1, 2, '']);
  node.isStoredByOthers = true;
  assert.deepEqual(await status(), [2, 2, '']);
});

test('a lost member does not block the version that its replacement needs', async () => {
  const { setting } = await clusterOf({ n2: 2, n3: 0, store: 2 });
  await setting.prophet.changeMember(REPLACE, LATER);
  const { clusterVersion, membership } = setting.machine.state;
  assert.deepEqual([clusterVersion, membership?.members.length], [2, 4]);
});

test('the membership does not change while another node runs an older release', async () => {
  const { setting, node } = await clusterOf({ n2: 1, n3: 0, store: 2 });
  await assert.rejects(setting.prophet.changeMember(REPLACE, LATER), /n2 runs an older release/);
  assert.deepEqual([node.stored, setting.machine.state.membership], [1, undefined]);
});

test('a request that is rejected does not raise the version', async () => {
  const { setting, node } = await clusterOf({ n2: 2, n3: 2, store: 2 });
  const change = { ...REPLACE, name: 'n2', replicaId: 2 };
  await assert.rejects(setting.prophet.changeMember(change, LATER), /n2 is up/);
  assert.equal(node.stored, 1);
});

test('a change waits for a store that has just registered, instead of being rejected', async () => {
  const { setting } = await clusterOf({ n2: 2, n3: 0, store: 2 });
  const storeId = await setting.register('s2');
  await assert.rejects(setting.prophet.changeMember(REPLACE, LATER), { code: 'UNAVAILABLE' });
  await setting.heartbeat(storeId, { supportedVersion: 2 });
  await setting.prophet.changeMember(REPLACE, LATER);
});
