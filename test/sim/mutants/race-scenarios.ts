// Scenarios for consistent reads and range checks (ADR 0066). Each is a list of scripted races,
// because their windows last only milliseconds.

import { Client } from '../../../src/client/client.ts';
import type { Item } from '../../../src/client/item.ts';
import type { Transaction } from '../../../src/client/transaction.ts';
import { READ_RANGES_MAX } from '../../../src/lib/api/kv/reads.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { promised } from '../../../src/lib/kernel/promised.ts';
import { checkOfPage } from '../../../src/lib/wire/range-digest.ts';
import { violated } from '../invariants/violation.ts';
import { FAST, Race, SLOW, scanOf } from '../reads/race.ts';
import { READ_KINDS, ReadClients } from '../reads/read-clients.ts';
import { statesOf, statesOfItems, toWrite } from '../reads/recorded-calls.ts';
import type { Scene } from '../scenario.ts';
import { callNode, openClient } from '../watches/node-calls.ts';
import { SIX } from '../world/topologies.ts';
import { forbidLockTimeouts } from './lock-timeouts.ts';
import { actorOf } from './progress.ts';
import type { TargetedScenario } from './targeted-scenario.ts';

type Script = (race: Race) => Promise<unknown>;

const TTL_MS = 300;
/** Enough for a hold, or for the two transactions that are older than the reservation. */
const LATE_MS_MAX = 700;
/** Keeps a contended key locked nearly all the time. */
const SLOW_COMMIT_MS = 150;
const CONTENDED_MS_MAX = 1_500;
/** Each locks 32 ranges in a shard, of the 1,024 that its leader admits. */
const FILLING_TRANSACTIONS = 32;
const IDLE = { keys: 1, clients: 1, pauseMsMax: 300 };

export const RACE_SCENARIOS = {
  /** A shard changes after a read has collected it. */
  'torn-reads': scripted([
    restartJournal,
    deposeDuringRead,
    (race) => race.duringRead(() => race.put(race.a).then(() => race.put(race.b))),
    (race) => race.duringRead(() => race.put(race.b, race.a).then(() => race.get(race.a))),
    readBeyondView,
    expireDuringRead,
    lockDuringRead,
    (race) =>
      race.duringRead(() => race.split(race.afterA).then(() => race.put(race.afterA, race.b))),
    ...Array.from({ length: 12 }, (_, ms) => (race: Race) => writeBeforeRead(race, ms)),
  ]),
  /** A range changes after a transaction has scanned it. */
  phantoms: scripted(
    [
      writeIntoOwnRange,
      appendToScan,
      (race) =>
        race.duringCommit({ scan: scanOf(race.a, race.b), key: race.afterA }, () =>
          race.put(race.a),
        ),
      expireDuringCommit,
      splitDuringCommit,
      mergeDuringCommit,
    ],
    { mergeAfterMs: 200 },
  ),
  /** Readers, writers and expiry compete for keys, and each must get its turn. */
  'held-keys': scripted([
    holdBesideBatch,
    holdAfterProposal,
    expireBesideHolds,
    expireBesideChecks,
    expireBesideRangeLocks,
    readBesideWriters,
  ]),
  /** A page meets a lock or a slow shard, and must neither starve nor end early. */
  'slow-pages': scripted([scanAcrossDelay, scanAcrossLock, scanSlowlyBesideWriters]),
  /** A page meets the locks of two acknowledged batches, which are resolved one by one. */
  'two-locks': scripted([scanAcrossTwoLocks]),
  /** A client breaks the rules, and must get an error instead of a wrong result. */
  'invalid-calls': scripted([reuseStamp, scanWithNegativeLimit]),
  /** Transactions lock the same ranges, and abort each other. */
  'range-conflicts': scripted([contendForRanges], { onBegin: forbidLockTimeouts }),
  /** Transactions that share no key need more range locks than their shards have. */
  'full-lock-tables': scripted([fillLockTables], { onBegin: forbidLockTimeouts }),
} satisfies Readonly<Record<string, TargetedScenario>>;

function scripted(scripts: readonly Script[], settings: Scene = {}): TargetedScenario {
  const actor = actorOf(async ({ context }) => {
    for (const [number, script] of scripts.entries()) {
      const race = new Race(context, number);
      await script(race);
      context.world.delayCalls(undefined);
      race.calls.check();
    }
  });
  const faultsMs = 12_000;
  const cluster = { nodes: SIX, rolesApart: true, called: ['three'] };
  const scene = { ...IDLE, ...cluster, ...settings, actors: [actor], faultsMs };
  return { scene, strikes: [[]], gapMsMax: faultsMs };
}

