// The formats and encodings that `mkv import` reads. The samples are the unchanged output of
// etcdctl 3.4.16 (`get --prefix "" -w json`) and Consul 1.7.3 (`kv export`).

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ENTRY_JSON_BYTES_MAX } from '../../../src/cli/import-export/entry-json.ts';
import { JsonLinesReader } from '../../../src/cli/import-export/json-lines.ts';
import { toMapKey, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { readInput } from './read-input.ts';

const GOOD = '{"key":"a","value":"1"}';
const SHARED = [
  ['app/a-empty', ''],
  ['app/binary', '\x00\xff\xfe\n'],
  ['app/bom', '\xef\xbb\xbftext'],
];

function sample(name: string): string {
  return readFileSync(new URL(`samples/${name}.txt`, import.meta.url), 'utf8');
}

function raw(text: string): string {
  return toMapKey(utf8(text));
}

test('the output of etcdctl and Consul is detected and decoded', async () => {
  assert.deepEqual(await readInput(sample('etcd')), {
    entries: [
      ...SHARED,
      [raw('app/café <\ufeff🔑>'), 'line 1\r\nline 2'],
      ['lock', 'holder'],
      ['other', 'x'],
      ['raw\xff', 'binary key'],
    ],
  });
  assert.deepEqual(await readInput(sample('consul')), { entries: [...SHARED, ['other', 'x']] });
  assert.deepEqual(await readInput(sample('etcd-empty')), { entries: [] });
  assert.deepEqual(await readInput(sample('consul-empty')), { entries: [] });
});

test('a BOM, CRLF, blank lines and chunk boundaries do not change the result', async () => {
  const lines = `{"key":"é🔑","value":"\ufeffx"}\n${GOOD}\n`;
  for (const clean of [lines, sample('etcd'), sample('consul')]) {
    const expected = await readInput(clean);
    assert.equal(expected.fault, undefined);
    const windows = `\r\n${clean.replaceAll('\n', '\r\n \r\n')}`;
    const variants = [`\ufeff${windows}`, clean.trimEnd()];
    for (const variant of variants) {
      for (const chunkBytes of [1, 3, 4096]) {
        assert.deepEqual(await readInput(variant, { chunkBytes }), expected);
      }
    }
  }
});

test('any text survives in a JSON document, however it is escaped and cut', async () => {
  const unit = fc.constantFrom(...'a"\\\n{}[],é\ufeff\u2028🔑\0');
  const items = fc.array(fc.record({ key: fc.string({ unit }), value: fc.string({ unit }) }));
  const escapeAll = (json: string): string =>
    json.replaceAll(/[^ -~]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const chunk = fc.integer({ min: 1, max: 99 });
  await fc.assert(
    fc.property(items, fc.boolean(), chunk, async (list, isEscaped, chunkBytes) => {
      const json = JSON.stringify({ items: list });
      const entries = list.map(({ key, value }) => [raw(key), raw(value)]);
      const read = await readInput(isEscaped ? escapeAll(json) : json, { chunkBytes });
      assert.deepEqual(read, { entries });
    }),
    { numRuns: 50 },
  );
});

test('a bad line is reported with its number and cause, after the lines before it', async () => {
  for (const [line, cause] of [
    ['{"key":"b" "value":"secret"}', 'it is not valid JSON at character 12'],
    ['secret', 'it is not valid JSON'],
    ['{', 'each object must be on one line, as `jq -c` prints it'],
    ['["b"]', 'it is not a JSON object'],
    ['{"key":"b","version":7}', '"value" is missing'],
    ['{"key":7,"value":""}', '"key" is not a string'],
    ['{"key":"b","value":"\\ud800"}', '"value" has a lone surrogate, which UTF-8 cannot represent'],
    ['{"key":"b","value":"\xe9"}', 'it is not valid UTF-8: save the file as UTF-8'],
    ['{"key":"b","value":"","encoding":"hex"}', '"encoding" is neither "text" nor "base64"'],
    ['{"key":"Y!==","value":"","encoding":"base64"}', '"key" is not standard base64 with padding'],
    [
      '{"key":"b","flags":0,"value":"eA=="}',
      'it has the unknown field "flags", expected only key, value, encoding, version, ttlMs, leased',
    ],
  ]) {
    const content = Buffer.from(`${GOOD}\n\n${line}\n${GOOD}\n`, 'latin1');
    const expected = { entries: [['a', '1']], fault: `line 3: ${cause}` };
    assert.deepEqual(await readInput(content), expected);
  }
});

test('UTF-16 is rejected with the remedy', async () => {
  const expected = { entries: [], fault: 'input: it is not valid UTF-8: save it as UTF-8' };
  for (const text of [`\ufeff${GOOD}`, GOOD]) {
    assert.deepEqual(await readInput(Buffer.from(text, 'utf16le')), expected);
    assert.deepEqual(await readInput(Buffer.from(text, 'utf16le').swap16()), expected);
  }
});

test('a line is rejected as soon as it passes the limit', () => {
  const reader = new JsonLinesReader({ resumeAfter: 0, emit: () => assert.fail() });
  const chunk = Buffer.alloc(2 ** 20, 'x');
  for (let chunks = 1; chunks * chunk.length <= ENTRY_JSON_BYTES_MAX; chunks += 1) {
    reader.push(chunk);
  }
  assert.throws(() => reader.push(chunk), /longer than 60 MiB/);
});

test('an incomplete or malformed document is rejected', async () => {
  const entry = '{"key":"a","flags":0,"value":""}';
  const cases: readonly (readonly [string, number, RegExp])[] = [
    [sample('etcd-limit'), 2, /^input: it is incomplete, because it has "more": true/],
    [sample('etcd-keys-only'), 0, /^input: its keys have no values/],
    [sample('etcd').slice(0, 400), 3, /^entry 4: the input ends in the middle/],
    ['{"header":{},"count":7}', 0, /^input: it only counts the keys/],
    [`{"items":[${GOOD}],"next":"AQBr"}`, 1, /^input: it is incomplete, because its last page/],
    [`[${GOOD}]`, 0, /^input: its values may be text or base64: pass --format/],
    [`[${entry},]`, 1, /^entry 2: it is not valid JSON$/],
    [`[${entry}${entry}]`, 1, /^entry 2: it is not valid JSON$/],
    [`[${entry}}`, 1, /^entry 2: it is not valid JSON$/],
    [`[${entry},null]`, 1, /^entry 2: it is not a JSON object$/],
    [`[${entry},{"key":"\xe9","flags":0}]`, 1, /^entry 2: it is not valid UTF-8/],
    [`[${entry}] 7`, 1, /^input: /],
    [`[{"key":${'['.repeat(20)}`, 0, /^entry 1: it is nested too deeply$/],
    ['{"items":7}', 0, /^input: "items" is not an array$/],
  ];
  for (const [content, count, expected] of cases) {
    const { entries, fault } = await readInput(Buffer.from(content, 'latin1'));
    assert.match(fault ?? 'none', expected);
    assert.equal(entries.length, count, content);
  }
});

test('options override the detection and the check for --keys-only', async () => {
  const array = '[{"key":"a","value":"eA=="}]';
  assert.deepEqual(await readInput(array, { format: 'scan' }), { entries: [['a', 'eA==']] });
  assert.deepEqual(await readInput(array, { format: 'consul' }), { entries: [['a', 'x']] });
  for (const content of [array, GOOD, '']) {
    assert.match((await readInput(content, { format: 'etcd' })).fault ?? '', /^input: /);
  }
  const empty = await readInput(sample('etcd-keys-only'), { allowEmptyValues: true });
  assert.deepEqual([empty.entries.length, empty.fault], [7, undefined]);
});

test('reading resumes after a position, which must exist', async () => {
  const resumed = await readInput(`bad\n\n${GOOD}\n`, { resumeAfter: 2 });
  assert.deepEqual(resumed, { entries: [['a', '1']] });
  const document = await readInput(sample('consul'), { resumeAfter: 3 });
  assert.deepEqual(document, { entries: [['other', 'x']] });
  assert.match((await readInput(GOOD, { resumeAfter: 2 })).fault ?? '', /it ends at line 1/);
});
