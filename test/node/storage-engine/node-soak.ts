// Sends overwrites and deletes to one real node while consistency checks and splits hold snapshots.
// It continuously reads back the keys at LevelDB's table boundaries, and all keys at the end.

import assert from 'node:assert/strict';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { BulkKeys } from '../../chaos/load/bulk-keys.ts';
import { readBorders } from '../../chaos/load/table-borders.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { pause } from '../../harness/until.ts';

const FLAGS = ['--hash-check-interval', '2s', '--shard-capacity', '16MiB'];
const GROUP_KEYS = 100;
const WRITERS = 4;
const CHECK_PAUSE_MS = 200;
const REPORT_BYTES = 250_000_000;

export async function soakNode(options: {
  readonly bytes: number;
  readonly keys: number;
  readonly seed: number;
}): Promise<void> {
  const count = options.keys - (options.keys % GROUP_KEYS);
  const random = new SeededRandom(options.seed);
  const findings: string[] = [];
  const onFinding = (sentence: string): number => findings.push(sentence);
  const keys = new BulkKeys({ keys: count, groupKeys: GROUP_KEYS, random, onFinding });
  const nodes = await PlainNodes.prepare({ nodes: 1, flags: FLAGS });
  const url = nodes.url(0);
  const isRunning = (): boolean =>
    keys.totals.bytesWritten < options.bytes && findings.length === 0 && nodes.isRunning(0);
  const write = async (): Promise<void> => {
    while (isRunning()) await keys.write(url, random.below(count));
  };
  const checkBorders = async (): Promise<void> => {
    for (let reportAt = REPORT_BYTES; isRunning(); await pause(CHECK_PAUSE_MS)) {
      const { indexes, deepestLevel } = await readBorders(nodes.dataDirectory(0));
      await Promise.all(indexes.map((index) => keys.check(url, index)));
      const { bytesWritten, readsChecked } = keys.totals;
      if (bytesWritten < reportAt) continue;
      console.log(`${reportAt / 1e6} MB written, ${readsChecked} reads, level ${deepestLevel}`);
      reportAt += REPORT_BYTES;
    }
  };
  try {
    await nodes.start(0);
    await nodes.untilReady([0], 60_000);
    await Promise.all([checkBorders(), ...Array.from({ length: WRITERS }, write)]);
    const before = keys.totals.readsChecked;
    for (let index = 0; index < count; index += 1) await keys.check(url, index);
    assert.deepEqual(findings, []);
    assert.equal(keys.totals.readsChecked - before, count, nodes.output(0).slice(-2000));
    const metrics = await (await fetch(`${url}/metrics`)).text();
    console.log(metrics.match(/^matrixkv_shard_(splits|hash_checks)_total.*/gm)?.join('\n'));
  } finally {
    await nodes.close();
  }
}
