// Runs `mkv backup follow` as a process beside a real node, and undoes a delete with it.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { findFreePorts } from '../../harness/free-ports.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { eventually } from '../../harness/until.ts';

test('a keyspace returns to the moment before a delete', async (t) => {
  const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
  t.after(() => Promise.all([node.close(), removeDirectory(directory)]));
  const [location, resultFile] = [join(directory, 'location'), join(directory, 'result')];
  const etcd = async (method: string, body: object): Promise<void> => {
    const init = { method: 'POST', body: JSON.stringify(body) };
    assert.ok((await fetch(`${node.url}/v3/kv/${method}`, init)).ok);
  };
  const lastPeriod = async (): Promise<{ to: string; toRevision: number } | undefined> =>
    JSON.parse(await node.ok(['backup', 'list', location, '-o', 'json'])).periods?.at(-1);
  await node.ok(['keyspace', 'create', 'default']);
  const address = `127.0.0.1:${await findFreePorts(1)}`;
  const follower = node.spawn(['backup', 'follow', location, '--metrics-listen', address]);
  t.after(() => follower.signal('SIGKILL'));
  await untilOutput(follower, /Created backup \S+ of keyspace default/);
  const metrics = await (await fetch(`http://${address}/metrics`)).text();
  assert.match(metrics, /^matrixkv_backup_follow_lag_seconds\{keyspace="default"\} [\d.]+$/m);

  await etcd('put', { key: btoa('key'), value: btoa('value') });
  await eventually('the put is saved', async () => (await lastPeriod())?.toRevision === 2);
  const at = (await lastPeriod())?.to ?? '';
  await etcd('deleterange', { key: btoa('key') });
  follower.signal('SIGTERM');
  assert.equal((await follower.ended).code, 0, follower.output());
  assert.match(await node.ok(['backup', 'list', location]), /\ndefault +\S+Z +\S+Z +1-3 +-\n/);
  assert.match(await node.ok(['backup', 'verify', location]), /and its changes up to 3\n/);

  const restore = ['restore', location, '--keyspace', 'default', '--replace'];
  for (const time of ['2027-01-03T12:30:00', '2027-02-30T12:30:00Z', '5m']) {
    assert.equal((await node.mkv([...restore, '--at', time])).code, 2);
  }
  const early = await node.mkv([...restore, '--at', '2020-01-01T00:00:00+01:00']);
  assert.deepEqual([early.code, /\(revisions 1 to 3\)/.test(early.notes)], [1, true]);
  assert.match(
    await node.ok([...restore, '--at', at]),
    /in place .*: 1 key .* at revision 2, as of/,
  );
  assert.match(await node.ok(['get', 'key', '--keyspace', 'default']), /^value/);

  const some = ['--keyspace', 'default', '--keyspace', 'absent', '--result-file', resultFile];
  assert.equal((await node.mkv(['backup', 'create', location, ...some])).code, 11);
  const result = JSON.parse(await readFile(resultFile, 'utf8'));
  assert.partialDeepStrictEqual(result, { keys: 1, missing: 1, missingKeyspaces: ['absent'] });

  const retried = [...restore, '--restore-id', 'job', '--skip-if-restored'];
  await node.ok(retried);
  await node.ok(['backup', 'create', location, '--keyspace', 'default']);
  await node.ok(['backup', 'prune', location, '--keep', '1']);
  assert.match(await node.ok([...retried, '--result-file', resultFile]), /^Already restored/);
  assert.deepEqual(JSON.parse(await readFile(resultFile, 'utf8')), {
    name: result.name,
    outcome: 'already-restored',
  });
});
