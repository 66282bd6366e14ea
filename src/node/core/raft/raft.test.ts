// What the golden scripts cannot say: states that must not be opened, messages no correct replica
// sends, and the order of disk and vote.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import { between, chance, SeededRandom } from '../../../lib/kernel/random.ts';
import type { RaftOptions } from './core.ts';
import type { RaftState } from './durable-state.ts';
import { RaftStateError } from './durable-state.ts';
import type { Entry, Message, Ready } from './messages.ts';
import { Raft } from './raft.ts';
import { DiskReplica, freshGroup, LIMITS, NOTHING } from './testing/test-replica.ts';

function optionsOf(id: number): RaftOptions {
  return { id, random: new SeededRandom(id), electionTicks: 10, heartbeatTicks: 2, limits: LIMITS };
}

function entry(term: number, index: number): Entry {
  return { term, index, kind: 'normal', data: EMPTY };
}

const SOUND: RaftState = {
  hardState: { term: 3, vote: 0, commit: 7 },
  conf: { voters: [1, 2], learners: [3] },
  truncated: { term: 2, index: 5 },
  entries: [entry(2, 6), entry(3, 7), entry(3, 8)],
  applied: 6,
};

test('a valid durable state is loaded unchanged', () => {
  const { commit, applied, firstIndex, lastIndex, term } = new Raft(optionsOf(1), SOUND).status();
  assert.deepEqual([commit, applied, firstIndex, lastIndex, term], [7, 6, 6, 8, 3]);
});

test("a read index commits only the entries of its leader's term, also those that come later", () => {
  const raft = new Raft(optionsOf(1), { ...SOUND, hardState: { term: 4, vote: 0, commit: 7 } });
  raft.learnCommitted({ term: 4, index: 9 });
  assert.equal(raft.status().commit, 7);
  const append = { type: 'append', from: 2, to: 1, term: 4, commit: 7 } as const;
  raft.step({ ...append, previous: { term: 3, index: 7 }, entries: [entry(4, 8)] });
  assert.equal(raft.status().commit, 8);
  raft.step({ ...append, previous: { term: 4, index: 8 }, entries: [entry(4, 9), entry(4, 10)] });
  assert.equal(raft.status().commit, 9);
});

test('an inconsistent durable state is rejected', () => {
  const broken: Record<string, RaftState> = {
    'a gap behind the window': { ...SOUND, entries: [entry(3, 7), entry(3, 8)] },
    'a gap between entries': { ...SOUND, entries: [entry(2, 6), entry(3, 8)] },
    'a term that falls': { ...SOUND, entries: [entry(3, 6), entry(2, 7), entry(3, 8)] },
    'a term below the truncated one': { ...SOUND, entries: [entry(1, 6), entry(3, 7)] },
    'an entry newer than the term': { ...SOUND, hardState: { term: 2, vote: 0, commit: 7 } },
    'applied above commit': { ...SOUND, applied: 8 },
    'applied below truncated': { ...SOUND, applied: 4 },
    'commit above last': { ...SOUND, hardState: { term: 3, vote: 0, commit: 9 } },
    'a member twice': { ...SOUND, conf: { voters: [1, 2], learners: [2] } },
    'no number': { ...SOUND, hardState: { term: 3, vote: Number.NaN, commit: 7 } },
  };
  for (const [what, state] of Object.entries(broken)) {
    assert.throws(() => new Raft(optionsOf(1), state), RaftStateError, what);
  }
});

test('a committed entry that was not applied before the restart is handed out again', () => {
  const ready = new Raft(optionsOf(1), SOUND).ready();
  assert.deepEqual(
    ready.committed.map(({ index }) => index),
    [7],
  );
  assert.equal(ready.hardState, undefined);
});

test('a candidate does not count its own vote when an earlier write completes', () => {
  const replica = new DiskReplica(optionsOf(1), freshGroup([1]));
  replica.raft.step({ type: 'heartbeat', from: 9, to: 1, term: 4, commit: 0, readSequence: 0 });
  replica.begin();
  replica.raft.campaign();
  replica.finish();
  assert.equal(replica.raft.status().role, 'candidate');
  replica.begin();
  replica.finish();
  assert.equal(replica.raft.status().role, 'leader');
});