/** The second attempt of a transaction reads a key that the first has not. */
async function readBeyondView(race: Race): Promise<void> {
  const { a, afterA, b } = race;
  await using client = openClient(race.context);
  let attempts = 0;
  await race.calls.transact(
    async (tx) => {
      attempts += 1;
      const first = await tx.get(a);
      if (attempts <= 2) await race.put(a, b);
      const other = attempts === 1 ? afterA : b;
      return { reads: statesOf([a, other], [first, await tx.get(other)]), writes: [] };
    },
    { ...SLOW, client },
  );
}

async function expireDuringRead(race: Race): Promise<void> {
  await race.putWithTtl(race.a, TTL_MS);
  await race.duringRead(async () => {
    await race.sleep(TTL_MS + 100);
    await race.get(race.a);
    await race.put(race.b);
  });
}

/** Only a resolve that goes to another node can be delayed. */
async function lockDuringRead(race: Race): Promise<void> {
  await race.moveLeader({ key: race.a, to: 'four' });
  await race.moveLeader({ key: race.b, to: 'five' });
  await race.duringRead(() => {
    race.context.world.delayCalls(({ type }) => (type === 'resolve' ? race.sleep(100) : undefined));
    return race.put(race.b, race.a);
  });
}

/** Another read starts a journal at a new leader, after the change. No read may precede it. */
async function restartJournal(race: Race): Promise<void> {
  await race.moveLeader({ key: race.a, to: 'four' });
  await race.duringRead(async () => {
    await race.put(race.a, race.b);
    await race.moveLeader({ key: race.a, to: 'six' });
    await race.get(race.a);
  });
}

/** With the right head start, the write is applied while the leader reads its page. */
async function writeBeforeRead(race: Race, headStartMs: number): Promise<void> {
  const written = race.put(race.a);
  await race.sleep(headStartMs);
  await race.duringRead(() => written.then(() => race.put(race.b)));
}

/**
 * The leader does not hear that its transfer has succeeded. No TTL may precede this race, because
 * the transfer would then wait for a timestamp to replicate.
 */
async function deposeDuringRead(race: Race): Promise<void> {
  const { a, b, calls, context } = race;
  await race.moveLeader({ key: b, to: 'five' });
  await race.moveLeader({ key: a, to: 'four' });
  await race.sleep(50);
  await race.duringRead(async () => {
    for (const from of ['five', 'six'])
      context.world.inject({ type: 'one-way', from, to: 'four', forMs: 200 });
    await race.moveLeader({ key: a, to: 'five' });
    await calls.write([calls.newValue(a), calls.newValue(b)], { ...FAST, node: 'five' });
  });
  await race.sleep(300);
}

async function writeIntoOwnRange(race: Race): Promise<void> {
  const { a, b, calls } = race;
  await calls.commit({ scan: scanOf(a), writes: [calls.newValue(b), calls.newValue(a)] }, FAST);
  await race.get(a);
}

/** A key appears after the last item that a transaction has scanned. */
async function appendToScan(race: Race): Promise<void> {
  const { a, afterA, b, calls } = race;
  const scan = scanOf(a, afterA);
  await using client = openClient(race.context);
  await race.put(a);
  await calls.transact(
    async (tx) => {
      const reads = await statesOfItems(scan, tx.scan(scan.request));
      if (reads.at(-1)?.value === undefined) await race.put(afterA).then(() => race.get(b));
      return { reads, writes: [calls.newValue(b)] };
    },
    { ...SLOW, client },
  );
}

async function expireDuringCommit(race: Race): Promise<void> {
  await race.putWithTtl(race.a, TTL_MS);
  await race.duringCommit({ scan: scanOf(race.a), key: race.b }, async () => {
    await race.sleep(TTL_MS + 100);
    await race.get(race.a);
  });
}

async function splitDuringCommit(race: Race): Promise<void> {
  await race.duringCommit({ scan: scanOf(race.a, race.afterA), key: race.b }, async () => {
    await race.split(race.afterA);
    await race.put(race.afterA);
  });
}

/** The range is in a shard that has just become empty. */
async function mergeDuringCommit(race: Race): Promise<void> {
  const { a, afterA, b } = race;
  await race.put(a);
  await race.split(afterA);
  await race.split(a);
  await race.calls.write([{ key: a }], FAST);
  await race.duringCommit({ scan: scanOf(a), key: b }, async () => {
    await race.sleep(750);
    await race.put(a);
  });
}

/** A younger batch locks one key of the reader, and its commit needs the other. */
async function holdBesideBatch(race: Race): Promise<void> {
  // The coordinator learns that the keys are in two shards.
  await race.put(race.afterA, race.b);
  const held = await hold(race, { key: race.a });
  const written = race.put(race.a, race.b);
  await race.sleep(50);
  await hold(race, { ...held, key: race.b });
  await expectUnchanged(race, held);
  await written;
}

