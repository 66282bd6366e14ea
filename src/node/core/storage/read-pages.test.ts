import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { readPages } from './read-pages.ts';
import { MemoryEngine } from './testing/memory-engine.ts';

async function filled(): Promise<MemoryEngine> {
  const engine = new MemoryEngine();
  const keys = ['a', 'b', 'c', 'd', 'e'];
  await engine.write(keys.map((key) => ({ type: 'put', key: utf8(key), value: utf8('v') })));
  return engine;
}

async function pagesOf(engine: MemoryEngine, limit: number, end = ''): Promise<string[]> {
  const range = { start: utf8('a'), end: utf8(end) };
  const pages: string[] = [];
  for await (const page of readPages(engine, { ...range, limit, bytesMax: 1000 })) {
    pages.push(page.map(({ key }) => Buffer.from(key).toString()).join(''));
  }
  return pages;
}

test('readPages() returns every entry once, in pages no larger than the limit', async () => {
  const engine = await filled();
  assert.deepEqual(await pagesOf(engine, 2), ['ab', 'cd', 'e']);
  assert.deepEqual(await pagesOf(engine, 5), ['abcde']);
  assert.deepEqual(await pagesOf(engine, 2, 'e'), ['ab', 'cd']);
  await engine.close();
});

test('readPages() requests a few entries first, and full pages if there are more', async () => {
  const engine = new MemoryEngine();
  const keys = Array.from({ length: 300 }, (_, at) => utf8(`a${1000 + at}`));
  await engine.write(keys.map((key) => ({ type: 'put', key, value: utf8('v') })));
  const pages: number[] = [];
  for await (const page of readPages(engine, {
    start: EMPTY,
    end: EMPTY,
    limit: 200,
    bytesMax: 1e6,
  }))
    pages.push(page.length);
  assert.deepEqual(pages, [32, 200, 68]);
  await engine.close();
});

test('readPages() returns no page for an empty range', async () => {
  const engine = new MemoryEngine();
  assert.deepEqual(await pagesOf(engine, 2), []);
  await engine.close();
});
