import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OLDEST_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { NO_FACTS } from '../../../src/lib/kernel/cluster/membership.ts';
import { DiskFaultError } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NO_ID } from '../../../src/lib/kernel/ids.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import type {
  PeerRequestInit,
  PeerResponse,
} from '../../../src/lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import {
  claimMember,
  type ProphetStartOptions,
  waitUntilMayVote,
} from '../../../src/node/integrity/disk-identity/prophet-start.ts';
import { AddressBook } from '../../../src/node/prophet/client/address-book.ts';
import { Scheduler } from '../../sim/world/scheduler.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { NodeCluster } from './node-cluster.ts';

type History = 'none' | 'some' | 'away';

/** The two other members, and what Prophet's leader would say; undefined when nobody leads. */
interface Others {
  b: History;
  c: History;
  leader: boolean | undefined;
  /** Who remembers another disk of the member that starts. */
  readonly remembers?: 'b' | 'c';
}

class Start {
  readonly scheduler = new Scheduler();
  readonly others: Others;
  /** Who was told of the member's disk. */
  readonly introducedTo = new Set<string>();
  result: 'waiting' | 'votes' | string = 'waiting';

  constructor(others: Others) {
    this.others = others;
  }

  options(): ProphetStartOptions {
    const names = ['a', 'b', 'c'];
    return {
      clock: new SimulatedClock({ scheduler: this.scheduler }),
      observer: NOOP_OBSERVER,
      addressBook: new AddressBook(names.map((name) => ({ name, address: `${name}:1` }))),
      transport: { call: (address, { request }) => this.#answer(address, request) },
      prophet: {
        probeMember: () => {
          const { leader } = this.others;
          if (leader !== undefined) return Promise.resolve({ hasTakenPart: leader });
          return Promise.reject(new MatrixError('UNAVAILABLE', 'Nobody leads'));
        },
      },
      name: 'a',
      identity: {
        nonce: Buffer.alloc(16, 1),
        start: { incarnation: 1, earlier: [] },
        facts: NO_FACTS,
      },
      knowsCluster: () => false,
      isStopped: () => false,
    };
  }

  async run(work: (options: ProphetStartOptions) => Promise<void>, ms = 3000): Promise<string> {
    work(this.options()).then(
      () => {
        this.result = 'votes';
      },
      (error: unknown) => {
        this.result = error instanceof DiskFaultError ? error.fault : String(error);
      },
    );
    await this.scheduler.run({ untilMs: this.scheduler.now() + ms });
    return this.result;
  }

  async #answer(address: string, request: PeerRequestInit['request']): Promise<PeerResponse> {
    const member = address.startsWith('b') ? 'b' : 'c';
    const history = this.others[member];
    if (history === 'away') throw new MatrixError('UNAVAILABLE', 'Not there');
    const isIntroduced = request?.case === 'probeReplica' && request.value.memberName === 'a';
    if (isIntroduced) this.introducedTo.add(member);
    const hasOtherDisk = isIntroduced && this.others.remembers === member;
    const nothing = {
      isLeftBehind: false,
      shard: undefined,
      durableGeneration: 0,
      isBusy: false,
      isCrowded: false,
      clusterOptions: {},
      supportedVersion: 0,
      clusterVersion: 0,
    };
    const value = { hasHistory: history === 'some', hasOtherDisk, ...nothing };
    return { response: { case: 'probeReplica', value } };
  }
}

test('a founder with an empty disk waits until all founders have shown that they are new', async () => {
  const start = new Start({ b: 'none', c: 'away', leader: undefined });
  assert.equal(await start.run(waitUntilMayVote), 'waiting');
  start.others.c = 'none';
  await start.scheduler.run({ untilMs: start.scheduler.now() + 3000 });
  assert.equal(start.result, 'votes');
});

test('founders that lose their disks form no second cluster while a survivor is known or down', async () => {
  const cases = [
    { lost: ['n1', 'n2'], down: ['n3', 'n4'] },
    { lost: ['n1', 'n2', 'n3'], down: [] },
    // No version shows that this cluster exists.
    { lost: ['n1', 'n2', 'n3'], down: [], config: { supportedVersion: OLDEST_CLUSTER_VERSION } },
    // Only the first founder meets the survivor.
    {
      lost: ['n1', 'n2', 'n3'],
      down: [],
      later: ['n4'],
      config: { supportedVersion: OLDEST_CLUSTER_VERSION },
    },
  ];
  for (const { lost, down, later = [], config = {} } of cases) {
    const cluster = await NodeCluster.start(4, { configOf: () => config });
    await cluster.run(3000);
    for (const name of [...lost, ...down]) cluster.kill(name);
    for (const name of lost) {
      await cluster.killAndRestart(name, new MemoryState());
      await cluster.run(3000);
      for (const survivor of later.splice(0)) cluster.kill(survivor);
    }
    await cluster.run(10_000);
    for (const name of lost) {
      const { admin } = cluster.member(name).node;
      assert.deepEqual(
        [admin.health().isReady, admin.storeId],
        [false, NO_ID],
        `${name} of ${lost}`,
      );
    }
    assert.deepEqual(cluster.failures, []);
  }
});

test('a member with an empty disk must ask the leader if any other member has a history', async () => {
  const start = new Start({ b: 'none', c: 'some', leader: undefined });
  assert.equal(await start.run(waitUntilMayVote), 'waiting');
  start.others.leader = false;
  await start.scheduler.run({ untilMs: start.scheduler.now() + 3000 });
  assert.equal(start.result, 'votes');
});

test('a member that has participated before never votes from an empty disk', async () => {
  const start = new Start({ b: 'some', c: 'some', leader: true });
  assert.equal(await start.run(waitUntilMayVote), 'forgottenMember');
});

test('a member does not vote until enough others have recorded its disk', async () => {
  const first = new Start({ b: 'none', c: 'none', leader: undefined });
  await first.run(waitUntilMayVote);
  assert.deepEqual([...first.introducedTo], ['b', 'c']);
  // One of two could be the only one who remembers an earlier disk.
  const late = new Start({ b: 'some', c: 'away', leader: false });
  assert.equal(await late.run(waitUntilMayVote), 'waiting');
  late.others.c = 'some';
  await late.scheduler.run({ untilMs: late.scheduler.now() + 3000 });
  assert.equal(late.result, 'votes');
});

test('a member whose lost disk had voted is recognized before any leader knows of it', async () => {
  for (const remembers of ['b', 'c'] as const) {
    const start = new Start({ b: 'some', c: 'some', leader: false, remembers });
    assert.equal(await start.run(waitUntilMayVote), 'forgottenMember');
  }
  const early = new Start({ b: 'none', c: 'none', leader: undefined, remembers: 'c' });
  assert.equal(await early.run(waitUntilMayVote), 'forgottenMember');
});

test('claimMember() retries until a leader responds, and rejects a second disk', async () => {
  const start = new Start({ b: 'some', c: 'some', leader: undefined });
  assert.equal(await start.run(claimMember), 'waiting');
  start.others.leader = false;
  await start.scheduler.run({ untilMs: start.scheduler.now() + 3000 });
  assert.equal(start.result, 'votes');
  const second = new Start({ b: 'some', c: 'some', leader: true });
  assert.equal(await second.run(claimMember), 'forgottenMember');
});
