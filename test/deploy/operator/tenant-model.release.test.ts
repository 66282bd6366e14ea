// Creates, deletes and restores tenants, users and namespaces in random order, and reuses their
// names. After each step, every credential that has ever existed must read exactly what the model
// allows, on every port and in every keyspace.
//
// MATRIXKV_SEED chooses the first seed, and MATRIXKV_SEEDS how many run.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { TestAuthority } from '../../../src/lib/tls/testing/test-authority.ts';
import { annotationOf, type Decision } from '../../../src/operator/keyspace/decisions.ts';
import { userPrefixOf } from '../../../src/operator/keyspace/resource.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import { findProgram } from '../../harness/programs.ts';
import { type ControlPlane, post, startControlPlane } from './operator-harness.ts';
import { untilReconciled } from './operator-tls-scenarios.ts';
import { remove } from './tenant-harness.ts';
import type { Keyspace } from './tenant-model.ts';
import { World } from './tenant-model-world.ts';

const FIRST_SEED = Number(process.env['MATRIXKV_SEED'] ?? 1);
const SEEDS = Number(process.env['MATRIXKV_SEEDS'] ?? 1);
const STEP_COUNT = 50;

/** Returns what it would do with the keyspace of that name, or false if it does not apply now. */
type Step = (world: World, name: string) => false | (() => Promise<void>);

const STEPS: readonly Step[] = [
  createPlain,
  createResource,
  deleteResource,
  deleteKeyspace,
  adopt,
  recreateNamespace,
  disallowNamespace,
  backUp,
  restore,
  restoreAsCopy,
  replace,
  grantUser,
  deleteUser,
  setPassword,
  deleteEtcdUser,
  trustAuthority,
];

const kube = findProgram('kube');
let plane: ControlPlane | undefined;

suite('Tenants and a model', { skip: kube.skip }, () => {
  before(async () => {
    plane = await startControlPlane(kube, [KINDS.keyspace]);
  });
  after(() => plane?.server.close());

  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed += 1) {
    test(`each credential reads its own data, and no other (seed ${seed})`, async (t) => {
      const world = await World.start(t, must(plane, 'The control plane was started'), seed);
      try {
        await run(world);
      } catch (error) {
        for (const [index, line] of world.log.entries()) t.diagnostic(`${index + 1}: ${line}`);
        throw error;
      }
      const { allowed, denied } = world.counts;
      const kinds = new Set(world.log.map((line) => line.split(' ')[0])).size;
      t.diagnostic(`${kinds} of ${STEPS.length} steps, ${allowed} reads allowed, ${denied} denied`);
    });
  }
});

async function run(world: World): Promise<void> {
  const taken: Step[] = [];
  const countOf = (step: Step): number => taken.filter((one) => one === step).length;
  while (taken.length < STEP_COUNT) {
    const choices = STEPS.flatMap((step) =>
      world.names.flatMap((name) => {
        const act = step(world, name);
        return act ? [{ step, name, act }] : [];
      }),
    );
    // Steps that seldom apply would otherwise hardly run.
    const least = Math.min(...choices.map(({ step }) => countOf(step)));
    const { step, name, act } = world.oneOf(
      choices.filter((one) => countOf(one.step) <= least + 1),
    );
    taken.push(step);
    world.log.push(`${step.name} ${name}`);
    await act();
    await world.settle(name);
    await world.check();
  }
}

function createPlain(world: World, name: string): ReturnType<Step> {
  if (!isFreeForPlain(world, name)) return false;
  return async () => {
    await world.mkv('keyspace', 'create', name);
    const keyspace = { name, data: '', passwords: new Map() };
    world.model.keyspaces.set(name, keyspace);
    await world.moveIn(keyspace);
  };
}

function createResource(world: World, name: string): ReturnType<Step> {
  const { places, host } = world.parts;
  const place = places.get(name);
  if (place === undefined || world.model.resources.has(name)) return false;
  return async () => {
    const clientAuthority = world.oneOf([true, false]);
    const reclaimPolicy = world.oneOf(['Retain', 'Retain', 'Delete']);
    const spec = { cluster: `${host.namespace}/demo`, clientAuthority, reclaimPolicy };
    const { uid = '' } = (await place.scenario.create(KINDS.keyspace, place.name, { spec }))
      .metadata;
    world.model.resources.set(name, { uid, clientAuthority, reclaimPolicy, hasStored: false });
  };
}

