import assert from 'node:assert/strict';
import { request } from 'node:http';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { startTestServer } from '../testing/memory-services.ts';

/** Each piece becomes a chunk of its own. */
function putInChunks(url: string, pieces: readonly Buffer[]): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { method: 'PUT' }, (answer) => {
      answer.resume().on('end', () => resolve(answer.statusCode));
    });
    outgoing.on('error', reject);
    for (const piece of pieces) outgoing.write(piece);
    outgoing.end();
  });
}

test('a body is the same however it is split into chunks', async () => {
  const { url } = await startTestServer();
  const sizes = fc.array(
    fc.oneof(fc.integer({ min: 1, max: 9 }), fc.integer({ min: 900, max: 20_000 })),
    { minLength: 20, maxLength: 60 },
  );
  await fc.assert(
    fc.property(sizes, async (lengths) => {
      const pieces = lengths.map((length, at) => Buffer.alloc(length, `${at}.${length};`));
      const status = await putInChunks(`${url}/v1/kv/a`, pieces);
      assert.ok(status === 200 || status === 201);
      const stored = await (await fetch(`${url}/v1/kv/a`)).arrayBuffer();
      assert.ok(Buffer.concat(pieces).equals(Buffer.from(stored)));
    }),
    { numRuns: 100, seed: 20261220 },
  );
});
