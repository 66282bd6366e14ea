import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../../lib/kernel/bytes.ts';
import { type RequestOpInit, TxnRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { checkDuplicates, parseTransaction } from './transaction.ts';

const put = (key: string): RequestOpInit => ({
  request: { case: 'requestPut', value: { key: utf8(key) } },
});
const remove = (key: string, end = ''): RequestOpInit => ({
  request: { case: 'requestDeleteRange', value: { key: utf8(key), rangeEnd: utf8(end) } },
});
const nested = (success: RequestOpInit[], failure: RequestOpInit[] = []): RequestOpInit => ({
  request: { case: 'requestTxn', value: TxnRequest.encode({ success, failure }) },
});

function check(success: RequestOpInit[]): void {
  checkDuplicates(parseTransaction(TxnRequest.decode(TxnRequest.encode({ success }))));
}

test('a branch must not put a key that it also puts or deletes', () => {
  for (const branch of [
    [put('b'), put('a'), put('b')],
    [put('a'), remove('a')],
    [put('a'), put('c'), remove('b', 'd')],
    [nested([put('a'), put('a')])],
    [nested([], [put('a')]), nested([put('a')])],
    [nested([], [remove('a')]), nested([put('a')])],
    [put('a'), nested([remove('a')])],
  ]) {
    assert.throws(() => check(branch), { failure: 'duplicateKey' });
  }
  check([put('a'), put('d'), remove('b', 'd'), remove('b'), remove('e', 'a')]);
  check([nested([put('a')], [put('a')]), nested([put('b')], [remove('b')])]);
});

test("the check has the gaps of etcd's", () => {
  check([nested([put('a')]), nested([remove('a')])]);
  check([put('b'), remove('a', '\0')]);
});
