import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import {
  SUPPORTED_CLUSTER_VERSION as NEW,
  OLDEST_CLUSTER_VERSION as OLD,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import { encodeCommand } from '../state/commands.ts';
import { LATER, LOCAL, Setting } from '../testing/prophet-world.ts';

/** Three members, of which `n1` leads, and one store. A release of 0 does not respond. */
async function clusterOf(releases: { n2: number; n3: number; store: number }) {
  const node = { stored: OLD, isStoredByOthers: true };
  const setting = new Setting(
    {},
    {
      ...LOCAL,
      versions: () => ({ supportedVersion: NEW, clusterVersion: node.stored }),
      storeVersion: async (version) => {
        node.stored = version;
      },
      askVersions: async ({ name }) => {
        const supportedVersion = name === 'n2' ? releases.n2 : releases.n3;
        const clusterVersion = node.isStoredByOthers ? node.stored : OLD;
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
  const { status } = await clusterOf({ n2: NEW, n3: NEW, store: NEW });
  assert.deepEqual(await status(), [NEW, NEW, '']);
});

for (const [releases, blockedBy] of [
  [{ n2: OLD, n3: NEW, store: NEW }, 'n2 runs an older release'],
  [{ n2: NEW, n3: 0, store: NEW }, 'n3 has not reported its version'],
  [{ n2: NEW, n3: NEW, store: OLD }, 's1 runs an older release'],
] as const) {
  test(`no node stores the version while ${blockedBy}`, async () => {
    const { status } = await clusterOf(releases);
    assert.deepEqual(await status(), [OLD, OLD, blockedBy]);
  });
}

for (const [releases, isLogged] of [
  [{ n2: OLD, n3: 0, store: NEW }, true],
  [{ n2: NEW, n3: NEW, store: OLD }, true],
  [{ n2: NEW, n3: 0, store: NEW }, false],
] as const) {
  test(`a new cluster logs the oldest version only for an older node: ${inspect(releases)}`, async () => {
    const { setting, status } = await clusterOf(releases);
    assert.deepEqual((await status()).slice(0, 2), [OLD, OLD]);
    assert.equal(setting.machine.hasRaisedVersion, isLogged);
  });
}

test('a store that has stopped may come back with its older release', async () => {
  const { setting, status } = await clusterOf({ n2: NEW, n3: NEW, store: NEW });
  setting.clock.pass(4_000);
  assert.deepEqual(await status(), [OLD, OLD, 's1 has not reported its version']);
});

test('the version is committed only after every member has stored it', async () => {
  const { node, status } = await clusterOf({ n2: NEW, n3: NEW, store: NEW });
  node.isStoredByOthers = false;
  assert.deepEqual(await status(), [OLD, NEW, '']);
  node.isStoredByOthers = true;
  assert.deepEqual(await status(), [NEW, NEW, '']);
});

test('a lost member can be replaced while it blocks the version', async () => {
  const { setting } = await clusterOf({ n2: NEW, n3: 0, store: NEW });
  await setting.prophet.changeMember(REPLACE, LATER);
  const { clusterVersion, membership } = setting.machine.state;
  assert.deepEqual([clusterVersion, membership?.members.length], [OLD, 4]);
});

test('a change of the policy does not wait for the version during an upgrade', async () => {
  const { setting, node } = await clusterOf({ n2: NEW, n3: NEW, store: NEW });
  await setting.group.propose(encodeCommand({ type: 'raise-version', version: OLD }));
  node.isStoredByOthers = false;
  await setting.prophet.preparePolicyChange({}, LATER);
  assert.equal(setting.machine.state.clusterVersion, OLD);
});

test('in a new cluster, a change of the policy raises the version first, if it can', async () => {
  for (const n2 of [OLD, NEW]) {
    const { setting } = await clusterOf({ n2, n3: NEW, store: NEW });
    await setting.prophet.preparePolicyChange({}, LATER);
    assert.equal(setting.machine.state.clusterVersion, n2);
  }
});