test('a pre-vote granted for the current term does not count for the next one', () => {
  const raft = new Raft(optionsOf(1), SOUND);
  while (raft.status().role !== 'pre-candidate') raft.tick();
  const grant = { type: 'pre-vote-response', from: 2, to: 1, granted: true } as const;
  raft.step({ ...grant, term: 3 });
  assert.equal(raft.status().role, 'pre-candidate');
  raft.step({ ...grant, term: 4 });
  assert.equal(raft.status().role, 'candidate');
});

test('one Ready is in flight at a time, and none when there is nothing to do', () => {
  const raft = new Raft(optionsOf(1), SOUND);
  assert.ok(raft.hasReady());
  raft.ready();
  assert.equal(raft.hasReady(), false, 'one Ready is in flight');
  raft.persisted();
  assert.equal(raft.hasReady(), false, 'nothing is left to do');
});

test('a leader rejects reads once too many rounds are unconfirmed', () => {
  const raft = new Raft(optionsOf(1), freshGroup([1, 2]));
  const write = (): void => {
    raft.ready();
    raft.persisted();
  };
  raft.campaign();
  write();
  raft.step({ type: 'vote-response', from: 2, to: 1, term: 1, granted: true });
  write();
  raft.step({ type: 'append-response', from: 2, to: 1, term: 1, index: 1 });
  const answers = new Set<string>();
  for (let round = 0; round < 5000; round += 1) {
    answers.add(raft.readIndex().type);
    write();
  }
  assert.deepEqual([...answers], ['accepted', 'not-ready']);
});

test('entries with gaps or invalid terms are neither stored nor acknowledged', () => {
  const append = (entries: readonly Entry[]): Message => ({
    type: 'append',
    from: 2,
    to: 1,
    term: 3,
    previous: { term: 3, index: 8 },
    entries,
    commit: 8,
  });
  for (const entries of [
    [entry(3, 10)],
    [entry(2, 9)],
    [entry(4, 9)],
    [entry(3, 9), entry(3, 11)],
  ]) {
    const raft = new Raft(optionsOf(1), SOUND);
    raft.step(append(entries));
    assert.equal(raft.status().lastIndex, 8);
    assert.deepEqual(raft.ready().messagesAfterPersist, []);
  }
});

test('a snapshot whose configuration does not include this replica is not installed', () => {
  const raft = new Raft(optionsOf(4), NOTHING);
  const snapshot = { last: { term: 2, index: 20 }, conf: { voters: [1, 2], learners: [] } };
  raft.step({ type: 'snapshot', from: 1, to: 4, term: 2, snapshot });
  const ready = raft.ready();
  assert.equal(ready.snapshot, undefined);
  assert.equal(raft.status().lastIndex, 0);
});

test('messages for another replica are ignored', () => {
  const raft = new Raft(optionsOf(1), SOUND);
  raft.step({
    type: 'vote',
    from: 2,
    to: 3,
    term: 9,
    last: { term: 9, index: 9 },
    isTransfer: true,
  });
  assert.equal(raft.status().term, 3);
});

test('a term near the maximum is not adopted, so that elections can continue', () => {
  const raft = new Raft(optionsOf(1), SOUND);
  const last = { term: 9, index: 9 };
  for (const term of [2 ** 52 + 1, Number.MAX_SAFE_INTEGER]) {
    raft.step({ type: 'heartbeat', from: 2, to: 1, term, commit: 0, readSequence: 0 });
    raft.step({ type: 'vote', from: 2, to: 1, term, last, isTransfer: true });
    raft.step({ type: 'vote-response', from: 2, to: 1, term, granted: false });
    assert.equal(raft.term, 3);
  }
  raft.campaign();
  assert.equal(raft.term, 4);
});