async function holdAfterProposal(race: Race): Promise<void> {
  for (const node of ['four', 'five', 'six'])
    race.context.world.inject({ type: 'stall-disk', node, forMs: 50 });
  const written = race.put(race.a);
  await race.sleep(10);
  const held = await hold(race, { key: race.a });
  await race.sleep(80);
  await expectUnchanged(race, held);
  await written;
}

/** A transaction keeps renewing its hold, and never commits. */
async function expireBesideHolds(race: Race): Promise<void> {
  const { startedAt } = await hold(race, { key: race.afterA });
  await expectExpiry(race, {
    beside: 'holds',
    contend: () => hold(race, { key: race.a, startedAt }).then(() => race.sleep(100)),
  });
}

function expireBesideChecks(race: Race): Promise<void> {
  const check = { type: 'check', key: utf8(race.a), precondition: { type: 'present' } } as const;
  const batch = [toWrite({ key: race.b }), check];
  const contend = () => callNode(race.context, (kv, call) => kv.batch(batch, call), SLOW);
  return expectExpiry(race, { beside: 'checks', contend });
}

function expireBesideRangeLocks(race: Race): Promise<void> {
  const commit = { scan: scanOf(race.a), writes: [{ key: race.b }] };
  const contend = () => race.calls.commit(commit, SLOW);
  return expectExpiry(race, { beside: 'range locks', contend });
}

async function readBesideWriters({ context, a, afterA, b }: Race): Promise<void> {
  const clients = new ReadClients(context, { keys: [a, afterA, b] });
  const stop = keepCalling(() => clients.call('batch', FAST.timeoutMs));
  for (const kind of READ_KINDS) {
    if (!(await clients.call(kind, CONTENDED_MS_MAX))) violated(`Writers starved a ${kind}`);
  }
  await stop();
  clients.check();
}

/** Reads are slow until the node has interrupted a page. A short scan must stay one page. */
async function scanAcrossDelay(race: Race): Promise<void> {
  const { context, a, b, calls } = race;
  const { clock, random, world } = context;
  const ports = { clock, random, dial: world.dialFrom(SLOW.node) };
  await using client = new Client(ports, { endpoints: [SLOW.node], discover: false });
  await race.put(a, b);
  const slowUntilMs = context.scheduler.now() + 6_000;
  world.delayCalls(({ type }) => {
    const isRead = type === 'scan' || type === 'collect';
    return isRead && context.scheduler.now() < slowUntilMs ? race.sleep(300) : undefined;
  });
  const stop = keepCalling(() => race.put(a, b).then(() => race.sleep(100)));
  const scan = scanOf(a, b);
  await calls.record('scan', async () => ({
    reads: await statesOfItems(scan, client.scan({ ...scan.request, timeoutMs: 20_000 })),
  }));
  await stop();
}

async function scanAcrossLock(race: Race): Promise<void> {
  const { context, a, afterA, b } = race;
  await race.put(a);
  context.world.delayCalls(({ type }) => (type === 'commit' ? race.sleep(200) : undefined));
  const written = race.put(b, afterA);
  await race.sleep(100);
  const { request } = scanOf(a, afterA);
  const page = await callNode(context, (kv, call) => kv.scan(request, call), SLOW);
  if (page.type !== 'ok' || page.result.next !== undefined) violated('A lock has ended a page');
  await written;
}

async function scanAcrossTwoLocks(race: Race): Promise<void> {
  const { context, a, afterA, b } = race;
  await race.moveLeader({ key: a, to: 'four' });
  await race.moveLeader({ key: b, to: 'five' });
  const delaysMs = [200, 600];
  context.world.delayCalls(({ type }) =>
    type === 'resolve' ? race.sleep(delaysMs.shift() ?? 0) : undefined,
  );
  await race.put(b, a);
  await race.put(b, afterA);
  await race.calls.page(scanOf(a, afterA), SLOW);
}

/** Each part outlasts the holds of the previous one, so only a shorter page can succeed. */
async function scanSlowlyBesideWriters(race: Race): Promise<void> {
  const { context, a, b } = race;
  await race.put(a, b);
  context.world.delayCalls(({ type }) => (type === 'collect' ? race.sleep(300) : undefined));
  const stop = keepCalling(() => race.put(a).then(() => race.sleep(20)));
  const { request } = scanOf(a, b);
  const dueMs = context.scheduler.now() + SLOW.timeoutMs;
  // Any page ends after half of its timeout.
  const patient = { ...SLOW, timeoutMs: 3 * SLOW.timeoutMs };
  const page = await callNode(context, (kv, call) => kv.scan(request, call), patient);
  if (page.type !== 'ok' || context.scheduler.now() > dueMs)
    violated('Writers starved a slow page');
  await stop();
}