/** By force, the resource disappears without its finalizer while the operator is down. */
function deleteResource(world: World, name: string): ReturnType<Step> {
  const { model, parts } = world;
  const resource = model.resources.get(name);
  if (resource === undefined) return false;
  return async () => {
    const place = world.placeOf(name);
    const isForced = world.oneOf([true, false]);
    if (isForced) await parts.host.stopOperator();
    await remove(place.scenario, place.name, { isForced });
    if (isForced) {
      await parts.host.startOperator({ withKeyspaces: true });
      await untilSwept(world, name);
    }
    const isOwner = model.keyspaces.get(name)?.owner === resource;
    if (isOwner && resource.reclaimPolicy === 'Delete' && !isForced) model.deleteKeyspace(name);
    model.resources.delete(name);
  };
}

/** A resource that owns the keyspace loses it. */
function deleteKeyspace(world: World, name: string): ReturnType<Step> {
  const keyspace = world.model.keyspaces.get(name);
  if (keyspace === undefined) return false;
  return async () => {
    const { host } = world.parts;
    if (keyspace.owner && world.model.isReleased(keyspace)) {
      await decide(world, { decision: 'delete', name, uid: keyspace.owner.uid });
      const pending = async (): Promise<unknown> =>
        (await host.cluster()).metadata.annotations?.[annotationOf('delete', name)];
      await untilReconciled(host, pending, undefined);
    } else await world.mkv('keyspace', 'delete', name, '--yes');
    world.model.deleteKeyspace(name);
  };
}

function adopt(world: World, name: string): ReturnType<Step> {
  const [keyspace, owner] = [world.model.keyspaces.get(name), world.model.resources.get(name)];
  if (keyspace === undefined || owner === undefined || keyspace.owner === owner) return false;
  return async () => {
    await decide(world, { decision: 'adopt', name, uid: owner.uid });
    const firstOwner = keyspace.firstOwner ?? owner;
    Object.assign(keyspace, { owner, firstOwner, passwords: new Map(), authority: undefined });
    await world.settle(name);
    await world.check();
    await world.moveIn(keyspace);
  };
}

/** The next customer gets the name. The namespace controller would take many seconds. */
function recreateNamespace(world: World, name: string): ReturnType<Step> {
  const deleteContent = deleteResource(world, name);
  if (!isInOtherNamespace(world, name) || !deleteContent) return false;
  return async () => {
    const { server } = world.parts.plane;
    const metadata = { name: world.placeOf(name).scenario.namespace };
    const path = `/api/v1/namespaces/${metadata.name}`;
    await server.call({ method: 'DELETE', path });
    await deleteContent();
    await world.parts.host.untilEqual(async () => {
      const { body } = await server.call({ method: 'GET', path });
      await server.call({
        method: 'PUT',
        path: `${path}/finalize`,
        body: { ...Object(body), spec: {} },
      });
      return (await server.call({ method: 'GET', path })).status;
    }, 404);
    await post(server, '/api/v1/namespaces', { metadata });
    await world.check();
    await must(createResource(world, name) || undefined, 'The name is free')();
  };
}

/** The tenant is locked out for a while, and then gets everything back but its authority. */
function disallowNamespace(world: World, name: string): ReturnType<Step> {
  const { model, parts } = world;
  if (!isInOtherNamespace(world, name) || !model.resources.has(name)) return false;
  return async () => {
    await parts.host.changeSpec({ allowedNamespaces: null });
    model.disallowed.add(name);
    await world.settle(name);
    await untilSwept(world, name);
    await world.check();
    const { namespace } = world.placeOf(name).scenario;
    await parts.host.changeSpec({ allowedNamespaces: [{ name: namespace }] });
    model.disallowed.delete(name);
  };
}

function backUp(world: World, name: string): ReturnType<Step> {
  const keyspace = world.model.keyspaces.get(name);
  if (keyspace === undefined) return false;
  return async () => {
    const location = join(world.parts.directory, world.unique('backup'));
    await world.mkv('backup', 'create', location, `--keyspace=${name}`);
    world.backups.push({ location, saved: copyOf(keyspace) });
    await world.write(keyspace);
  };
}

/** A backup without an owner cannot say whose it is, so a resource with its name would get it. */
function restore(world: World, name: string): ReturnType<Step> {
  const { keyspaces, resources } = world.model;
  const backups = world.backups.filter(
    ({ saved }) => saved.name === name && (saved.owner || !resources.has(name)),
  );
  if (keyspaces.has(name) || backups.length === 0) return false;
  return async () => {
    const { location, saved } = world.oneOf(backups);
    await world.mkv('restore', location, `--keyspace=${name}`);
    keyspaces.set(name, copyOf(saved));
  };
}

function restoreAsCopy(world: World, name: string): ReturnType<Step> {
  const backups = world.backups.filter(({ saved }) => saved.name !== name);
  if (!isFreeForPlain(world, name) || backups.length === 0) return false;
  return async () => {
    const { location, saved } = world.oneOf(backups);
    await world.mkv('restore', location, `--keyspace=${saved.name}`, `--as=${name}`);
    world.model.keyspaces.set(name, { name, data: saved.data, passwords: new Map() });
  };
}

