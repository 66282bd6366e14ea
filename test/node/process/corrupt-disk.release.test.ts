// A node dies, and something happens to its files before it is started again. The node says what is
// wrong, and the cluster serves nobody anything old (lessons 23 and 24).

import assert from 'node:assert/strict';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { NODE_EXIT_CODES } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { checkLinearizable } from '../../../src/lib/verify/linearizable.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';
import { type Damage, damageFile } from '../storage-engine/known-database.ts';
import { RecordedClients } from './recorded-clients.ts';

const PATIENCE_MS = 30_000;
const SUCCESSES = 200;
const CHECKPOINTS = 4;
const VICTIM = 2;

describe('corrupt disks', () => {
  let nodes: PlainNodes | undefined;
  let load: RecordedClients | undefined;
  after(async () => {
    await load?.stop().catch(() => {});
    await nodes?.close();
  });

  async function damage(cluster: PlainNodes, pattern: RegExp, kind: Damage): Promise<void> {
    const directory = join(cluster.dataDirectory(VICTIM), 'db');
    const name = (await readdir(directory)).filter((file) => pattern.test(file)).sort()[0] ?? '';
    const path = join(directory, name);
    await damageFile(path, { damage: kind, at: Math.floor((await stat(path)).size / 2) });
  }

  /** The cluster has served so many more requests. */
  async function served(clients: RecordedClients): Promise<void> {
    const before = clients.endings.ok;
    await until({ what: 'the cluster serves', withinMs: PATIENCE_MS }, () =>
      clients.endings.ok >= before + SUCCESSES ? '' : `${clients.endings.ok - before} successes`,
    );
  }

  /** Without checkpoints, LevelDB's log holds nothing that the WAL could not restore. */
  async function checkpointed(cluster: PlainNodes): Promise<void> {
    await until({ what: 'the node writes checkpoints', withinMs: PATIENCE_MS }, async () => {
      const metrics = await (await fetch(`${cluster.urls()[VICTIM]}/metrics`)).text();
      const count = Number(/^matrixkv_storage_checkpoint_seconds_count (\d+)/m.exec(metrics)?.[1]);
      return count >= CHECKPOINTS ? '' : `${count} checkpoints`;
    });
  }

  test('lesson 23: a node reports its corrupt files, and no client reads stale data', {
    timeout: 110_000,
  }, async () => {
    const cluster = await PlainNodes.prepare({ nodes: 3 });
    nodes = cluster;
    for (const index of [0, 1, 2]) await cluster.start(index);
    await cluster.untilReady([0, 1, 2], PATIENCE_MS);
    const options = { clients: 6, keys: 40, pauseMsMax: 5, valueBytes: 500 };
    const random = new SeededRandom(1);
    const clients = new RecordedClients({ ...options, random, nodes: cluster.urls() });
    load = clients;
    clients.start();
    await served(clients);

    // A start makes a table of what the log held.
    await cluster.kill(VICTIM);
    await cluster.start(VICTIM);
    await cluster.untilReady([VICTIM], PATIENCE_MS);
    await checkpointed(cluster);
    await served(clients);
    await cluster.kill(VICTIM);
    await damage(cluster, /\.ldb$/, 'flip');
    const refused = await cluster.start(VICTIM);
    assert.equal((await refused.ended).code, NODE_EXIT_CODES.damaged);
    assert.match(refused.output(), /is corrupt \(\d+\.ldb: .*\): move the directory away/);

    // The same bit again: the table is whole. What the log has lost then is lost.
    await damage(cluster, /\.ldb$/, 'flip');
    await damage(cluster, /\.log$/, 'cut');
    await cluster.start(VICTIM);
    // Ready all the same: it carries requests to the others.
    await cluster.untilReady([VICTIM], PATIENCE_MS);
    assert.match(cluster.output(VICTIM), /Disk has lost synced writes/);
    assert.match(cluster.output(VICTIM), /Replica is corrupt and was quarantined/);
    assert.match(cluster.output(VICTIM), /Prophet member is corrupt and will not vote/);
    await served(clients);
    await clients.stop();
    const verdict = checkLinearizable(clients.history.operations());
    assert.equal(verdict.type, 'linearizable');
  });
});
