// Scenarios in which a reader keeps its snapshots open.

import { Client } from '../../../src/client/client.ts';
import type { Snapshot } from '../../../src/client/snapshot.ts';
import type { PolicyChange } from '../../../src/lib/auth/policy-service.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { fork } from '../../../src/lib/kernel/random.ts';
import { isRejection } from '../clients/rejections.ts';
import { violated } from '../invariants/violation.ts';
import type { ActorContext } from '../simulation.ts';
import { openClient } from '../watches/node-calls.ts';
import { actorOf } from './progress.ts';
import type { TargetedScenario } from './targeted-scenario.ts';

const FAULTS_MS = 15_000;
const QUIET = { keys: 1, clients: 1, pauseMsMax: 1_000, faultsMs: FAULTS_MS };
/** Every process stores a value of this size in a blob file. */
const VALUE_BYTES = 2_100;
/** Longer than the interval of checkpoints, with the collection that follows. */
const SETTLE_MS = 2_500;
/** Short of space, but not yet full. */
const SHORT_PERCENT = 88;
const SNAPSHOTS_MAX = 64;

/** A snapshot keeps its values, until they take space that writers need. */
const retainValues = actorOf(async ({ context }) => {
  const { clock, world } = context;
  const client = openClient(context);
  const keys = ['~a/1', '~a/2', '~a/3', '~a/4'];
  const overwrite = async (text: string): Promise<void> => {
    for (const key of keys) await client.put(key, text.padEnd(VALUE_BYTES));
    await sleep(clock, SETTLE_MS);
  };
  await overwrite('old');
  const retaining = await client.snapshot({ prefix: '~a/' });
  const empty = await client.snapshot({ prefix: '~a0' });
  await overwrite('new');
  const items = await retaining.getMany(keys).catch(() => [undefined]);
  if (items.some((item) => item?.text.trim() !== 'old')) violated('A snapshot has lost a value');
  for (const { name: node } of world.targets())
    world.inject({ type: 'fill-disk', node, percent: SHORT_PERCENT, forMs: SETTLE_MS });
  await sleep(clock, SETTLE_MS);
  if (!(await isEnded(retaining, '~a/1'))) violated('A snapshot keeps space that writers need');
  if (await isEnded(empty, '~a0')) violated('A snapshot that retains nothing was ended');
  await client.close();
});

/** One user opens all the snapshots that it can get, and another still gets one. */
const hoardSnapshots = actorOf(async ({ context }) => {
  const [greedy, other] = [await addUser(context, 'greedy'), await addUser(context, 'other')];
  const open = (client: Client): Promise<boolean> =>
    client.snapshot({ prefix: '~a/', timeoutMs: 1_000 }).then(
      () => true,
      (error: unknown) => (isRejection(error) ? false : Promise.reject(error)),
    );
  await Promise.all(Array.from({ length: 2 * SNAPSHOTS_MAX }, () => open(greedy)));
  if (!(await open(other))) violated('One user holds all snapshots');
  await Promise.all([greedy.close(), other.close()]);
});

export const GREEDY_READER_SCENARIOS = {
  'retaining-snapshots': {
    scene: { ...QUIET, actors: [retainValues] },
    strikes: [[]],
    gapMsMax: FAULTS_MS,
  },
  'hoarded-snapshots': {
    scene: { ...QUIET, auth: true, actors: [hoardSnapshots] },
    strikes: [[]],
    gapMsMax: FAULTS_MS,
  },
} satisfies Readonly<Record<string, TargetedScenario>>;

async function isEnded(snapshot: Snapshot, key: string): Promise<boolean> {
  try {
    await snapshot.get(key);
    return false;
  } catch (error) {
    if (!isRejection(error) || !/short of space/.test(error.text)) throw error;
    return true;
  }
}

/** Returns a client of a new user who may read all keys. */
async function addUser({ world, clock, random }: ActorContext, name: string): Promise<Client> {
  const target = must(world.targets()[0], 'The cluster has nodes');
  const endpoint = must(target.endpoint(), 'The node is running');
  const policy = must(endpoint.policy, 'The node is a real one');
  const call = { deadline: endpoint.clock.now() + 10_000 };
  const changes: readonly PolicyChange[] = [
    { type: 'grant-permissions', role: { name, permissions: [{ type: 'read', prefix: EMPTY }] } },
    { type: 'grant-roles', user: { name, roles: [name] } },
  ];
  for (const change of changes) await policy.change(change, call);
  const request = { user: name, description: '', ttlMs: 3_600_000 };
  const { secret: token } = await policy.createToken(request, call);
  const ports = { clock, random: fork(random), dial: world.dialFrom(target.name) };
  return new Client(ports, { endpoints: [target.name], token });
}
