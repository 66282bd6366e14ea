import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../src/kernel/errors.ts';
import { NO_FACTS } from '../../src/kernel/membership.ts';
import { SeededRandom } from '../../src/kernel/random.ts';
import { AddressBook } from '../../src/node/cluster/address-book.ts';
import { Introductions } from '../../src/node/identity/introductions.ts';
import { OwnIdentity } from '../../src/node/identity/own-identity.ts';
import { Scheduler } from '../sim/world/scheduler.ts';
import { SimulatedClock } from '../sim/world/simulated-clock.ts';

type Member = 'remembers' | 'knows better' | 'refuses' | 'silent';

/** Node a, which starts again, and what the members b and c do when they are asked. */
class Start {
  readonly scheduler = new Scheduler();
  readonly clock = new SimulatedClock({ scheduler: this.scheduler });
  readonly asked: string[] = [];
  readonly fatal: unknown[] = [];
  readonly identity: OwnIdentity;
  readonly introductions: Introductions;
  members: Readonly<Record<string, Member>>;

  constructor(members: Readonly<Record<string, Member>>, earlier: readonly number[] = [3]) {
    this.members = members;
    const names = ['a', 'b', 'c'];
    const ident = {
      clusterId: 'c',
      name: 'a',
      nonce: Buffer.alloc(16, 1),
      facts: NO_FACTS,
      storeId: 1,
    };
    this.identity = new OwnIdentity({
      ident: { ...ident, incarnation: 4, earlier },
      clock: this.clock,
      random: new SeededRandom(1),
      transport: { identify: () => {} },
      write: async () => {},
    });
    this.introductions = new Introductions({
      clock: this.clock,
      transport: { call: (address, { request }) => this.#answer(address, request?.case) },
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

  async #answer(address: string, question: string | undefined): Promise<never> {
    assert.equal(question, 'probeReplica');
    this.asked.push(address);
    const member = this.members[address];
    if (member === 'silent') return new Promise(() => {});
    if (member === 'refuses') throw new MatrixError('UNAVAILABLE', 'Nobody listens');
    const nothing = { hasHistory: true, hasOtherDisk: false, shard: undefined };
    const value = { ...nothing, isLeftBehind: member === 'knows better' };
    return { response: { case: 'probeReplica', value } } as never;
  }
}

test('a node takes part as soon as all members of Prophet have answered, or are not there', async () => {
  assert.equal(await new Start({ b: 'remembers', c: 'refuses' }).begin(1), 'takes part');
  const slow = new Start({ b: 'remembers', c: 'silent' });
  assert.equal(await slow.begin(500), 'waits');
  assert.equal(await new Start({ b: 'remembers', c: 'silent' }).begin(1_100), 'takes part');
});

test('a new data directory is nobody’s copy, and waits for nobody', async () => {
  const start = new Start({ b: 'silent', c: 'silent' }, []);
  assert.equal(await start.begin(1), 'takes part');
  assert.deepEqual(start.asked, []);
});

test('a node that one member knows from a later start does not take part', async () => {
  assert.equal(await new Start({ b: 'remembers', c: 'knows better' }).begin(1), 'LEFT_BEHIND');
});

test('members that were away are asked again, and all of them when the node has its next number', async () => {
  const start = new Start({ b: 'remembers', c: 'refuses' });
  await start.begin(1);
  start.members = { b: 'remembers', c: 'remembers' };
  start.identity.startRenewing();
  start.introductions.start();
  await start.scheduler.run({ untilMs: 30_000 });
  assert.deepEqual(start.asked, ['b', 'c', 'c']);
  start.members = { b: 'knows better', c: 'remembers' };
  await start.scheduler.run({ untilMs: 70_000 });
  assert.deepEqual(start.asked.slice(3), ['b', 'c']);
  assert.equal(start.fatal.length, 1);
  start.introductions.close();
  start.identity.close();
});