/** Only the data changes, and never to that of another owner's earlier keyspace. */
function replace(world: World, name: string): ReturnType<Step> {
  const keyspace = world.model.keyspaces.get(name);
  const backups = world.backups.filter(({ saved }) => saved.name === name);
  if (keyspace === undefined || backups.length === 0) return false;
  return async () => {
    const { location, saved } = world.oneOf(backups);
    const { notes, code } = await world.tryMkv(
      'restore',
      location,
      `--keyspace=${name}`,
      '--replace',
    );
    if (keyspace.firstOwner && saved.firstOwner && keyspace.firstOwner !== saved.firstOwner)
      return assert.match(notes, /data of an earlier keyspace/);
    assert.equal(code, 0, notes);
    keyspace.data = saved.data;
  };
}

function grantUser(world: World, name: string): ReturnType<Step> {
  const { keyspaces, users } = world.model;
  const keyspace = keyspaces.get(name);
  if (keyspace === undefined) return false;
  return async () => {
    const { ask } = world.parts.cluster;
    const userName = world.oneOf(['ann', 'bob']);
    await ask(`/v1/auth/roles/${userName}/grant`, { permissions: [{ type: 'keyspace', name }] });
    await ask(`/v1/auth/users/${userName}/grant`, { roles: [userName] });
    const user = (users.get(userName) ?? new Set<Keyspace>()).add(keyspace);
    users.set(userName, user);
    const { token } = await ask('/v1/auth/tokens', { user: userName });
    world.hold({ type: 'API token', user }, { token: String(token) });
  };
}

function deleteUser(world: World, name: string): ReturnType<Step> {
  const { keyspaces, users } = world.model;
  const keyspace = keyspaces.get(name);
  const found = [...users].find(([, user]) => keyspace && user.has(keyspace));
  if (found === undefined) return false;
  return async () => {
    const [userName, user] = found;
    await world.mkv('user', 'delete', userName);
    user.clear();
    users.delete(userName);
  };
}

function setPassword(world: World, name: string): ReturnType<Step> {
  const keyspace = world.model.keyspaces.get(name);
  if (keyspace === undefined || world.model.isReleased(keyspace)) return false;
  return () => world.setPassword(keyspace, world.oneOf(['eve', 'max']));
}

function deleteEtcdUser(world: World, name: string): ReturnType<Step> {
  const keyspace = world.model.keyspaces.get(name);
  if (keyspace === undefined || keyspace.passwords.size === 0) return false;
  return async () => {
    const user = world.oneOf([...keyspace.passwords.keys()]);
    await world.etcd(keyspace, 'auth/user/delete', { name: user });
    keyspace.passwords.delete(user);
  };
}

/** It replaces the previous authority. Of its two certificates, only one names a user. */
function trustAuthority(world: World, name: string): ReturnType<Step> {
  const keyspace = world.model.keyspaces.get(name);
  if (keyspace === undefined || keyspace.owner !== undefined) return false;
  return async () => {
    const issuer = await TestAuthority.create();
    const authority = issuer.cert;
    const configure = `/v1/keyspaces/${name}/configure`;
    await world.parts.cluster.ask(configure, { clientAuthorities: authority });
    keyspace.authority = authority;
    const issue = (commonName: string) => issuer.issue('', { commonName, uris: [] });
    world.hold({ type: 'signed certificate', authority }, await issue('root'));
    world.hold({ type: 'nothing' }, await issue('stranger'));
  };
}

function isInOtherNamespace({ parts: { places, host } }: World, name: string): boolean {
  return (places.get(name)?.scenario ?? host) !== host;
}

function isFreeForPlain(world: World, name: string): boolean {
  const { keyspaces, resources } = world.model;
  return !isInOtherNamespace(world, name) && !keyspaces.has(name) && !resources.has(name);
}

function copyOf(keyspace: Keyspace): Keyspace {
  return { ...keyspace, passwords: new Map(keyspace.passwords) };
}

function decide(
  { parts: { host } }: World,
  { decision, name, uid }: { decision: Decision; name: string; uid: string },
): Promise<void> {
  const annotations = { [annotationOf(decision, name)]: uid };
  return host.patch(KINDS.cluster, 'demo', { metadata: { annotations } });
}

/** The last thing that a release does is to delete the operator's users. */
function untilSwept({ parts: { host, cluster } }: World, name: string): Promise<void> {
  const hasUsers = async (): Promise<boolean> =>
    JSON.stringify(await cluster.ask('/v1/auth/users')).includes(userPrefixOf(name));
  return untilReconciled(host, hasUsers, false);
}
