import assert from 'node:assert/strict';
import { test } from 'node:test';
import { between, SeededRandom } from '../../kernel/random.ts';
import { ScanResponse, type ScanResponseInit } from '../gen/matrixkv/v1/kv_pb.ts';

const random = new SeededRandom(1);

/** Of a few bytes or of many, in small pieces or in large ones. */
function drawMessage(seal: number): ScanResponseInit {
  const valueBytesMax = [10, 300, 5_000, 40_000][random.below(4)] ?? 0;
  const items = Array.from({ length: between(random, 0, 60) }, (_, version) => {
    const value = new Uint8Array(between(random, 0, valueBytesMax)).fill(seal);
    return {
      key: Uint8Array.of(version, seal),
      value,
      version,
      ttlMs: version,
      leased: false,
      boundVersion: 0,
    };
  });
  return { items, next: Uint8Array.of(seal), interrupted: false };
}

test('messages of all sizes keep their bytes while others are written', () => {
  const messages = Array.from({ length: 400 }, (_, number) => drawMessage(number % 256));
  const written = messages.map((message) => ScanResponse.encode(message));
  written.forEach((bytes, at) => {
    assert.deepEqual(ScanResponse.decode(bytes), messages[at]);
  });
});

test('multi-part messages reserve space for a header, and large values are not copied', () => {
  const messages = Array.from({ length: 400 }, (_, number) => drawMessage(number % 256));
  const written = messages.map((message) => ScanResponse.encodeWithHeader(5, message));
  for (const [first] of written) first?.fill(0xff, 0, 5);
  written.forEach((parts, at) => {
    const body = Buffer.concat(parts).subarray(5);
    assert.deepEqual(ScanResponse.decode(body), messages[at]);
  });
  const value = new Uint8Array(50_000);
  assert.ok(ScanResponse.encodeWithHeader(5, { items: [{ value, version: 1 }] }).includes(value));
});

test('a message that fails to encode leaves no bytes behind', () => {
  const large = { value: new Uint8Array(50_000), version: 1 };
  const small = {
    key: Uint8Array.of(1),
    value: Uint8Array.of(2),
    version: 3,
    ttlMs: 4,
    leased: true,
    boundVersion: 3,
  };
  const kept = ScanResponse.encode({ items: [small] });
  for (const last of [large, { value: new Uint8Array(3_000), version: 1 }]) {
    // Written backwards, the first item is the one that fails.
    const items = [{ version: -1 }, ...Array.from({ length: 20 }, () => last)];
    assert.throws(() => ScanResponse.encode({ items }), /non-negative safe integer/);
    assert.deepEqual(ScanResponse.encode({ items: [small] }), kept);
  }
  assert.deepEqual(ScanResponse.decode(kept), {
    items: [small],
    next: undefined,
    interrupted: false,
  });
});
