// Creates a keyspace during the faults and runs its clients, while tenants create and delete its
// neighbours. After healing, leases must end, watches catch up, and all replicas respond alike.

import type { KeyspaceStatus } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance, fork } from '../../../src/lib/kernel/random.ts';
import { Event_EventType } from '../../../src/lib/wire/gen/etcd/mvcc_pb.ts';
import { KV, Lease, TxnRequest, TxnResponse } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { TTL_SECONDS_MIN } from '../../../src/node/features/etcd/etcd-limits.ts';
import { isRejection } from '../clients/rejections.ts';
import { findAllDamage } from '../faults/disk-corruption.ts';
import { readProphet } from '../invariants/disk-inspection.ts';
import { loadKeyspace } from '../invariants/keyspace-records.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { Term } from '../watches/lifetimes.ts';
import { pick } from '../watches/node-calls.ts';
import { MAX_REPLICAS } from '../world/real-node.ts';
import { administer, callEtcd, type Ending, type EtcdClient, recode } from './etcd-calls.ts';
import { KeyspaceHistory } from './keyspace-history.ts';
import { KeyspaceWatcher, type WatcherOptions } from './keyspace-watcher.ts';
import { show } from './model.ts';
import { ALL_KEYS, drawRequest, drawSmallWrite } from './requests.ts';
import { Tenant } from './tenant.ts';

export interface KeyspaceSettings {
  /** When the first keyspace is created. */
  readonly fromMs: number;
  /** The longest pause of a client between two calls. */
  readonly pauseMsMax: number;
  readonly hasLargeValues: boolean;
}

const KEYSPACE = 'main';
/** Creating an earlier name splits the shard of a later one. */
const NEIGHBOURS = ['early', 'later', 'next'];
const WRITERS = 3;
const BURST_WRITES_MAX = 6;
/** A burst has as many calls as a writer sends between this many pauses. */
const BURST_PAUSES = 3;
const LEASE_HOLDERS = 2;
const WATCHERS = 2;
const FIRST_CHANGE = 2;
/** The leader trims the history 2 s after a compaction. */
const COMPACTION_MS_MAX = 5_000;
const NEIGHBOUR_DELAY_MS_MAX = 3_000;
/** A TTL and the grace period of a new leader, or two rounds of periodic progress. */
const LATE_MS_MAX = 15_000;
const TRANSFER_MS = 2_000;
const RETRY_MS = 200;

export class KeyspaceClients implements Actor {
  #client: EtcdClient;
  readonly #settings: KeyspaceSettings;
  readonly #history: KeyspaceHistory;
  readonly #watchers: KeyspaceWatcher[] = [];
  readonly #end = new AbortController();
  #isHealed = false;
  #isDone = false;

  constructor(context: ActorContext, settings: KeyspaceSettings) {
    this.#client = { ...context, keyspace: KEYSPACE };
    this.#settings = settings;
    this.#history = new KeyspaceHistory(() => context.scheduler.now());
  }

  start(): void {
    this.#spawn(this.#run());
  }

  leave(): void {
    this.#isHealed = true;
  }

  isDone(): boolean {
    return this.#isDone;
  }

