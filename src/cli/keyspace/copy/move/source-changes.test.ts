import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../../lib/kernel/assert.ts';
import { WatchResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { rangeOf } from '../key-prefix.ts';
import { SourceChanges } from './source-changes.ts';

/** Each response lists the revisions of its events. The watch starts after revision 1. */
function changesOf(...responses: { revisions: number[]; fragment?: boolean }[]) {
  const next = async (): Promise<WatchResponse> => {
    const { revisions, fragment } = must(responses.shift(), 'It must not wait for more');
    const events = revisions.map((modRevision) => ({ kv: { modRevision } }));
    return WatchResponse.decode(WatchResponse.encode({ events, fragment }));
  };
  const changes = new SourceChanges({ next, [Symbol.dispose]() {} }, 1, rangeOf());
  return async (goal: number) => {
    const revisions: number[] = [];
    for await (const some of changes.upTo(goal))
      revisions.push(...some.map((kv) => kv.modRevision));
    return revisions;
  };
}

test('the changes end exactly at the revision, even if it spans fragments', async () => {
  const upTo = changesOf(
    { revisions: [2, 3], fragment: true },
    { revisions: [3, 4], fragment: true },
    { revisions: [5, 6] },
  );
  assert.deepEqual(await upTo(1), []);
  assert.deepEqual(await upTo(3), [2, 3, 3]);
  assert.deepEqual(await upTo(4), [4]);
  assert.deepEqual(await upTo(6), [5, 6]);
});

test('a watch that skips a revision fails', async () => {
  await assert.rejects(changesOf({ revisions: [2, 4] })(4), { code: 'HISTORY_GONE' });
});
