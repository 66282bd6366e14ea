// Follows a keyspace into SeaweedFS, prunes the location, and restores a moment.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { eventually } from '../../harness/until.ts';
import { BUCKET, Seaweed, SKIP_WITHOUT_SEAWEED } from './seaweed.ts';

const LOCATION = `s3://${BUCKET}/my tenants`;

test('a keyspace returns to a moment from S3', { skip: SKIP_WITHOUT_SEAWEED }, async (t) => {
  const [node, seaweed] = await Promise.all([MkvNode.start(), Seaweed.start()]);
  t.after(() => Promise.all([node.close(), seaweed.close()]));
  const environment = { ...seaweed.environment, MKV_ENDPOINT: node.url };
  const ok = async (...args: string[]): Promise<string> => {
    const { code, out, notes } = await runMkv(['--timeout=60s', ...args], { environment });
    assert.equal(code, 0, notes);
    return out;
  };
  const periods = async (): Promise<{ to: string; fromRevision: number; toRevision: number }[]> =>
    JSON.parse(await ok('backup', 'list', LOCATION, '-o', 'json')).periods ?? [];
  const putAndSave = async (revision: number): Promise<void> => {
    const body = JSON.stringify({ key: btoa('key'), value: btoa(`value${revision}`) });
    assert.ok((await fetch(`${node.url}/v3/kv/put`, { method: 'POST', body })).ok);
    await eventually('the put is saved', async () => (await periods())[0]?.toRevision === revision);
  };
  await ok('keyspace', 'create', 'default');
  const follower = node.spawn(['backup', 'follow', LOCATION, '--full-every=10s'], environment);
  t.after(() => follower.signal('SIGKILL'));
  await untilOutput(follower, /Created backup/);
  for (const revision of [2, 3]) await putAndSave(revision);
  // The first backups must leave the window.
  const backups = follower.output().split('Created backup').length + 2;
  await untilOutput(follower, new RegExp(`(?:Created backup[^]*?){${backups}}`));
  await putAndSave(4);
  const at = (await periods())[0]?.to ?? '';
  await putAndSave(5);
  follower.signal('SIGTERM');
  assert.equal((await follower.ended).code, 0, follower.output());

  const pruned = await ok('backup', 'prune', LOCATION, '--keep', '1', '--grace', '0s');
  assert.match(pruned, /Deleted [1-9] backups? .* segments? of changes/);
  assert.partialDeepStrictEqual(await periods(), [{ fromRevision: 3, toRevision: 5 }]);
  assert.match(await ok('backup', 'verify', LOCATION), /and its changes up to 5\n/);
  await ok('restore', LOCATION, '--keyspace', 'default', '--replace', '--at', at);
  assert.match(await ok('get', 'key', '--keyspace', 'default'), /^value4/);
});