test('a response to a read round that has not begun does not confirm a later round', () => {
  const raft = new Raft(optionsOf(1), freshGroup([1, 2]));
  const write = (): Ready => {
    const ready = raft.ready();
    raft.persisted();
    return ready;
  };
  raft.campaign();
  write();
  raft.step({ type: 'vote-response', from: 2, to: 1, term: 1, granted: true });
  write();
  raft.step({ type: 'append-response', from: 2, to: 1, term: 1, index: 1 });
  const answer = { type: 'heartbeat-response', from: 2, to: 1, term: 1 } as const;
  raft.step({ ...answer, readSequence: Number.MAX_SAFE_INTEGER });
  assert.deepEqual(raft.readIndex(), { type: 'accepted', sequence: 1 });
  // The round is open and has not left yet.
  raft.step({ ...answer, readSequence: 1 });
  assert.deepEqual(write().reads, []);
  raft.step({ ...answer, readSequence: 1 });
  assert.deepEqual(write().reads, [{ sequence: 1, index: 1 }]);
});

test('the heartbeats of a read round reset the heartbeat timer', () => {
  const raft = new Raft(optionsOf(1), freshGroup([1, 2]));
  const sent = (): string[] => {
    const { messages } = raft.ready();
    raft.persisted();
    return messages.map(({ type }) => type);
  };
  raft.campaign();
  sent();
  raft.step({ type: 'vote-response', from: 2, to: 1, term: 1, granted: true });
  sent();
  raft.step({ type: 'append-response', from: 2, to: 1, term: 1, index: 1 });
  sent();
  raft.tick();
  raft.readIndex();
  assert.deepEqual(sent(), ['heartbeat']);
  raft.tick();
  assert.deepEqual(sent(), []);
  raft.tick();
  assert.deepEqual(sent(), ['heartbeat']);
});

test('no message throws, regardless of its numbers and the role of the receiver', () => {
  for (let seed = 0; seed < 200; seed += 1) {
    const random = new SeededRandom(seed);
    const replica = new DiskReplica(optionsOf(1), chance(random, 1, 8) ? NOTHING : SOUND);
    const sent: Message[] = [];
    for (let step = 0; step < 120; step += 1) {
      replica.raft.step(anyMessage(random, replica.raft.status().term));
      if (chance(random, 1, 10)) replica.raft.campaign();
      if (chance(random, 1, 10)) replica.raft.propose([utf8('x')]);
      if (chance(random, 1, 3)) replica.raft.tick();
      const mayBegin = !replica.isWriting && replica.raft.hasReady();
      if (mayBegin && chance(random, 1, 2)) sent.push(...replica.begin().messages);
      if (replica.isWriting && chance(random, 1, 2)) sent.push(...replica.finish());
    }
    for (const message of sent) assertSendable(message);
  }
});

/** What leaves must fit into the messages between nodes. */
function assertSendable(message: Message): void {
  JSON.stringify(message, (name, value: unknown) => {
    if (typeof value !== 'number') return value;
    assert.ok(Number.isSafeInteger(value) && value >= 0, `${message.type}.${name} is ${value}`);
    return value;
  });
}

/** The ends of the numbers, as a damaged message has them. */
const ENDS = [2 ** 32, 2 ** 52 - 1, 2 ** 52, Number.MAX_SAFE_INTEGER];

