import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import type { ChangeMemberRequest } from '../protocol.ts';
import { changeMembers, type GroupView, nextSteps, withoutRemoved } from './member-changes.ts';

/** Members as `name:traits`, with ids from 1. The first one leads. */
function groupOf(...described: string[]): GroupView {
  const all = described.map((text, at) => {
    const [name = '', traits = ''] = text.split(':');
    return { name, replicaId: at + 1, is: (trait: string) => traits.includes(trait) };
  });
  return {
    leader: 1,
    nextId: 100,
    members: all.map(({ name, replicaId, is }) => ({
      name,
      replicaId,
      address: `${name}:1`,
      isLeaving: is('leaving'),
      nonce: is('pending') ? EMPTY : utf8(name),
    })),
    replicas: all
      .filter(({ is }) => !is('pending') && !is('outside'))
      .map(({ replicaId, is }) => ({
        replicaId,
        isUp: !is('down'),
        isLearner: is('learner'),
        isCaughtUp: !is('down') && !is('behind'),
      })),
  };
}

function request(action: ChangeMemberRequest['action'], name: string, replicaId = 0) {
  return { action, name, replicaId, address: `${name}:1`, isForced: false };
}

function summary(view: GroupView, change: ChangeMemberRequest): string[] {
  return changeMembers(view, change).map(
    ({ name, replicaId, isLeaving }) => `${name}${replicaId}${isLeaving ? ' leaving' : ''}`,
  );
}

describe('a membership change', () => {
  test('gives a new member an id that was never used', () => {
    assert.deepEqual(summary(groupOf('a'), request('add', 'b')), ['a1', 'b100']);
    const young = { ...groupOf('a', 'b', 'c'), nextId: 1 };
    assert.deepEqual(summary(young, request('add', 'd')), ['a1', 'b2', 'c3', 'd4']);
  });

  test('replaces a member under its name and address', () => {
    const view = groupOf('a', 'b', 'c:down');
    const change = { ...request('replace', 'c', 3), address: '' };
    assert.deepEqual(summary(view, change), ['a1', 'b2', 'c3 leaving', 'c100']);
    assert.equal(changeMembers(view, change).at(-1)?.address, 'c:1');
  });

  test('is a no-op when it is retried, and does not affect the successor', () => {
    const view = groupOf('a', 'b', 'c:leaving', 'c:pending');
    for (const action of ['add', 'remove', 'replace'] as const) {
      assert.equal(changeMembers(view, request(action, 'c', 3)), view.members);
    }
  });

  const rejections: [GroupView, ChangeMemberRequest, RegExp][] = [
    [groupOf('a'), request('remove', 'a', 1), /last voting member/],
    [groupOf('a', 'b:learner'), request('remove', 'a', 1), /last voting member/],
    [groupOf('a', 'b:leaving'), request('remove', 'a', 1), /last voting member/],
    [groupOf('a', 'b', 'c:down'), request('remove', 'b', 2), /only 1 of Prophet's 2 voting/],
    [groupOf('a', 'b', 'c'), request('replace', 'c', 3), /c is up/],
    [groupOf('a'), { ...request('add', 'b'), address: 'a:1' }, /already has member a at a:1/],
    [groupOf('a'), { ...request('add', 'a'), address: 'b:1' }, /already has member a at a:1/],
    [groupOf(...'abcdefg'), request('add', 'h'), /at most 7/],
  ];
  for (const [view, change, message] of rejections) {
    test(`to ${change.action} ${change.name} is rejected: ${message.source}`, () => {
      assert.throws(() => changeMembers(view, change), { code: 'PRECONDITION_FAILED', message });
    });
  }

  test('removes a non-voting member regardless of the health of the voters', () => {
    const view = groupOf('a', 'b:down', 'c:pending');
    assert.deepEqual(summary(view, request('remove', 'c', 3)), ['a1', 'b2', 'c3 leaving']);
  });
});

describe('the Raft group follows the membership', () => {
  const cases: [string[], string[]][] = [
    [['a', 'b:pending'], []],
    [['a', 'b:outside'], ['add-learner 2']],
    [['a', 'b:learner,behind'], []],
    [['a', 'b:learner'], ['promote 2']],
    [['a', 'b:outside,leaving'], []],
    [
      ['a', 'b:learner', 'c:leaving'],
      ['remove 3', 'promote 2'],
    ],
    [
      ['a:leaving', 'b:leaving', 'c:behind', 'd'],
      ['transfer-leader 4', 'remove 2'],
    ],
  ];
  for (const [members, steps] of cases) {
    test(`${members.join(' ')}: ${steps.join(', ') || 'no step'}`, () => {
      const next = nextSteps(groupOf(...members));
      assert.deepEqual(
        next.map(({ type, replicaId }) => `${type} ${replicaId}`),
        steps,
      );
    });
  }

  test('a learner that was unlisted while its addition was in flight is removed', () => {
    const view = groupOf('a', 'b:learner');
    const steps = nextSteps({ ...view, members: view.members.slice(0, 1) });
    assert.deepEqual(steps, [{ type: 'remove', replicaId: 2 }]);
  });

  test('a leaving member stays listed until it has left the group', () => {
    const listed = withoutRemoved(groupOf('a', 'b:leaving', 'c:leaving,outside', 'd:pending'));
    assert.deepEqual(
      listed.map(({ name }) => name),
      ['a', 'b', 'd'],
    );
  });
});
