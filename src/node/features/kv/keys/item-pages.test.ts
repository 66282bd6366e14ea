import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ScanItem } from '../../../../lib/api/kv/kv-types.ts';
import { compareBytes, EMPTY, rangeContains, utf8 } from '../../../../lib/kernel/bytes.ts';
import { between, type Random, SeededRandom } from '../../../../lib/kernel/random.ts';
import type { Engine, ScanPage, WriteOperation } from '../../../core/storage/engine.ts';
import { dataKey } from '../../../core/storage/keys.ts';
import { MemoryEngine } from '../../../core/storage/testing/memory-engine.ts';
import { ManualClock } from '../../../server/testing/memory-services.ts';
import { decodeValue, encodeValue } from '../state/record.ts';
import { ItemPages, type WantedPage } from './item-pages.ts';

const ALL = { start: EMPTY, end: EMPTY, call: { deadline: 10_000 } };

/**
 * Pages over an engine that counts how often it is scanned, and what they have to say at the
 * moment.
 */
class Rig {
  readonly items = new Map<string, ScanItem>();
  readonly #engine: Engine = new MemoryEngine();
  readonly #pages: ItemPages;
  scans = 0;

  constructor() {
    const engine = this.#engine;
    this.#pages = new ItemPages(
      {
        scan: (options) => {
          this.scans += 1;
          return engine.scan(options);
        },
        snapshot: (ranges) => engine.snapshot(ranges),
      },
      new ManualClock(),
    );
  }

  /** `undefined` deletes. */
  async write(...changes: readonly (readonly [name: string, value: string | undefined])[]) {
    const version = this.#versions;
    this.#versions += 1;
    const operations = changes.map(([name, text]): WriteOperation => {
      const key = dataKey(utf8(name));
      if (text === undefined) return { type: 'delete', key };
      return { type: 'put', key, value: encodeValue(key, { version, value: utf8(text) }) };
    });
    await this.#engine.write(operations);
    this.#pages.written(operations);
    for (const [name, text] of changes) {
      if (text === undefined) this.items.delete(name);
      else this.items.set(name, { key: utf8(name), value: utf8(text), version });
    }
  }

  read(wanted: Partial<WantedPage> = {}): Promise<ScanPage<ScanItem>> {
    return this.#pages.read({ ...ALL, limit: 1000, reverse: false, ...wanted }, decodeValue);
  }

  /** What `read` should find now. */
  expected({ limit, reverse, ...range }: WantedPage): string {
    const items = [...this.items.values()].filter(({ key }) => rangeContains(range, key));
    items.sort((a, b) => compareBytes(a.key, b.key) * (reverse ? -1 : 1));
    return describe({ entries: items.slice(0, limit), hasMore: items.length > limit });
  }

  #versions = 1;
}

function describe({ entries, hasMore }: ScanPage<ScanItem>): string {
  const texts = entries.map(({ key, value, version }) => {
    return `${Buffer.from(key).toString()}=${Buffer.from(value).toString()}@${version}`;
  });
  return `${texts.join(' ')}${hasMore ? ' ...' : ''}`;
}

function drawPage(random: Random): WantedPage {
  const [start, end] = [drawName(random), random.below(10) < 3 ? '' : drawName(random)];
  const reverse = random.below(10) === 0;
  return { ...ALL, start: utf8(start), end: utf8(end), limit: between(random, 1, 12), reverse };
}

function drawName(random: Random): string {
  return `k${between(random, 10, 70)}`;
}

test('every page reflects the time of its request, regardless of concurrent writes', async () => {
  const random = new SeededRandom(7);
  for (let round = 0; round < 20; round += 1) {
    const rig = new Rig();
    let pages = 0;
    for (let step = 0; step < 400; step += 1) {
      const asked = Array.from({ length: between(random, 0, 3) }, () => {
        const wanted = drawPage(random);
        return { found: rig.read(wanted), expected: rig.expected(wanted) };
      });
      pages += asked.length;
      if (random.below(10) < 3) {
        const change = (): [string, string | undefined] => {
          return [drawName(random), random.below(10) < 3 ? undefined : `v${step}`];
        };
        await rig.write(...Array.from({ length: between(random, 1, 4) }, change));
      }
      for (const { found, expected } of asked) assert.equal(describe(await found), expected);
    }
    assert.ok(rig.scans < pages * 0.9, `${rig.scans} of ${pages} pages were read from the disk`);
  }
});

test('a range that is scanned repeatedly is served from memory', async () => {
  const rig = new Rig();
  await rig.write(['a', '1'], ['b', '2'], ['c', '3']);
  for (let time = 0; time < 10; time += 1) {
    assert.equal(describe(await rig.read({ limit: 2 })), 'a=1@1 b=2@1 ...');
  }
  assert.equal(rig.scans, 4);
  await rig.write(['b', undefined], ['aa', '4']);
  assert.equal(describe(await rig.read({ limit: 2 })), 'a=1@1 aa=4@2 ...');
  assert.equal(rig.scans, 4);
});

test('concurrent page reads are limited, and queued ones reflect the time of their request', async () => {
  const rig = new Rig();
  await rig.write(['a', 'old']);
  const pages = Array.from({ length: 50 }, () => rig.read());
  assert.equal(rig.scans, 4);
  await rig.write(['a', 'new']);
  assert.ok(rig.scans < pages.length);
  for (const page of pages) assert.equal(describe(await page), 'a=old@1');
  assert.equal(describe(await rig.read()), 'a=new@2');
});

test('a failed page read frees its slot for the next one', async () => {
  const pages = new ItemPages(
    {
      snapshot: (ranges) => new MemoryEngine().snapshot(ranges),
      scan: () => Promise.reject(new Error('Unreadable')),
    },
    new ManualClock(),
  );
  const fail = () =>
    assert.rejects(pages.read({ ...ALL, limit: 1, reverse: false }, decodeValue), /Unreadable/);
  await Promise.all(Array.from({ length: 10 }, fail));
  await fail();
});

test('lesson 18: queued page reads are bounded, and are skipped after their deadline', async () => {
  const rig = new Rig();
  const read = () =>
    rig.read({ call: { deadline: 0 } }).then(
      () => 'read',
      (error) => error.text,
    );
  const ends = await Promise.all(Array.from({ length: 4 + 4096 + 1 }, read));
  const late =
    'The call would not finish before its deadline, because it must wait for earlier scans of the store';
  assert.deepEqual(ends, [
    ...Array(4).fill('read'),
    ...Array(4096).fill(late),
    'Too many scans are waiting for the disk (limit 4096)',
  ]);
  assert.equal(rig.scans, 4);
});
