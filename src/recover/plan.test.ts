// Plans made of reports that are written down here: `a@1` is replica a on store 1, and stores 1, 2,
// 3 are those of nodes n1, n2, n3. How real disks recover is tested in test/cli/recover.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { compareBytes, EMPTY, type KeyRange, utf8, view } from '../lib/kernel/bytes.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import { PROPHET_SHARD } from '../lib/kernel/ids.ts';
import type { ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import { decodeShard } from '../node/prophet/state/records.ts';
import type { NodeReport, ReplicaReport } from './node-report.ts';
import { makePlan, type Plan } from './plan.ts';

const NOW = Date.UTC(2026, 11, 1);

interface Written {
  readonly id?: number;
  readonly range?: string;
  readonly generation?: number;
  /** `11@1 12@2 13@3`; with a star for learners. */
  readonly replicas?: string;
  readonly last?: readonly [term: number, index: number];
  readonly settled?: string;
  readonly created?: readonly ShardMeta[];
}

function shard({
  id = 5,
  range = '-',
  generation = 1,
  replicas = '11@1 12@2 13@3',
}: Written): ShardMeta {
  const [start = '', end = ''] = range.split('-');
  return {
    id,
    start: utf8(start),
    end: utf8(end),
    epoch: { generation, confVersion: 1 },
    replicas: replicas.split(' ').map((text) => {
      const [replicaId = 0, storeId = 0] = text.replace('*', '').split('@').map(Number);
      return { replicaId, storeId, role: text.endsWith('*') ? 'learner' : 'voter' };
    }),
  };
}

/** The replica of this shard on a store. */
function replica(storeId: number, written: Written): ReplicaReport {
  const meta = shard(written);
  const [term, index] = written.last ?? [6, 10];
  const { replicaId = 0 } = meta.replicas.find((one) => one.storeId === storeId) ?? {};
  const settled =
    written.settled === undefined ? meta : shard({ ...written, range: written.settled });
  const { created = [] } = written;
  return { replicaId, meta, last: { term, index }, settled, created, lastVersion: 0 };
}

/** A node with its store and, unless said otherwise, the only member of Prophet that there is. */
function report(
  storeId: number,
  replicas: readonly Written[],
  changes: Partial<NodeReport> = {},
): NodeReport {
  const lone = {
    ...shard({ id: PROPHET_SHARD }),
    replicas: [{ replicaId: 1, storeId: 0, role: 'voter' }],
  } as const;
  const prophet: ReplicaReport = {
    replicaId: 1,
    meta: lone,
    last: { term: 6, index: 10 },
    settled: lone,
    created: [],
    lastVersion: 0,
  };
  const stores = [1, 2, 3, 4].map((id) => ({ id, name: `n${id}`, nonce: Uint8Array.of(id) }));
  return {
    clusterId: 'demo',
    node: `n${storeId}`,
    storeId,
    nonce: Uint8Array.of(storeId),
    incarnation: 1,
    replicas: [
      ...(storeId === 1 ? [prophet] : []),
      ...replicas.map((written) => replica(storeId, written)),
    ],
    damaged: [],
    ...(storeId === 1 && {
      prophet: {
        nextId: 100,
        stores,
        removedStoreIds: [],
        memberNames: ['n1'],
        shards: [],
        records: [],
      },
    }),
    ...changes,
  };
}

function plan(reports: readonly NodeReport[], lost: string, acceptsEmpty = false): Plan {
  return makePlan(reports, { lost: lost.split(' '), acceptsEmpty, now: NOW });
}

function shown({ restarts, empties }: Plan): readonly string[] {
  const text = ({ start, end }: KeyRange): string => `${view(start)}-${view(end)}`;
  return [
    ...restarts.map(({ shardId, node, parts }) => {
      const kept = parts.filter(({ isKept }) => isKept).map(text);
      return `${shardId} from ${node}: ${kept.join(' ')}`;
    }),
    ...empties.map((empty) => `empty on ${empty.node}: ${text(empty)}`),
  ];
}

function refusal(pattern: RegExp): (error: unknown) => boolean {
  return (error) => error instanceof MatrixError && pattern.test(error.text);
}

describe('the choice of survivors', () => {
  test('a shard with a majority is untouched, and one without restarts from a single replica', () => {
    const left = { id: 5, range: '-m' };
    const helpless = { id: 6, range: 'm-', replicas: '21@1 22@3 23@4' };
    const made = plan([report(1, [left, helpless]), report(2, [left])], 'n3 n4');
    assert.deepEqual(shown(made), ['6 from n1: m-']);
    assert.equal(made.untouched, 1);
  });

  test('a shard that can elect a leader is not recovered', () => {
    const reports = [report(1, [{}]), report(2, [{}])];
    assert.throws(() => plan(reports, 'n3 n4'), refusal(/^Nothing needs to be recovered/));
  });

  test('the replica with the newest log is chosen, by term first, even if it is a learner', () => {
    const replicas = '11@1 12@2* 13@3 14@4 15@5';
    const cases = [
      [[7, 5], [6, 90], 'n1'],
      [[6, 5], [6, 6], 'n2'],
    ] as const;
    for (const [first, second, node] of cases) {
      const reports = [
        report(1, [{ replicas, last: first }]),
        report(2, [{ replicas, last: second }]),
      ];
      assert.deepEqual(shown(plan(reports, 'n3 n4 store-5')), [`5 from ${node}: -`]);
    }
  });

  test('a membership change that an election would commit is taken into account', () => {
    const four = shard({ replicas: '11@1 12@2 13@3 14@4' });
    const growing = (storeId: number): NodeReport => {
      const one = replica(storeId, {});
      return {
        ...report(storeId, []),
        replicas: [...report(storeId, []).replicas, { ...one, settled: four }],
      };
    };
    assert.deepEqual(shown(plan([growing(1), growing(2)], 'n3 n4')), ['5 from n1: -']);
  });

  test('a replica that a pending split will create counts as a voter', () => {
    const half = { id: 6, range: '-m', generation: 2, replicas: '21@1 22@2 23@3' };
    const rest = { range: 'm-', generation: 2, last: [6, 20] } as const;
    const behind = report(2, [{ last: [6, 20], settled: 'm-', created: [shard(half)] }]);
    const reports = [report(1, [half, rest]), behind];
    assert.throws(() => plan(reports, 'n3 n4'), refusal(/^Nothing needs to be recovered/));
  });
});

describe('the assignment of key ranges', () => {
  test('the state of Prophet omits a shard that an undecided split may create', () => {
    const half = shard({ id: 6, range: '-m', generation: 2, replicas: '21@1 22@2 23@3' });
    const ahead = report(1, [{ last: [6, 20], settled: 'm-', created: [half] }]);
    const wish = { lost: ['n3', 'n4'], acceptsEmpty: false, prophets: ['n1', 'n2'], now: NOW };
    const { prophet, untouched } = makePlan([ahead, report(2, [{}])], wish);
    assert.equal(untouched, 1);
    const told = prophet?.records.map(({ key, value }) => decodeShard(key, value));
    assert.deepEqual(
      told?.map(({ id, end }) => [id, end.length]),
      [[5, 0]],
    );
  });

  test('a split-off range is removed from a survivor that missed the split', () => {
    const wide = { replicas: '11@1 13@3 14@4' };
    const part = { id: 6, range: 'g-m', generation: 3, replicas: '22@2 23@3 24@4' };
    const made = plan([report(1, [wide]), report(2, [part])], 'n3 n4');
    assert.deepEqual(shown(made), ['5 from n1: -g m-', '6 from n2: g-m']);
    const [cut] = made.restarts;
    assert.deepEqual(
      cut?.parts.map(({ shardId, isKept }) => [shardId > 10_000, isKept]),
      [
        [true, true],
        [true, false],
        [false, true],
      ],
    );
    assert.ok(made.epoch.generation > 3);
  });

  test('an unapplied split takes no keys from an existing shard', () => {
    const replicas = '11@1 13@3 14@4';
    const intended = shard({ id: 8, range: '-t', generation: 3, replicas: '41@1 43@3 44@4' });
    const ahead = report(1, [{ replicas, settled: 't-', created: [intended] }]);
    const real = { id: 6, range: 'g-m', generation: 2, replicas: '22@2 23@3 24@4' };
    for (const reports of [
      [ahead, report(2, [real])],
      [report(2, [real]), ahead],
    ]) {
      const kept = ['8 from n1: -g m-t', '5 from n1: t-', '6 from n2: g-m'];
      assert.deepEqual(new Set(shown(plan(reports, 'n3 n4'))), new Set(kept));
    }
  });

  test('a range without any survivor is recreated empty only on request', () => {
    const half = { range: 'm-', replicas: '11@1 13@3 14@4' };
    const reports = [report(1, [half]), report(2, [])];
    assert.throws(() => plan(reports, 'n3 n4'), refusal(/\(first key\) to "m".*--accept-empty/));
    assert.deepEqual(shown(plan(reports, 'n3 n4', true)), ['5 from n1: m-', 'empty on n1: -m']);
  });

  test('every key belongs to exactly one shard afterwards, for any survivors', async () => {
    const key = fc.constantFrom('', 'a', 'b', 'c', 'd', 'e', 'f');
    const piece = fc.record({ start: key, end: key, generation: fc.integer({ min: 1, max: 4 }) });
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 8 }), (pieces) => {
        const helpless = pieces
          .filter(({ start, end }) => end === '' || start < end)
          .map(({ start, end, generation }, at) => ({
            id: 10 + at,
            range: `${start}-${end}`,
            generation,
            replicas: `${30 + at}@2 ${50 + at}@3 ${70 + at}@4`,
          }));
        // Ranges on one store never overlap: each shard has a store of its own here.
        const reports = helpless.map((written, at) => ({
          ...report(2, [written], {
            node: `m${at}`,
            storeId: 200 + at,
            nonce: Uint8Array.of(99, at),
          }),
        }));
        const free = report(1, []);
        const made = makePlan([free, ...reports], {
          lost: ['n2', 'n3', 'n4'],
          acceptsEmpty: true,
          now: NOW,
        });
        const kept = made.restarts.flatMap(({ parts }) => parts.filter(({ isKept }) => isKept));
        assertCoversOnce([...kept, ...made.empties]);
        const ids = [...kept, ...made.empties].map(({ shardId }) => shardId);
        assert.equal(new Set(ids).size, ids.length);
      }),
    );
  });
});

