import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { NO_FACTS } from '../../../src/lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { PeerRequestInit } from '../../../src/lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { Introductions } from '../../../src/node/integrity/disk-identity/introductions.ts';
import { MemberDisks } from '../../../src/node/integrity/disk-identity/member-disks.ts';
import { OwnIdentity } from '../../../src/node/integrity/disk-identity/own-identity.ts';
import { AddressBook } from '../../../src/node/prophet/client/address-book.ts';
import { Scheduler } from '../../sim/world/scheduler.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';

type Member = 'remembers' | 'knows better' | 'refuses' | 'silent' | MemberDisks;

const NONCE = Buffer.alloc(16, 1);

/** Node a, which starts again, and what the members b and c do when they are asked. */
class Start {
  readonly scheduler = new Scheduler();
  readonly clock = new SimulatedClock({ scheduler: this.scheduler });
  readonly asked: string[] = [];
  readonly fatal: unknown[] = [];
  readonly identity: OwnIdentity;
  readonly introductions: Introductions;
  members: Readonly<Record<string, Member>>;

  constructor(members: Readonly<Record<string, Member>>, earlier = [3], incarnation = 4) {
    this.members = members;
    const names = ['a', 'b', 'c'];
    const ident = {
      clusterId: 'c',
      name: 'a',
      nonce: NONCE,
      facts: NO_FACTS,
      storeId: 1,
    };
    this.identity = new OwnIdentity({
      ident: { ...ident, incarnation, earlier },
      clock: this.clock,
      random: new SeededRandom(1),
      transport: { identify: () => {} },
      write: async () => {},
    });
    this.introductions = new Introductions({
      clock: this.clock,
      transport: {
        call: (address, { request }, { deadline }) => this.#answer(address, request, deadline),
      },
      addressBook: new AddressBook(names.map((name) => ({ name, address: name }))),
      identity: this.identity,
      name: 'a',
      isMember: () => true,
      onLeftBehind: (error) => this.fatal.push(error),
    });
  }

  /** How the first round ends within so much time. */
  async begin(withinMs: number): Promise<string> {
    let end = 'waits';
    this.introductions.begin().then(
      () => {
        end = 'takes part';
      },
      (error: unknown) => {
        end = error instanceof MatrixError ? error.code : String(error);
      },
    );
    await this.scheduler.run({ untilMs: this.scheduler.now() + withinMs });
    return end;
  }

  async #answer(
    address: string,
    request: PeerRequestInit['request'],
    deadline: number,
  ): Promise<never> {
    assert.ok(request?.case === 'probeReplica');
    this.asked.push(address);
    const member = this.members[address];
    if (member === 'silent') {
      await sleep(this.clock, deadline - this.clock.now());
      throw new MatrixError('TIMEOUT', 'No response');
    }
    if (member === 'refuses') throw new MatrixError('UNAVAILABLE', 'Nobody listens');
    const nothing = { hasHistory: true, hasOtherDisk: false, shard: undefined };
    const { incarnation = 0, earlierIncarnations = [] } = request.value;
    const isLeftBehind =
      member instanceof MemberDisks
        ? (await record(member, incarnation, earlierIncarnations)) === 'left-behind'
        : member === 'knows better';
    const value = { ...nothing, isLeftBehind };
    return { response: { case: 'probeReplica', value } } as never;
  }
}

function newDisks(): MemberDisks {
  const engine = new MemoryEngine();
  return new MemberDisks({ clusterId: 'c', engine, write: (all) => engine.write(all) });
}

function record(disks: MemberDisks, incarnation: number, earlier: readonly number[]) {
  const member = { name: 'a', nonce: NONCE, start: { incarnation, earlier } };
  return disks.remember(member, { isAtOwnAddress: true });
}

test('a node participates once every Prophet member has responded or is unreachable', async () => {
  assert.equal(await new Start({ b: 'remembers', c: 'refuses' }).begin(1), 'takes part');
  const slow = new Start({ b: 'remembers', c: 'silent' });
  assert.equal(await slow.begin(500), 'waits');
  assert.equal(await new Start({ b: 'remembers', c: 'silent' }).begin(1_100), 'takes part');
});

test('a new data directory cannot be a copy, and waits for no member', async () => {
  const start = new Start({ b: 'silent', c: 'silent' }, []);
  assert.equal(await start.begin(1), 'takes part');
  assert.deepEqual(start.asked, []);
});

test('a node does not participate if a member knows a later incarnation of it', async () => {
  assert.equal(await new Start({ b: 'remembers', c: 'knows better' }).begin(1), 'LEFT_BEHIND');
});

test('a rejected copy does not lock out the original at a member that was down', async () => {
  const members = { b: newDisks(), c: newDisks() };
  await record(members.b, 10, []);
  await record(members.c, 20, [10]);
  assert.equal(await new Start(members, [10], 25).begin(1), 'LEFT_BEHIND');
  assert.equal(await new Start(members, [20, 10], 30).begin(1), 'takes part');
});

test('the members that respond record a start before the node participates', async () => {
  const b = newDisks();
  assert.equal(await new Start({ b, c: 'silent' }, [10], 20).begin(1_100), 'takes part');
  assert.equal(await record(b, 25, [10]), 'left-behind');
});

test('unreachable members are asked again, and all members after a new incarnation', async () => {
  const start = new Start({ b: 'remembers', c: 'refuses' });
  await start.begin(1);
  assert.deepEqual(start.asked.splice(0), ['b', 'c', 'b']);
  start.members = { b: 'remembers', c: 'remembers' };
  start.identity.startRenewing();
  start.introductions.start();
  await start.scheduler.run({ untilMs: 30_000 });
  assert.deepEqual(start.asked.splice(0), ['c']);
  start.members = { b: 'knows better', c: 'remembers' };
  await start.scheduler.run({ untilMs: 70_000 });
  assert.deepEqual(start.asked, ['b', 'c']);
  assert.equal(start.fatal.length, 1);
  start.introductions.close();
  start.identity.close();
});
