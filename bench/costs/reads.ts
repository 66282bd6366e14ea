// Compares an atomic `getMany` of 16 keys in 4 shards with independent gets of the same keys. Both
// take turns on one cluster. Run it on an idle machine: `node bench/costs/reads.ts`.

import { performance } from 'node:perf_hooks';
import { connect } from '../../src/client/connect.ts';
import { mkv } from '../../test/harness/local-cluster.ts';
import { PlainNodes } from '../../test/harness/plain-nodes.ts';
import { until } from '../../test/harness/until.ts';
import { median } from '../modes/compare/figures.ts';

const SHARDS = ['a', 'b', 'c', 'd'];
const GROUPS = Array.from({ length: 250 }, (_, group) =>
  SHARDS.flatMap((shard) => [0, 1, 2, 3].map((at) => `${shard}/${group}/${at}`)),
);
const VALUE = Buffer.alloc(128, 1);
const ROUND_MS = 1_000;
const WARM_UP_ROUNDS = 3;
const ROUNDS = 7;
const START_MS = 60_000;

await using cleanup = new AsyncDisposableStack();
const nodes = await PlainNodes.prepare({ nodes: 3, flags: ['--split-load', '0'] });
cleanup.defer(() => nodes.close());
await Promise.all(nodes.urls().map((_, index) => nodes.start(index)));
const kv = cleanup.use(await connect({ endpoints: nodes.urls(), timeoutMs: START_MS }));
await kv.putMany(GROUPS.flat().map((key) => [key, VALUE]));
for (const start of SHARDS.slice(1)) {
  await until({ what: 'the shard is split', withinMs: START_MS }, async () => {
    const { code, output } = await mkv('--endpoint', nodes.url(0), 'shards', 'split', start);
    return code === 0 ? '' : output;
  });
}

async function callsPerSecond(clients: number, atomic: boolean): Promise<number> {
  const start = performance.now();
  let calls = 0;
  const work = async (): Promise<void> => {
    while (performance.now() < start + ROUND_MS)
      await kv.getMany(GROUPS[calls++ % GROUPS.length] ?? [], { atomic });
  };
  await Promise.all(Array.from({ length: clients }, work));
  return (1000 * calls) / (performance.now() - start);
}

for (const clients of [64, 1]) {
  const rates: number[] = [];
  const ratios: number[] = [];
  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round += 1) {
    const independent = await callsPerSecond(clients, false);
    const atomic = await callsPerSecond(clients, true);
    if (round < 0) continue;
    rates.push(atomic);
    ratios.push(atomic / independent);
  }
  const spread = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  console.log(
    `${clients} concurrent: ${median(rates).toFixed(0)} calls/s, ${median(ratios).toFixed(2)} of independent gets (${spread})`,
  );
}