function assertCoversOnce(ranges: readonly KeyRange[]): void {
  const sorted = [...ranges].sort((a, b) => compareBytes(a.start, b.start));
  let from = EMPTY;
  for (const [at, { start, end }] of sorted.entries()) {
    assert.deepEqual(view(start), view(from), `Hole or overlap at ${view(from)}`);
    assert.equal(end.length === 0, at === sorted.length - 1);
    from = end;
  }
  assert.ok(sorted.length > 0);
}

test('split-off keys continue from a replica of their shard, not from its unapplied split', () => {
  const replicas = '11@1 12@2 13@3 14@4 15@5 16@6 17@7';
  const [parent, child] = [5, 20].map((id) => ({ id, replicas }));
  const splitOff = { ...child, range: '-m', generation: 2 };
  const withVersion = (made: NodeReport, lastVersion: number): NodeReport => ({
    ...made,
    replicas: made.replicas.map((one) => ({ ...one, lastVersion })),
  });
  const newest = [
    { ...parent, range: 'm-', generation: 2, last: [6, 99] as const },
    { ...child, range: 'f-m', generation: 3, last: [6, 99] as const },
  ];
  const reports = [
    report(1, newest),
    // Its counter includes later writes to the parent's own keys.
    withVersion(report(2, [{ ...parent, settled: 'm-', created: [shard(splitOff)] }]), 900),
    withVersion(report(3, [splitOff]), 500),
  ];
  assert.ok(shown(plan(reports, 'n4 store-5 store-6 store-7')).includes('20 from n3: -f'));
});

