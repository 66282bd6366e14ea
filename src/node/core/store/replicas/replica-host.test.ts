import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, type KeyRange, rangesOverlap, utf8 } from '../../../../lib/kernel/bytes.ts';
import { PROPHET_SHARD } from '../../../../lib/kernel/ids.ts';
import type { Replica } from '../../shard/replica.ts';
import { type ClaimKind, ReplicaHost } from './replica-host.ts';

function range(start: string, end: string): KeyRange {
  return { start: utf8(start), end: utf8(end) };
}

const ALL: KeyRange = { start: EMPTY, end: EMPTY };

test('a claim blocks only the overlapping ranges of other shards', () => {
  for (const kind of ['opening', 'snapshot', 'garbage', 'quarantine'] satisfies ClaimKind[]) {
    const host = new ReplicaHost();
    host.claim(1, kind, range('f', 'm'));
    for (const other of [range('a', 'g'), range('l', 'z'), range('g', 'h'), ALL]) {
      assert.match(host.conflict(2, other) ?? '', /shard 1/, kind);
    }
    for (const other of [range('a', 'f'), range('m', '')]) {
      assert.equal(host.conflict(2, other), undefined, kind);
    }
  }
});

test('a shard conflicts with its own claims, except for a snapshot claim', () => {
  const host = new ReplicaHost();
  for (const kind of ['opening', 'garbage', 'quarantine'] as const) {
    host.claim(1, kind, range('f', 'm'));
    // Also where the ranges have nothing in common any more.
    assert.notEqual(host.conflict(1, range('x', 'z')), undefined, kind);
  }
  host.claim(1, 'snapshot', range('f', 'm'));
  assert.equal(host.conflict(1, range('f', 'm')), undefined);
});

test('release() removes only a claim of the given kind, because another may have replaced it', () => {
  const host = new ReplicaHost();
  host.claim(1, 'snapshot', range('f', 'm'));
  host.claim(1, 'garbage', range('f', 'm'));
  host.release(1, 'snapshot');
  assert.equal(host.claimOf(1), 'garbage');
  host.release(1, 'garbage');
  assert.equal(host.claimOf(1), undefined);
});

test("the claims of Prophet's group and of user shards do not conflict", () => {
  const host = new ReplicaHost();
  host.claim(PROPHET_SHARD, 'opening', ALL);
  assert.equal(host.conflict(1, ALL), undefined);
  assert.notEqual(host.conflict(PROPHET_SHARD, ALL), undefined);
  host.release(PROPHET_SHARD, 'opening');
  host.claim(1, 'quarantine', ALL);
  assert.equal(host.conflict(PROPHET_SHARD, ALL), undefined);
});

test('a range stays reserved while a snapshot fills it, even if its claim is replaced', () => {
  const host = new ReplicaHost();
  host.claim(1, 'snapshot', range('f', 'm'));
  host.filling(1, range('f', 'm'));
  host.claim(1, 'quarantine', range('', ''));
  host.release(1, 'quarantine');
  assert.match(host.conflict(2, range('a', 'g')) ?? '', /shard 1 is receiving a snapshot/);
  assert.equal(host.conflict(2, range('m', 'z')), undefined);
  host.filled(1);
  assert.equal(host.conflict(2, range('a', 'g')), undefined);
});

function hostOf(ranges: readonly KeyRange[], onLook = () => {}): ReplicaHost {
  const host = new ReplicaHost();
  for (const [at, bounds] of ranges.entries()) {
    const replica = {
      shardId: at + 1,
      isInitialised: true,
      get meta() {
        onLook();
        return { id: at + 1, ...bounds };
      },
    };
    host.add(replica as Replica);
  }
  return host;
}

test('all shards that overlap a range are found, across gaps and to both ends', () => {
  const bounds = ['', ...'abcdefgh'];
  const inner = [range('b', 'c'), range('c', 'e')];
  for (const held of [[], inner, [range('', 'a'), ...inner, range('g', '')]]) {
    for (const asked of bounds.flatMap((start) => bounds.map((end) => range(start, end)))) {
      const found = hostOf(held).overlapping(asked);
      assert.deepEqual(
        found.map(({ id }) => held[id - 1]),
        held.filter((one) => rangesOverlap(one, asked)),
      );
    }
  }
});

test('a conflict among thousands of shards is found by examining only a few', () => {
  let looks = 0;
  const held = Array.from({ length: 4000 }, (_, at) => range(`${1000 + at}`, `${1001 + at}`));
  const host = hostOf(held, () => {
    looks += 1;
  });
  host.ordered();
  looks = 0;
  assert.match(host.conflict(9999, range('3000a', '3000b')) ?? '', /shard 2001 holds/);
  assert.ok(looks < 40, `${looks} looks`);
});
