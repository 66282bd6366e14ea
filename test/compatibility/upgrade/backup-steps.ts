// The upgrade steps that concern backups and restores.

import assert from 'node:assert/strict';
import { readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { must } from '../../../src/lib/kernel/assert.ts';
import { mustRun } from '../../chaos/tools.ts';
import { untilOutput } from '../../harness/mkv-node.ts';
import type { Started } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import type { Cluster } from './cluster.ts';
import { type Mkv, NEW, PATIENCE_MS } from './release.ts';
import type { Steps } from './upgrade.ts';

export const BACKUP_STEPS: Steps = {
  async *'steps 12 to 14: a continuous backup continues, and its old part can go'(cluster) {
    const { oldMkv, mkv } = cluster;
    await cluster.createKeyspace('followed');
    const follow = 'backup follow followed --keyspace followed';
    const early = mkv.start(follow);
    await untilOutput(early, /The node is older than this mkv: upgrade it first/);
    await stop(early);
    const old = oldMkv.start(follow);
    await untilBackups(oldMkv, 'followed', 1);
    yield;
    await save(cluster, 'by the old mkv');
    await stop(old);
    const upgraded = mkv.start(`${follow} --keep 1`);
    await untilBackups(mkv, 'followed', 2);
    await save(cluster, 'by the new mkv');
    await stop(upgraded);
    assert.match(upgraded.output(), /as in 0.2.0.*mkv backup delete/);
    // Like the old backups, that of this follower has no schedule.
    const unlimited = mkv.start(follow);
    await untilBackups(mkv, 'followed', 3);
    await stop(unlimited);

    const [first, ...later] = await backupsOf(mkv, 'followed');
    await mkv.ok(`restore followed --keyspace followed --backup ${first} --as exact`);
    assert.equal(await cluster.get('exact'), 'followed');

    const manual = await mkv.json('backup create followed --keyspace followed');
    await deleteOldBackups(cluster, 'followed');
    assert.deepEqual(await backupsOf(mkv, 'followed'), [...later, manual.name]);
    await mkv.ok('backup verify followed');
    await mkv.ok('restore followed --keyspace followed --at latest --as newest');
    assert.equal(await cluster.get('newest'), 'by the new mkv');
  },

  async *'step 14: the copy of a restore needs --with-users'(cluster) {
    const { oldMkv, mkv } = cluster;
    const logIn = (keyspace: string) =>
      cluster.etcd(keyspace, ['auth/authenticate', { name: 'root', password: 'root' }], {
        as: 'nobody',
      });
    await cluster.createKeyspace('logins');
    await cluster.addEtcdUser('logins', 'root', 'root');
    await oldMkv.ok('keyspace set logins --etcd-auth on');
    await oldMkv.ok('backup create logins --keyspace logins');
    await oldMkv.ok('restore logins --keyspace logins --as old-copy');
    assert.match(await logIn('old-copy'), /"token"/);
    yield;
    assert.match(await mkv.ok('restore logins --keyspace logins --as locked'), /--with-users/);
    assert.match(await logIn('locked'), /^400 /);
    assert.match(await cluster.get('locked', { as: 'nobody' }), /^40[01] /);
    await mkv.ok('restore logins --keyspace logins --as usable --with-users');
    assert.match(await logIn('usable'), /"token"/);
  },

  async *'step 15: a schedule whose --keep changes needs a name'(cluster) {
    const { oldMkv, mkv } = cluster;
    const create = 'backup create nightly --keyspace scheduled';
    const run = (flags: string) => mkv.json(`${create} ${flags}`);
    await cluster.createKeyspace('scheduled');
    const old = await oldMkv.json(`${create} --keep 1`);
    yield;
    assert.deepEqual((await run('--keep 1')).pruned.deleted, [old.name]);
    assert.match(await mkv.ok(`${create} --keep 2`), /\(keep-1\).*nothing prunes them/);
    const named = await run('--keep 2 --schedule nightly');
    const next = await run('--keep 1 --schedule nightly');
    assert.deepEqual(next.pruned.deleted, [named.name]);
    await run('--schedule nightly');
    assert.match(await mkv.ok('backup prune nightly --keep 1'), /Keeping 2 .*\(nightly\)/);
    const { deleted } = await mkv.json('backup prune nightly --keep 1 --schedule nightly');
    assert.deepEqual(deleted, [next.name]);
  },

  async *'step 16: a read-only keyspace is restored read-only'(cluster) {
    const { oldMkv, mkv } = cluster;
    await cluster.createKeyspace('moved');
    await oldMkv.ok('keyspace set moved --read-only');
    yield;
    await mkv.ok('backup create moved --keyspace moved');
    await mkv.ok('keyspace delete moved --yes');
    assert.match(await mkv.ok('restore moved --keyspace moved'), /--no-read-only/);
    await assert.rejects(cluster.put('moved', 'later'), /read-only/);
    await mkv.ok('keyspace set moved --no-read-only');
    await cluster.put('moved', 'later');
  },
};

async function backupsOf(mkv: Mkv, location: string): Promise<string[]> {
  const { backups } = await mkv.json(`backup list ${location}`);
  return backups.map(({ name }: { name: string }) => name);
}

async function untilBackups(mkv: Mkv, location: string, count: number): Promise<void> {
  await until({ what: `${count} backups`, withinMs: PATIENCE_MS, pollMs: 1000 }, async () =>
    (await backupsOf(mkv, location)).length >= count ? '' : 'a backup',
  );
}

/** Writes to the followed keyspace, and waits until a restore gives that value. */
async function save(cluster: Cluster, value: string): Promise<void> {
  await cluster.put('followed', value);
  await until({ what: `saved ${value}`, withinMs: PATIENCE_MS, pollMs: 2000 }, async () => {
    await cluster.mkv.ok('restore followed --keyspace followed --as saved --replace');
    return (await cluster.get('saved')) === value ? '' : 'the change';
  });
}

async function stop(follower: Started): Promise<void> {
  follower.signal('SIGTERM');
  assert.equal((await follower.ended).code, 0, follower.output());
}

/** Runs the commands of the upgrade notes. */
async function deleteOldBackups({ mkv }: Cluster, location: string): Promise<void> {
  const notes = await readFile(join(NEW, 'docs/reference/upgrading.md'), 'utf8');
  const script = must(/```sh\n(.*?)```/s.exec(notes)?.[1], 'The notes have the commands');
  await symlink(mkv.path, join(mkv.directory, 'mkv'));
  const environment = { PATH: `${mkv.directory}:${process.env['PATH']}` };
  const shell = ['env', '-C', mkv.directory, 'bash', '-e', '-o', 'pipefail', '-c'];
  await mustRun([...shell, script.replaceAll('LOCATION', location)], { environment });
}
