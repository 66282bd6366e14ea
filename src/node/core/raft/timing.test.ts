// The timers of Raft count the ticks that have elapsed, and not the calls of `tick`.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import type { Message } from './messages.ts';
import { Raft } from './raft.ts';
import { LIMITS } from './testing/test-replica.ts';

const HEADER = { from: 2, to: 1, term: 1 };
const LAST = { term: 0, index: 0 };

/** Its election timeout is 19 ticks. */
function replica(): Raft {
  const timing = { electionTicks: 10, silenceTicks: 19, heartbeatTicks: 2 };
  return new Raft(
    { id: 1, random: new SeededRandom(1), ...timing, limits: LIMITS },
    {
      hardState: { term: 0, vote: 0, commit: 0 },
      conf: { voters: [1, 2, 3], learners: [] },
      truncated: LAST,
      entries: [],
      applied: 0,
    },
  );
}

function follower(): Raft {
  const raft = replica();
  raft.step({ ...HEADER, type: 'heartbeat', commit: 0, readSequence: 0 });
  return raft;
}

function leader(): Raft {
  const raft = replica();
  raft.campaign();
  sent(raft);
  raft.step({ ...HEADER, type: 'vote-response', granted: true });
  sent(raft);
  return raft;
}

function sent(raft: Raft): Message['type'][] {
  const { messages, messagesAfterPersist } = raft.ready();
  raft.persisted();
  return [...messages, ...messagesAfterPersist].map(({ type }) => type);
}

/** The ticks that elapse, five at a time, until the condition holds. */
function ticksUntil(raft: Raft, graceTicks: number, condition: () => boolean): number {
  let ticks = 0;
  for (; !condition(); ticks += 5) raft.tick({ ticks: 5, graceTicks });
  return ticks;
}

for (const grace of [0, 20]) {
  test(`a follower campaigns after its timeout and a grace of ${grace} ticks`, () => {
    const raft = follower();
    assert.equal(
      ticksUntil(raft, grace, () => raft.role !== 'follower'),
      20 + grace,
    );
  });

  test(`a follower ignores pre-votes during its lease and a grace of ${grace} ticks`, () => {
    const raft = follower();
    const responds = (): boolean => {
      raft.step({ from: 3, to: 1, term: 2, type: 'pre-vote', last: LAST });
      return sent(raft).includes('pre-vote-response');
    };
    assert.equal(ticksUntil(raft, grace, responds), 10 + grace);
  });

  test(`a leader without a quorum steps down after a grace of ${grace} ticks`, () => {
    const raft = leader();
    assert.equal(
      ticksUntil(raft, grace, () => raft.role !== 'leader'),
      20 + grace,
    );
  });

  test(`a transfer is aborted after a grace of ${grace} ticks`, () => {
    const raft = leader();
    assert.ok(raft.transferLeader(2));
    assert.equal(
      ticksUntil(raft, grace, () => !raft.isTransferring),
      10 + grace,
    );
  });
}

test('a follower that has lost its leader waits for no grace', () => {
  const raft = follower();
  raft.leaderLost();
  assert.equal(
    ticksUntil(raft, 20, () => raft.role !== 'follower'),
    5,
  );
});

test('a follower that has granted a pre-vote lets the rival go first, even if it then loses its leader', () => {
  const raft = follower();
  raft.tick({ ticks: 10, graceTicks: 0 });
  raft.step({ from: 3, to: 1, term: 2, type: 'pre-vote', last: LAST });
  const hasCampaigned = (): boolean => {
    raft.leaderLost();
    return raft.role !== 'follower';
  };
  assert.equal(ticksUntil(raft, 20, hasCampaigned), 25);
});

test('a late tick sends one heartbeat to each follower, however many were missed', () => {
  const raft = leader();
  raft.tick({ ticks: 6, graceTicks: 20 });
  assert.deepEqual(sent(raft), ['heartbeat', 'heartbeat']);
});