  async settle(): Promise<void> {
    const history = this.#history;
    for (const target of this.#client.world.targets()) {
      const client = { ...this.#client, node: target.name };
      const serves = async () => target.isLost() || (await this.#readAll(client, 0));
      await this.#within(`${target.name} serves no range`, serves);
    }
    for (let replica = 0; replica < MAX_REPLICAS; replica += 1) {
      const problem = `Replica ${replica} does not lead with an index that a disk has`;
      await this.#within(problem, () => this.#servesStoredIndex(replica));
    }
    // The history is trimmed by now, but must still have the changes of the compacted revision.
    this.#watch({ allFrom: Math.max(FIRST_CHANGE, history.floor.compacted) });
    await this.#within('A watch stays behind', async () =>
      this.#watchers.every((one) => one.hasReached(history.floor.revision)),
    );
    this.#end.abort();
    history.check();
    for (const watcher of this.#watchers) watcher.check();
    const leased = [...(history.states.at(-1)?.values() ?? [])].find(({ lease }) => lease !== 0n);
    if (leased !== undefined) violated(`The key ${show(leased)} outlives its lease`);
  }

  async #run(): Promise<void> {
    const { clock } = this.#client;
    await sleep(clock, this.#settings.fromMs);
    const tenants = Promise.all(
      this.#several(NEIGHBOURS.length).map(async (own, at) => {
        await sleep(clock, own.random.below(NEIGHBOUR_DELAY_MS_MAX) * at);
        await new Tenant({ ...own, keyspace: NEIGHBOURS.at(-at) ?? '' }).run(() => this.#isHealed);
      }),
    );
    this.#spawn(tenants);
    // The model starts at revision 1. A keyspace starts higher if the first native shard is
    // unavailable when it is created, and its name then never starts lower.
    for (let count = 2; (await this.#create()) > 1; count += 1)
      this.#client = { ...this.#client, keyspace: `${KEYSPACE}-${count}` };
    if (!this.#isHealed) this.#client.world.count('keyspace created during the faults');
    this.#watch({ allFrom: FIRST_CHANGE });
    for (let count = 0; count < WATCHERS; count += 1) this.#watch({});
    const { pauseMsMax } = this.#settings;
    await Promise.all([
      tenants,
      ...this.#repeat(WRITERS, pauseMsMax, (own) => this.#transact(own)),
      ...this.#repeat(1, BURST_PAUSES * pauseMsMax, (own) => this.#burst(own)),
      ...this.#repeat(LEASE_HOLDERS, pauseMsMax, (own) => this.#holdLease(own)),
      ...this.#repeat(1, COMPACTION_MS_MAX, (own) => this.#compact(own)),
    ]);
    await this.#within('An abandoned lease does not end', async () => {
      const listed = await callEtcd(this.#client, Lease.methods.leaseLeases, {});
      return listed.type === 'ok' && listed.result.leases.length === 0;
    });
    this.#isDone = true;
  }

  /** Returns the first revision. */
  async #create(): Promise<number> {
    const { clock, keyspace: name } = this.#client;
    const request = { name, retentionMs: 0 };
    for (; ; await sleep(clock, RETRY_MS)) {
      const created = await administer(this.#client, (all, limit) => all.create(request, limit));
      const exists = created.type !== 'ok' && created.failure === 'keyspaceExists';
      const status = exists ? await this.#status() : created;
      if (status.type === 'ok') return status.result.revision;
    }
  }

  #status(): Promise<Ending<KeyspaceStatus>> {
    return administer(this.#client, (all, limit) => all.status(this.#client.keyspace, limit));
  }

  #watch(options: Pick<WatcherOptions, 'allFrom'>): void {
    const watcher = new KeyspaceWatcher({
      ...this.#client,
      ...options,
      random: fork(this.#client.random),
      history: this.#history,
      isHealed: () => this.#isHealed,
      signal: this.#end.signal,
    });
    this.#watchers.push(watcher);
    this.#spawn(watcher.run());
  }

  async #transact(client: EtcdClient): Promise<void> {
    const { random } = client;
    await this.#send(client, drawRequest({ ...this.#settings, random, history: this.#history }));
  }

  /** Small writes that reach one node together, which sends all but the first as a group. */
  async #burst(client: EtcdClient): Promise<void> {
    const { random, world } = client;
    const atOneNode = { ...client, node: pick(random, world.targets()).name };
    const length = between(random, 3, BURST_WRITES_MAX);
    const drawn = Array.from({ length }, () => drawSmallWrite({ random, history: this.#history }));
    await Promise.all(drawn.map((request) => this.#send(atOneNode, { request, reads: [] })));
  }

  async #readAll(client: EtcdClient, revision: number): Promise<boolean> {
    const success = [{ request: { case: 'requestRange', value: { ...ALL_KEYS, revision } } }];
    const request = recode(TxnRequest, { success });
    return await this.#send(client, { request, reads: revision > 0 ? [revision] : [] });
  }

  async #send(client: EtcdClient, drawn: ReturnType<typeof drawRequest>): Promise<boolean> {
    const { floor } = this.#history;
    const ending = await sendRequest(client, drawn.request);
    const outcome = ending.type === 'ok' ? ending.result.header?.revision : ending.failure;
    client.scheduler.record(`keyspace call after ${floor.revision}: ${ending.type} ${outcome}`);
    client.world.count(`keyspace call ${ending.type}`);
    this.#history.add({ ...drawn, floor, ending });
    return ending.type === 'ok';
  }

  /** It stays within the known changes, so that the complete watch can always resume. */
  async #compact(client: EtcdClient): Promise<void> {
    const history = this.#history;
    const { floor, changes, known } = history;
    const lastDelete = changes.findLastIndex((ofRevision) =>
      ofRevision.every(({ type }) => type === Event_EventType.DELETE),
    );
    const revision = pick(client.random, [known, lastDelete, lastDelete]);
    if (revision < 1) return;
    history.compactedMax = Math.max(history.compactedMax, revision);
    const ending = await callEtcd(client, KV.methods.compact, { revision });
    client.scheduler.record(`keyspace compaction to ${revision}: ${ending.type}`);
    if (ending.type !== 'ok') {
      requireFailure(ending, 'compacted');
      return;
    }
    if (revision <= floor.compacted) violated(`Revision ${revision} is compacted twice`);
    history.saw(ending.result.header?.revision, floor);
    history.floor = { ...history.floor, compacted: revision };
  }

  /** Renews a lease a few times, sometimes too late, and then revokes or abandons it. */
  async #holdLease(client: EtcdClient): Promise<void> {
    const { clock, random, scheduler, world } = client;
    const { leaseGrant, leaseKeepAlive, leaseRevoke } = Lease.methods;
    let sentMs = scheduler.now();
    const granted = await callEtcd(client, leaseGrant, { TTL: TTL_SECONDS_MIN });
    if (granted.type !== 'ok') return requireFailure(granted);
    const { ID } = granted.result;
    const term = new Term(TTL_SECONDS_MIN * 1000);
    term.extend(sentMs);
    this.#history.leases.set(ID, term);
    while (!this.#isHealed && chance(random, 3, 4)) {
      await sleep(clock, between(random, 1, 1.2 * term.ttlMs));
      sentMs = scheduler.now();
      const renewed = await callEtcd(client, leaseKeepAlive, { ID });
      if (renewed.type !== 'ok') requireFailure(renewed);
      else if (renewed.result.TTL > 0) term.extend(sentMs);
      else {
        world.count('keyspace lease expired');
        return term.ended(scheduler.now());
      }
    }
    if (chance(random, 1, 2)) return;
    sentMs = scheduler.now();
    const revoked = await callEtcd(client, leaseRevoke, { ID });
    if (revoked.type !== 'fail') return term.release(sentMs);
    requireFailure(revoked, 'leaseNotFound');
    if (revoked.failure !== undefined) term.ended(scheduler.now());
  }

  /** The replica's index must equal the one that a restart would load. */
  async #servesStoredIndex(replica: number): Promise<boolean> {
    const { world, clock, random } = this.#client;
    const located = await this.#status();
    const endpoint = pick(random, world.targets()).endpoint();
    if (located.type !== 'ok' || endpoint?.admin === undefined) return false;
    const { shardId } = located.result;
    const disks = world.writtenDisks();
    const { shards } = await readProphet(disks, await findAllDamage(disks));
    const { storeId } = must(shards.get(shardId)?.replicas[replica], 'Prophet knows the replica');
    const limit = { deadline: endpoint.clock.now() + TRANSFER_MS };
    const transfer = endpoint.admin.transferLeader({ shardId, storeId }, limit);
    const isLeading = transfer.then(() => true, isNotTransferred);
    if (!(await Promise.race([isLeading, sleep(clock, TRANSFER_MS)]))) return false;
    const served = await this.#status();
    if (served.type !== 'ok') return false;
    const { revision, compactedRevision, sizeBytes, liveBytes, keys } = served.result;
    if (!(await this.#readAll(this.#client, compactedRevision))) return false;
    for (const disk of disks.values()) {
      const { state, revisions } = await loadKeyspace(disk, shardId);
      const { charged, live } = revisions;
      const loaded = [state.revision, charged.sizeBytes, live.sizeBytes, revisions.keys];
      if (show(loaded) === show([revision, sizeBytes, liveBytes, keys])) return true;
    }
    return false;
  }

  async #within(problem: string, isGood: () => Promise<boolean>): Promise<void> {
    const { clock } = this.#client;
    for (const endMs = clock.now() + LATE_MS_MAX; !(await isGood()); await sleep(clock, RETRY_MS))
      if (clock.now() > endMs) violated(`${problem}, for ${LATE_MS_MAX} ms after all was healed`);
  }

  #repeat(
    clients: number,
    pauseMsMax: number,
    act: (client: EtcdClient) => Promise<void>,
  ): Promise<void>[] {
    return this.#several(clients).map(async (own) => {
      while (!this.#isHealed) {
        await act(own);
        await sleep(own.clock, between(own.random, 1, pauseMsMax));
      }
    });
  }

  #several(length: number): EtcdClient[] {
    return Array.from({ length }, () => ({ ...this.#client, random: fork(this.#client.random) }));
  }

  #spawn(task: Promise<unknown>): void {
    task.catch((error: unknown) => this.#client.scheduler.fail(error));
  }
}

/** Sends a single operation through its own method. */
async function sendRequest(client: EtcdClient, request: TxnRequest): Promise<Ending<TxnResponse>> {
  const { range, put, deleteRange, txn } = KV.methods;
  const only = request.compare.length === 0 ? request.success[0]?.request : undefined;
  const wrap = (type: string, ending: Ending<Pick<TxnResponse, 'header'>>): Ending<TxnResponse> => {
    if (ending.type !== 'ok') return ending;
    const { result: value } = ending;
    const responses = [{ response: { case: type, value } }];
    const result = recode(TxnResponse, { header: value.header, succeeded: true, responses });
    return { type: 'ok', result };
  };
  switch (only?.case) {
    case 'requestRange':
      return wrap('responseRange', await callEtcd(client, range, only.value));
    case 'requestPut':
      return wrap('responsePut', await callEtcd(client, put, only.value));
    case 'requestDeleteRange':
      return wrap('responseDeleteRange', await callEtcd(client, deleteRange, only.value));
    default:
      return await callEtcd(client, txn, request);
  }
}

/** Only faults and this failure may prevent the call. */
function requireFailure({ failure }: { readonly failure?: unknown }, allowed?: string): void {
  if (failure !== undefined && failure !== allowed) violated(`A call fails with ${failure}`);
}

function isNotTransferred(error: unknown): false {
  if (!isRejection(error)) throw error;
  return false;
}
