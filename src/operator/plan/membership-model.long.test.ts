import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { hashOf } from '../objects/hash.ts';
import { MembershipModel } from '../testing/membership-model.ts';
import { setIn } from '../testing/test-world.ts';
import { plan } from './plan.ts';

const SEEDS = 12;
const STEPS = 80;
const ROUNDS_MAX = 40;

function templatesOf({ world }: MembershipModel): string {
  return hashOf([setIn(world, 'prophet')?.spec?.template, setIn(world, 'data')?.spec?.template]);
}

function disturb(model: MembershipModel, random: SeededRandom): void {
  const pick = <T>(...values: [T, ...T[]]): T => values[random.below(values.length)] ?? values[0];
  const change = (spec: object): void => {
    model.spec = { ...model.spec, ...spec };
  };
  const { members, world } = model;
  const isSteady =
    typeof world.database !== 'string' &&
    world.database.members.every(({ state, isUp }) => state === 'Voter' && isUp);
  switch (random.below(24)) {
    case 0:
    case 1:
    case 2:
      change({ prophet: { replicas: pick(1, 3, 5) } });
      return;
    case 3:
      change({ persistentVolumeClaimRetentionPolicy: { whenScaled: pick('Delete', 'Retain') } });
      return;
    case 4:
      change({ suspend: pick(true, false, false) });
      return;
    case 5:
      model.isUnresponsive = pick(true, false, false);
      return;
    case 6:
      model.scaleSet(random.below(7));
      return;
    case 7:
    case 8:
      // The loss of a majority needs a recovery.
      if (isSteady && members.length >= 3)
        model.loseVolume(members[random.below(members.length)]?.name ?? '');
      return;
    default:
  }
}

function converge(model: MembershipModel): void {
  model.spec = { ...model.spec, suspend: false };
  model.isUnresponsive = false;
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    model.stepSet();
    model.stepProphet();
    model.reconcile();
    const isReady = model.status.conditions?.[0]?.status === 'True';
    if (isReady && plan(model.world).requeueAfterMs > 2_000) return;
  }
  assert.fail(`No convergence: ${JSON.stringify([model.members, model.status.conditions])}`);
}

function assertMatchesSpec({ world, members, pods }: MembershipModel): void {
  const names = Array.from({ length: world.spec.prophet.replicas }, (_, n) => `demo-prophet-${n}`);
  assert.deepEqual(
    members.map(({ name, state }) => `${name} ${state}`).sort(),
    names.map((name) => `${name} Voter`),
  );
  assert.deepEqual([...pods.keys()].sort(), names);
  if (world.spec.retainsScaledClaims) return;
  const claims = world.claims.filter(({ metadata }) => !metadata.deletionTimestamp);
  assert.equal(claims.length, names.length + world.spec.data.replicas);
}

test('the members follow random changes, with no restart and no PVC of a member deleted', () => {
  const done = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const random = new SeededRandom(seed);
    const model = new MembershipModel();
    const templates = templatesOf(model);
    for (let step = 0; step < STEPS; step += 1) {
      disturb(model, random);
      if (random.below(4) > 0) model.reconcile(random.below(8) === 0);
      if (random.below(3) > 0) model.stepSet();
      if (random.below(3) > 0) model.stepProphet();
      assert.equal(templatesOf(model), templates, `Seed ${seed} changed a pod template`);
    }
    model.reconcile(true);
    if (seed % 2 === 0) {
      model.recreate();
      model.spec = { ...model.spec, prophet: { replicas: 1 + 2 * random.below(3) } };
    }
    converge(model);
    assertMatchesSpec(model);
    if (seed % 2 === 1) assert.equal(templatesOf(model), templates);
    for (const type of model.done) done.add(type);
  }
  assert.deepEqual([...done].sort(), [
    'add-member',
    'delete-claim',
    'remake-pod',
    'remove-member',
    'replace-member',
  ]);
});

test('an undisturbed Prophet keeps its majority on the way from 3 to 1 to 5 to 3 members', () => {
  const model = new MembershipModel();
  for (const replicas of [1, 5, 3]) {
    model.spec = { prophet: { replicas } };
    for (let round = 0; round < 16; round += 1) {
      model.reconcile();
      model.stepSet();
      model.stepProphet();
      assert.ok(model.hasMajority());
    }
    assertMatchesSpec(model);
  }
});
