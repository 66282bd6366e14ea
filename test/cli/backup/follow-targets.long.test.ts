// Runs `mkv backup follow --targets` as a process beside a real node.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { COVERAGE, type TargetCoverage } from '../../../src/lib/api/follow-targets.ts';
import { parseObject } from '../../../src/lib/kernel/json-reader.ts';
import { checked } from '../../../src/lib/kernel/json-shape.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { eventually } from '../../harness/until.ts';

test('each target has its own location and key, and a broken one stops no other', async (t) => {
  const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
  t.after(() => Promise.all([node.close(), removeDirectory(directory)]));
  const path = (name: string): string => join(directory, name);
  const writeTargets = (...targets: object[]): Promise<void> =>
    writeFile(path('targets'), `\uFEFF${JSON.stringify({ targets })}\r\n`);
  const command = ['backup', 'follow', '--targets', path('targets')];
  const plain = { name: 'plain', location: path('plain'), keyspaces: ['a'] };
  await Promise.all(['a', 'b'].map((name) => node.ok(['keyspace', 'create', name])));
  await writeTargets({ ...plain, keyfile: path('key') });
  const mistyped = await node.mkv(command);
  assert.deepEqual([mistyped.code, /keyfile is unknown/.test(mistyped.notes)], [2, true]);

  const s3 = { endpoint: node.url, credentialsDirectory: directory };
  await writeTargets(
    plain,
    { name: 'late', location: path('late'), keyspaces: ['b'], keyFile: path('key') },
    { name: 'denied', location: 's3://bucket', keyspaces: ['b'], s3 },
  );
  const address = `127.0.0.1:${await findFreePorts(1)}`;
  const inherited = { AWS_ACCESS_KEY_ID: 'other', AWS_SECRET_ACCESS_KEY: 'other' };
  const follower = node.spawn([...command, '--metrics-listen', address], inherited);
  t.after(() => follower.signal('SIGKILL'));
  const coverageOf = async (name: string): Promise<TargetCoverage | undefined> => {
    const text = await (await fetch(`http://${address}/coverage`)).text();
    return checked(parseObject(text), COVERAGE).targets.find((one) => one.name === name);
  };
  const untilCovered = (name: string): Promise<unknown> =>
    eventually(
      `${name} has a period`,
      async () => !!(await coverageOf(name))?.keyspaces?.[0]?.period,
    );
  await untilOutput(follower, /plain: Created backup/);
  await untilCovered('plain');
  assert.match((await coverageOf('late'))?.problem ?? '', /^Cannot use the key file/);
  assert.match((await coverageOf('denied'))?.problem ?? '', /^The credentials are missing/);

  await writeFile(path('key'), randomBytes(32).toString('base64'));
  await untilCovered('late');
  follower.signal('SIGTERM');
  assert.equal((await follower.ended).code, 0, follower.output());
  assert.equal((await node.mkv(['backup', 'verify', path('late')])).code, 2);
  await node.ok(['backup', 'verify', path('late'), '--key-file', path('key')]);
  assert.doesNotMatch(await node.ok(['backup', 'verify', path('plain')]), /Keyspace b/);

  // The backups of a deleted keyspace expire only while it is followed.
  await node.ok(['keyspace', 'delete', 'a', '--yes']);
  const restarted = node.spawn(command);
  t.after(() => restarted.signal('SIGKILL'));
  await untilOutput(restarted, /plain: Following keyspace a/);
});

test('the backup of a tenant does not save the next tenant with its name', async (t) => {
  const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
  t.after(() => Promise.all([node.close(), removeDirectory(directory)]));
  const moveIn = async (uid: string): Promise<void> => {
    const body = JSON.stringify({ name: 'a', owner: { uid, firstUid: uid, released: false } });
    const request = { method: 'POST', body, headers: { 'content-type': 'application/json' } };
    await eventually('a exists', async () => (await fetch(`${node.url}/v1/keyspaces`, request)).ok);
    await node.ok(['set', uid, 'value', '--keyspace=a']);
  };
  await moveIn('first');
  const [location, file] = [join(directory, 'location'), join(directory, 'targets')];
  const target = { name: 'a', location, keyspaces: ['a'], firstOwner: 'first' };
  await writeFile(file, JSON.stringify({ targets: [target] }));
  const follower = node.spawn(['backup', 'follow', '--targets', file]);
  t.after(() => follower.signal('SIGKILL'));
  await untilOutput(follower, /Created backup/);
  follower.signal('SIGSTOP');
  await node.ok(['keyspace', 'delete', 'a', '--yes']);
  await moveIn('second');
  follower.signal('SIGCONT');
  await untilOutput(follower, /is not the one whose first owner was first/);
  follower.signal('SIGTERM');
  await follower.ended;
  const create = ['backup', 'create', location, '--keyspace=a', '--first-owner=first'];
  assert.match((await node.mkv(create)).notes, /is not the one whose first owner was first/);
  await node.ok(['restore', location, '--keyspace=a', '--as=saved']);
  assert.equal((await node.mkv(['get', 'first', '--keyspace=saved'])).code, 0);
  assert.equal((await node.mkv(['get', 'second', '--keyspace=saved'])).code, 1);
});

test('the result of a scheduled backup says how far back the schedule reaches', async (t) => {
  const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
  t.after(() => Promise.all([node.close(), removeDirectory(directory)]));
  const file = join(directory, 'result');
  const create = async (schedule: string): Promise<{ takenAt: string; oldestTakenAt: string }> => {
    const options = ['--keep', '2', '--schedule', schedule, '--result-file', file];
    await node.ok(['backup', 'create', join(directory, 'location'), ...options]);
    return JSON.parse(await readFile(file, 'utf8'));
  };
  await create('monthly');
  await create('hourly');
  const { takenAt } = await create('hourly');
  assert.equal((await create('hourly')).oldestTakenAt, takenAt);
});
