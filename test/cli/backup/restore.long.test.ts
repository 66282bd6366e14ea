// A restore over HTTP into a cluster of real processes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { httpRestoreService } from '../../../src/cli/backup/http-restore.ts';
import type { Policy } from '../../../src/lib/auth/policy.ts';
import { fitsSizeLimit } from '../../../src/lib/auth/policy-limits.ts';
import { encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { BACKUP, entriesOf, FLOOR } from '../../node/cluster/restore-cluster.ts';

const clock = new SystemClock();
const soon = () => ({ deadline: clock.now() + 60_000 });

/** As many users as fit, less the space for the cluster's own. */
function largestPolicy(): Policy {
  const roles = [
    { name: 'r', permissions: [{ type: 'read', prefix: Uint8Array.of(255) }] },
  ] as const;
  const users = Array.from({ length: 35_240 }, (_, at) => ({
    name: `u${10_000 + at}`,
    roles: ['r'],
  }));
  const policy = { revision: 9, roles, users, tokens: [] };
  assert.ok(fitsSizeLimit(policy));
  assert.ok(!fitsSizeLimit({ ...policy, users: [...users, ...users.slice(0, 10)] }));
  return policy;
}

test('a restore over HTTP survives the loss of the serving node', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 3, flags: ['--await-restore'] });
  t.after(() => nodes.close());
  await Promise.all([0, 1, 2].map((index) => nodes.start(index)));
  await nodes.untilReady([0, 1, 2], 60_000);
  const url = nodes.url(1);
  const restore = httpRestoreService({ endpoints: nodes.urls() }, clock);
  const status = async (): Promise<string> => (await mkv('--endpoint', url, 'status')).output;

  await restore.begin({ backupId: BACKUP, versionFloor: FLOOR }, soon());
  assert.match(await status(), /^Restore: +backup backup-1 is not complete/m);
  assert.match(await status(), /^Health: +not healthy$/m);
  const rejected = await fetch(`${url}/v1/kv/a`);
  assert.equal(rejected.status, 503);
  assert.match((await rejected.json()).error, /being restored/);

  const binary = Uint8Array.of(0xff, 0x2b, 0x26);
  const entryOf = (bytes: number) => encodeEntries([{ key: binary, value: new Uint8Array(bytes) }]);
  await restore.split(BACKUP, [utf8('m'), binary], soon());
  await restore.load(BACKUP, entryOf(2 ** 20), soon());
  await assert.rejects(restore.load(BACKUP, entryOf(2 ** 21), soon()), {
    code: 'TOO_LARGE',
    text: /--value-bytes-max/,
  });

  await fetch(`${url}/v1/auth/users/own/grant`, { method: 'POST', body: '{"roles":[]}' });
  const policy = largestPolicy();
  await restore.loadPolicy(BACKUP, policy, soon());
  await restore.loadPolicy(BACKUP, policy, soon());
  const { users } = await (await fetch(`${url}/v1/auth/users`)).json();
  assert.deepEqual([users.length, users[0].name], [policy.users.length + 1, 'own']);

  await nodes.kill(0);
  await restore.load(BACKUP, entriesOf('a', 'z'), soon());
  assert.deepEqual(await restore.count(BACKUP, { start: binary, end: EMPTY }, soon()), {
    count: 1,
  });
  await restore.finish(BACKUP, soon());
  const restored = { state: 'restored', backupId: BACKUP, awaited: true };
  assert.deepEqual(await restore.status(soon()), restored);
  assert.doesNotMatch(await status(), /Restore:/);
  assert.equal(await (await fetch(`${url}/v1/kv/z`)).text(), 'value of z');
  const stale = { method: 'PUT', headers: { 'if-match': '"1"' }, body: 'stale' };
  assert.equal((await fetch(`${url}/v1/kv/z`, stale)).status, 412);
});
