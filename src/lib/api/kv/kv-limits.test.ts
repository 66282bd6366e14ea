import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NATIVE_END } from '../../kernel/native-range.ts';
import { KEY_BYTES_MAX } from './kv-limits.ts';

test('the key limit keeps every native key and bound shorter than the reserved keys', () => {
  assert.ok(KEY_BYTES_MAX + 3 <= NATIVE_END.length);
});