/** Each transaction books a room in three shards if it is free, and otherwise frees it. */
async function contendForRanges({ context }: Race): Promise<void> {
  const prefixes = ['~a/', '~b/', '~c/'];
  const guests = Array.from({ length: 6 }, async (_, guest) => {
    await using client = openClient(context);
    const toggle = async (tx: Transaction, booking: string): Promise<void> => {
      const found: Item[] = [];
      for (const prefix of prefixes) found.push(...(await Array.fromAsync(tx.scan({ prefix }))));
      for (const { key } of found) tx.delete(key);
      if (found.length === 0) for (const prefix of prefixes) tx.put(prefix + guest, booking);
    };
    for (let round = 0; round < 5; round += 1)
      await client.transaction((tx) => toggle(tx, `booking ${round}`));
  });
  await Promise.all(guests);
}

/** Half of the transactions fill the first shard, and the others the second. */
async function fillLockTables(race: Race): Promise<void> {
  const { context } = race;
  const full = Promise.withResolvers<void>();
  const calls = new Map<string, number>();
  let waiting = 0;
  context.world.delayCalls(({ from, type }) => {
    if (type !== 'lock-ranges') return undefined;
    // The two commands of a transaction follow each other, the one for the first shard first.
    const count = (calls.get(from) ?? 0) + 1;
    calls.set(from, count);
    if (count % 2 === Number(from === FAST.node)) return undefined;
    waiting += 1;
    if (waiting === 2 * FILLING_TRANSACTIONS) void race.sleep(50).then(full.resolve);
    return full.promise;
  });
  const commits = Array.from({ length: 2 * FILLING_TRANSACTIONS }, (_, id) => {
    const ranges = Array.from({ length: READ_RANGES_MAX }, (_, at) =>
      checkOfPage(scanOf(`~${at % 2 === 0 ? 'a' : 'b'}/${id}/${at}`).request, { items: [] }),
    );
    const batch = { writes: [toWrite(race.calls.newValue(`~c/${id}`))], ranges };
    return callNode(context, (kv, call) => kv.commit(batch, call), id % 2 === 0 ? FAST : SLOW);
  });
  if ((await Promise.all(commits)).some(({ type }) => type !== 'ok'))
    violated('Transactions that share no key blocked each other');
}

async function reuseStamp(race: Race): Promise<void> {
  const session = { clientId: new Uint8Array(16).fill(0x7f), sequence: 1, acknowledgedBelow: 1 };
  const send = (...keys: readonly string[]) => {
    const writes = keys.map((key) => toWrite(race.calls.newValue(key)));
    return callNode(race.context, (kv, call) => kv.batch(writes, { ...call, session }), FAST);
  };
  await send(race.a, race.afterA);
  if ((await send(race.a)).type === 'ok') violated('A batch got the result of another batch');
}

async function scanWithNegativeLimit(race: Race): Promise<void> {
  await using client = openClient(race.context);
  await race.put(race.a);
  const scan = () => Array.fromAsync(client.scan({ prefix: race.a, limit: -1 }));
  const items = await promised(scan).catch(() => undefined);
  if (items?.length === 0) violated('A scan with a negative limit hid a key');
}

interface Held {
  readonly key: string;
  readonly startedAt?: number | undefined;
  readonly isFound?: boolean | undefined;
}

async function hold({ context }: Race, { key, startedAt }: Held): Promise<Held> {
  const request = { keys: [utf8(key)], ranges: [], keepHolds: true, startedAt };
  const read = await callNode(context, (kv, call) => kv.read(request, call), SLOW);
  if (read.type !== 'ok') return violated('A read failed although no node has');
  return { key, startedAt: read.result.startedAt, isFound: read.result.values[0]?.found };
}

async function expectUnchanged(race: Race, held: Held): Promise<void> {
  if ((await hold(race, held)).isFound !== held.isFound) violated('A write overtook a hold');
}

async function expectExpiry(
  race: Race,
  { beside, contend }: { readonly beside: string; readonly contend: () => Promise<unknown> },
): Promise<void> {
  const { context, a } = race;
  await race.putWithTtl(a, TTL_MS);
  context.world.delayCalls(({ type }) =>
    type === 'commit' ? race.sleep(SLOW_COMMIT_MS) : undefined,
  );
  const stop = keepCalling(contend);
  await race.sleep(TTL_MS + LATE_MS_MAX);
  const got = await callNode(context, (kv, call) => kv.get(utf8(a), call), FAST);
  if (got.type !== 'ok' || got.result.found)
    violated(`A key outlives its TTL by ${LATE_MS_MAX} ms beside ${beside}`);
  await stop();
}

/** Starts two clients that never pause, and returns the function that stops them. */
function keepCalling(call: () => Promise<unknown>): () => Promise<unknown> {
  let isStopped = false;
  const repeat = async (): Promise<void> => {
    while (!isStopped) await call();
  };
  const clients = Promise.all([repeat(), repeat()]);
  return () => {
    isStopped = true;
    return clients;
  };
}