describe('inconsistent reports', () => {
  const helpless = { replicas: '11@1 13@3 14@4' };
  const good = [report(1, [helpless]), report(2, [])];

  test('a node that is neither reported nor declared lost is an error', () => {
    assert.throws(() => plan(good, 'n3'), refusal(/^No report for n4 \(store 4\)/));
  });

  test('neither a reported nor an unknown node can be declared lost', () => {
    assert.throws(
      () => plan(good, 'n3 n4 n2'),
      refusal(/^n2 is listed in --lost but has a report/),
    );
    assert.throws(() => plan(good, 'n3 n4 n7'), refusal(/^n7 is not part of the cluster/));
  });

  test('reports of two clusters, or two of one node, are rejected', () => {
    const other = report(2, [], { clusterId: 'other' });
    assert.throws(() => plan([report(1, []), other], 'n3 n4'), refusal(/different clusters/));
    assert.throws(() => plan([...good, report(2, [])], 'n3 n4'), refusal(/n2 has more than one/));
  });
});

test('each recovery skips further while an idle counter stays ahead of the clock', () => {
  const firstVersion = (clusterId: string): number => {
    const idle = report(1, [{}], { clusterId });
    const replicas = idle.replicas.map((one) => ({ ...one, lastVersion: 2 ** 50 }));
    return plan([{ ...idle, replicas }], 'n2 n3 n4').firstVersion;
  };
  assert.equal(firstVersion('demo-recovered-1') - firstVersion('demo'), 2 ** 40);
});
