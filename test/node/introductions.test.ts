import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../src/kernel/errors.ts';
import type { Start } from '../../src/kernel/incarnation.ts';
import { AddressBook } from '../../src/node/cluster/address-book.ts';
import { Introductions } from '../../src/node/identity/introductions.ts';
import { MemberDisks } from '../../src/node/identity/member-disks.ts';
import type { DiskVerdict } from '../../src/node/identity/member-history.ts';
import { MemoryEngine } from '../../src/node/storage/testing/memory-engine.ts';
import type { PeerRequestInit, PeerResponse } from '../../src/wire/gen/matrixkv/v1/peer_pb.ts';
import { Scheduler } from '../sim/world/scheduler.ts';
import { SimulatedClock } from '../sim/world/simulated-clock.ts';

const NONCE = Buffer.alloc(16, 1);

/** The members b and c, with their records of member a. */
class Members {
  readonly #disks = new Map(['b', 'c'].map((name) => [name, newDisks()]));
  /** Calls to this member time out. */
  hanging = '';

  /** Starts member a, and returns `started` or the error code. */
  async start(start: Start): Promise<string> {
    const scheduler = new Scheduler();
    const clock = new SimulatedClock({ scheduler });
    const call = (address: string, { request }: PeerRequestInit, { deadline = 0 }) => {
      if (address !== this.hanging) return this.#respond(address, request);
      return new Promise<PeerResponse>((_, reject) => {
        clock.after(deadline - clock.now(), () =>
          reject(new MatrixError('TIMEOUT', 'No response')),
        );
      });
    };
    const introductions = new Introductions({
      ...{ clock, transport: { call }, name: 'a', isMember: () => true, onLeftBehind: () => {} },
      addressBook: new AddressBook(['a', 'b', 'c'].map((name) => ({ name, address: name }))),
      identity: { nonce: NONCE, start, withdraw: async () => {} },
    });
    const outcome = introductions.begin().then(
      () => 'started',
      (error) => error.code,
    );
    await scheduler.run({ untilMs: 1_500 });
    return Promise.race([outcome, 'waiting']);
  }

  introduce(to: string, start: Start): Promise<DiskVerdict> {
    const disks = this.#disks.get(to) ?? assert.fail(to);
    return disks.remember({ name: 'a', nonce: NONCE, start }, { isAtOwnAddress: true });
  }

  async #respond(address: string, request: PeerRequestInit['request']): Promise<PeerResponse> {
    assert.ok(request?.case === 'probeReplica');
    const { incarnation = 0, earlierIncarnations: earlier = [] } = request.value;
    const isLeftBehind =
      (await this.introduce(address, { incarnation, earlier })) === 'left-behind';
    const rest = { shard: undefined, supportedVersion: 0, clusterVersion: 0 };
    const value = { hasHistory: true, hasOtherDisk: false, isLeftBehind, ...rest };
    return { response: { case: 'probeReplica', value } };
  }
}

function newDisks(): MemberDisks {
  const engine = new MemoryEngine();
  return new MemberDisks({ clusterId: 'c', engine, write: (all) => engine.write(all) });
}

test('a rejected copy does not lock out the original at a member that was down', async () => {
  const members = new Members();
  await members.introduce('b', { incarnation: 10, earlier: [] });
  await members.introduce('c', { incarnation: 20, earlier: [10] });
  assert.equal(await members.start({ incarnation: 25, earlier: [10] }), 'LEFT_BEHIND');
  assert.equal(await members.start({ incarnation: 30, earlier: [20, 10] }), 'started');
});

test('the members that respond record a start before the node participates', async () => {
  const members = new Members();
  members.hanging = 'c';
  assert.equal(await members.start({ incarnation: 20, earlier: [10] }), 'started');
  assert.equal(await members.introduce('b', { incarnation: 25, earlier: [10] }), 'left-behind');
});