function anyMessage(random: Random, term: number): Message {
  const number = (bound: number): number =>
    chance(random, 1, 30)
      ? (ENDS[random.below(ENDS.length)] ?? 0)
      : random.below(Math.min(bound, 2 ** 32));
  const id = (): { term: number; index: number } => ({
    term: number(term + 2),
    index: number(14),
  });
  const wanted = Math.max(term + between(random, -1, 1), 0);
  const envelope = {
    from: 2 + random.below(4),
    to: 1,
    // Rarely, as a group goes on from the term that it has taken over.
    term: chance(random, 1, 200) ? number(1) : wanted,
  };
  const readSequence = number(5);
  const granted = chance(random, 1, 2);
  const entries = Array.from({ length: random.below(4) }, (_, offset) =>
    chance(random, 1, 6) ? entry(id().term, id().index) : entry(term, 7 + offset),
  );
  const messages: readonly Message[] = [
    { ...envelope, type: 'pre-vote', last: id() },
    { ...envelope, type: 'pre-vote-response', granted },
    { ...envelope, type: 'vote', last: id(), isTransfer: granted },
    { ...envelope, type: 'vote-response', granted },
    { ...envelope, type: 'append', previous: id(), entries, commit: number(14) },
    { ...envelope, type: 'append-response', index: number(14) },
    { ...envelope, type: 'append-response', index: number(14), hint: id() },
    { ...envelope, type: 'heartbeat', commit: number(14), readSequence },
    { ...envelope, type: 'heartbeat-response', readSequence },
    {
      ...envelope,
      type: 'snapshot',
      snapshot: {
        // It stands in the header of a stream, under a checksum.
        last: { term: random.below(Math.min(term + 2, 2 ** 32)), index: random.below(14) },
        conf: { voters: [1, 2, 3], learners: [] },
      },
    },
    { ...envelope, type: 'timeout-now' },
  ];
  return messages[random.below(messages.length)] ?? { ...envelope, type: 'timeout-now' };
}

/** A leader that has sent these appends, and its follower's responses, which are not delivered. */
function leaderAfterAppends(appends: number) {
  const [leader, follower] = [1, 2].map(
    (id) => new DiskReplica({ ...optionsOf(id), skipsCommitBroadcast: true }, freshGroup([1, 2])),
  ) as [DiskReplica, DiskReplica];
  const turn = (replica: DiskReplica) => [...replica.begin().messages, ...replica.finish()];
  const exchange = () => {
    for (const message of turn(leader)) follower.raft.step(message);
    return turn(follower);
  };
  const deliver = (messages: readonly Message[]) => {
    for (const message of messages) leader.raft.step(message);
  };
  /** Whether the leader's next turn, after this many ticks, contacts the follower. */
  const contactsAfter = (ticks: number) => {
    for (let tick = 0; tick < ticks; tick += 1) leader.raft.tick();
    return turn(leader).length > 0;
  };
  leader.raft.campaign();
  for (let round = 0; round < 8; round += 1) deliver(exchange());
  contactsAfter(2);
  const responses = Array.from({ length: appends }, () => {
    leader.raft.propose([utf8('a')]);
    return exchange();
  });
  return { leader: leader.raft, responses, exchange, deliver, contactsAfter };
}

test('an acknowledged append replaces a heartbeat, unless a slow turn has delayed that', () => {
  const contacts = [2, 4].map((ticks) => {
    const { responses, deliver, contactsAfter } = leaderAfterAppends(1);
    deliver(responses.flat());
    return contactsAfter(ticks);
  });
  assert.deepEqual(contacts, [false, true]);
});

test('late acknowledgements of old appends do not replace heartbeats', () => {
  const { responses, deliver, contactsAfter } = leaderAfterAppends(3);
  const contacts = responses.map((response) => {
    deliver(response);
    return contactsAfter(2);
  });
  assert.deepEqual(contacts, [false, true, true]);
});

test('a follower does not respond to an append that only brings the commit index', () => {
  const { leader, responses, exchange, deliver } = leaderAfterAppends(1);
  leader.sendCommitsTo(2, 10);
  deliver(responses.flat());
  assert.ok(leader.hasReady());
  assert.deepEqual(exchange(), []);
});

test('a follower repeats a lost acknowledgement after the next heartbeat', () => {
  const { leader, exchange, deliver } = leaderAfterAppends(1);
  leader.broadcastHeartbeat();
  for (let round = 0; round < 2; round += 1) deliver(exchange());
  assert.equal(leader.status().commit, leader.status().lastIndex);
});

test('an aligned heartbeat leaves with the next tick, and starts a new interval', () => {
  const { leader, contactsAfter } = leaderAfterAppends(0);
  leader.alignHeartbeat();
  assert.deepEqual([1, 1, 1].map(contactsAfter), [true, false, true]);
});
