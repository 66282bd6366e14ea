import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isObject } from '../lib/kernel/json-reader.ts';
import { decodeFile, encodeFile } from './checksummed-file.ts';
import type { NodeReport } from './node-report.ts';

const REPORT: NodeReport = {
  clusterId: 'demo',
  node: 'node0',
  storeId: 1,
  nonce: Uint8Array.of(0, 255, 7),
  incarnation: 3,
  replicas: [],
  damaged: [{ shardId: 5, reason: 'a flipped byte' }],
};

test('a report round-trips, including its byte arrays', () => {
  const text = encodeFile('report', REPORT);
  assert.deepEqual(decodeFile('report', { name: 'a', text }), REPORT);
});

test('a modified, truncated or foreign file is rejected with its name', () => {
  const text = encodeFile('report', REPORT);
  for (const wrong of [
    text.replace('"storeId": 1', '"storeId": 2'),
    text.slice(0, -20),
    '',
    '{}',
  ]) {
    assert.throws(() => decodeFile('report', { name: 'node0.report', text: wrong }), {
      code: 'INVALID_ARGUMENT',
      message: /node0\.report/,
    });
  }
  assert.throws(() => decodeFile('plan', { name: 'a', text }), /it is not a plan/);
});

function reverseKeys(text: string): string {
  return JSON.stringify(JSON.parse(text), (_name, value: unknown) =>
    isObject(value) ? Object.fromEntries(Object.entries(value).reverse()) : value,
  );
}

test('the order of keys does not matter, but the order of a list does', () => {
  const report = { ...REPORT, damaged: [...REPORT.damaged, { shardId: 6, reason: 'lost' }] };
  const text = reverseKeys(encodeFile('report', report));
  assert.deepEqual(decodeFile('report', { name: 'a', text }), report);
  const json = JSON.parse(text);
  json.content.damaged.reverse();
  assert.throws(() => decodeFile('report', { name: 'a', text: JSON.stringify(json) }), /modified/);
});

test('a file of another format is rejected', () => {
  const text = encodeFile('report', REPORT).replace('"format": 3', '"format": 1');
  assert.throws(() => decodeFile('report', { name: 'a', text }), /use one release for all steps/);
});
