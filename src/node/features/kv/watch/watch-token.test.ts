import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { formatToken, parseToken } from './watch-token.ts';

const range = { start: utf8('a'), end: EMPTY };
const scope = { clusterId: 'demo', range };

test('a token from another cluster, such as one from before a recovery, has no history', () => {
  const token = formatToken(scope, [{ ...range, position: 7 }]);
  assert.equal(parseToken(scope, token)[0]?.position, 7);
  assert.throws(() => parseToken({ ...scope, clusterId: 'other' }, token), {
    code: 'HISTORY_GONE',
  });
});

test('a token cannot name keys outside its range, even with a valid checksum', () => {
  const narrow = { clusterId: 'demo', range: { start: utf8('b'), end: utf8('d') } };
  for (const ends of [['e'], [''], ['a'], ['c', 'c'], ['d', 'e']]) {
    const pieces = ends.map((end) => ({ start: EMPTY, end: utf8(end), position: 1 }));
    assert.throws(
      () => parseToken(narrow, formatToken(narrow, pieces)),
      { code: 'INVALID_ARGUMENT' },
      ends.join(),
    );
  }
});
