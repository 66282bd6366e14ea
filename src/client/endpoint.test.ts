import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../lib/kernel/errors.ts';
import { toAddress } from './endpoint.ts';

test('an endpoint may have a scheme, a trailing slash, whitespace or a BOM', () => {
  for (const endpoint of [
    'node0:8080',
    'http://node0:8080',
    'HTTP://node0:8080/',
    'https://node0:8080',
    ' node0:8080',
    'node0:8080\r',
    '\ufeffnode0:8080 ',
    '\thttp://node0:8080\n',
  ]) {
    assert.equal(toAddress(endpoint), 'node0:8080', JSON.stringify(endpoint));
  }
  assert.equal(toAddress('https://node0'), 'node0:443');
  assert.equal(toAddress('[::1]:8080'), '[::1]:8080');
});

test('an invalid endpoint is rejected with the remedy', () => {
  for (const endpoint of [
    '',
    ' ',
    'node0',
    'node0 :8080',
    'https://node0:8080/x',
    'http://node0/x',
  ]) {
    assert.throws(
      () => toAddress(endpoint),
      (error) => error instanceof MatrixError && /use HOST:PORT/.test(error.text),
      endpoint,
    );
  }
});
