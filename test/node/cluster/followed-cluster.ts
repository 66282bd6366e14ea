import type { TestContext } from 'node:test';
import {
  ContinuousBackup,
  type FollowOptions,
} from '../../../src/lib/backup/continuous/continuous-backup.ts';
import { listBackups } from '../../../src/lib/backup/list-backups.ts';
import type { KeyspaceRestoreOptions } from '../../../src/lib/backup/restore/restore-keyspace.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { verifyLocation } from '../../../src/lib/backup/verify-location.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import type { Clock } from '../../../src/lib/kernel/clock.ts';
import { startBackups } from './keyspace-backup-cluster.ts';

export const TIME = Date.UTC(2027, 0, 1);
export const [MINUTE_MS, DAY_MS] = [60_000, 86_400_000];
/** Long enough for a follower to save what it has. */
export const SAVED_MS = 6000;

export async function startFollowed(t: TestContext) {
  /** How far each clock is ahead of the true time. */
  const skew = { node: 0, follower: 0, storage: 0 };
  const store = new MemoryStore({ wallNow: () => now() + skew.storage });
  const world = await startBackups({ store, wallTime: TIME });
  const { cluster, context } = world;
  const base = context.clock;
  const now = (): number => base.wallNow();
  const clock: Clock = {
    now: () => base.now(),
    wallNow: () => now() + skew.follower,
    after: (delayMs, callback) => base.after(delayMs, callback),
    soon: (callback) => base.soon(callback),
  };
  const changes: FollowOptions['changes'] = {
    identify: (name, limit) => context.changes.identify(name, limit),
    head: async (name, limit) => {
      const head = await context.changes.head(name, limit);
      return { ...head, at: head.at + skew.node };
    },
    read: (query, limit) => context.changes.read(query, limit),
  };
  // A rollback restarts the node, whose service a running follower must then use.
  const keyspaces = new Proxy(context.keyspaces, {
    get: (_, method) => Reflect.get(context.keyspaces, method).bind(context.keyspaces),
  });
  await world.create('k', { retentionMs: 0 });

  const follow = async (options: Partial<FollowOptions> = {}) => {
    const stopper = new AbortController();
    const defaults = { only: ['k'], fullEveryMs: DAY_MS, signal: stopper.signal };
    const backup = new ContinuousBackup({
      ...context,
      clock,
      changes,
      keyspaces,
      ...defaults,
      ...options,
    });
    const ended = backup.run();
    const stop = (): Promise<void> => {
      stopper.abort();
      return cluster.settle(ended);
    };
    t.after(stop);
    await cluster.run(2500);
    return { stop, coverage: () => must(backup.coverage().get('k'), 'k must be followed') };
  };
  /** Returns a time at which the key has the value. */
  const write = async (value: string, keyspace = 'k'): Promise<{ at: number }> => {
    await world.put('key', value, { keyspace });
    await cluster.run(1000);
    return { at: now() - 500 };
  };
  const restored = async (options: Partial<KeyspaceRestoreOptions> = {}): Promise<string> => {
    await world.restoreOne({ as: 'copy', replace: true, ...options });
    return (await world.pairs({ keyspace: 'copy' })).join();
  };
  /** Copies the volumes of the nodes with replicas, and returns a way back to them. */
  const copyVolumes = () => {
    const volumes = ['n1', 'n2', 'n3'].map((name) => ({
      name,
      copy: cluster.member(name).state.clone(),
    }));
    return async (): Promise<void> => {
      for (const { name } of volumes) cluster.kill(name);
      for (const { name, copy } of volumes) await cluster.killAndRestart(name, copy);
      await cluster.restart('n4');
      const { node, clock: restarted } = cluster.member('n4');
      restarted.setWall(0);
      Object.assign(context, { keyspaces: node.etcd.keyspaces, changes: node.etcd.changes });
      await cluster.untilReady();
    };
  };
  const backups = async () => (await listBackups(context)).backups;
  const objects = (part: RegExp) => [...store.objects.keys()].filter((name) => part.test(name));
  /** The problems that a verification finds. */
  const damage = async () =>
    (await cluster.settle(verifyLocation(context))).failed.map(({ error }) => error.text);
  const tools = { damage, follow, write, restored, copyVolumes, backups, objects };
  return { ...world, ...tools, store, skew, now };
}
