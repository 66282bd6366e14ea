// A backup of real nodes is one moment of the whole cluster. Each writer raises its counters, one
// per shard, in key order, so at no moment is a later counter ahead of an earlier one.
//
// On loopback, all stores take their part of a snapshot faster than a writer can pass from one to
// another. The test therefore delays the link from the coordinating node to one leader.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { type Client, connect } from '../../../src/client/connect.ts';
import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import { readBackupRange } from '../../../src/lib/backup/read-backup-range.ts';
import { DirectoryStore } from '../../../src/lib/backup/stores/directory-store.ts';
import { EMPTY, view } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { ProxyNetwork } from '../../chaos/network/proxy-network.ts';
import { readShards, storeIdOf } from '../../harness/cluster-views.ts';
import { callJson } from '../../harness/http-calls.ts';
import { MKV, mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const PATIENCE_MS = 60_000;
const TIME = { timeout: 240_000 };
const SHARDS = Array.from({ length: 8 }, (_, at) => `shard-${String(at).padStart(2, '0')}`);
const WRITERS = Array.from({ length: 4 }, (_, at) => `writer-${at}`);
/** Limits the CPU time that the writers take. */
const WRITE_GAP_MS = 10;
/** At the test's rate, these values make a backup last for three seconds. */
const FILLER_BYTES = 400_000;
const RATE = '1MB';
const PER_SHARD_BACKUPS_MAX = 20;
/** `mkv` calls the first node, and the third learns late of each phase. */
const SLOW_LINK = { from: 0, to: 2 };
const DELAY_MS = 150;

class Writers {
  readonly failures: unknown[] = [];
  /** By writer: the value that all its counters have reached. */
  readonly #rounds = WRITERS.map(() => 0);
  readonly #running: readonly Promise<void>[];
  #isStopped = false;

  constructor(client: Client) {
    this.#running = WRITERS.map((_, writer) =>
      this.#write(client, writer).catch((error: unknown) => void this.failures.push(error)),
    );
  }

  /** Waits until every writer has completed another round, and returns the lowest counter. */
  async untilNextRound(): Promise<number> {
    const earlier = [...this.#rounds];
    await until({ what: 'another round of writes', withinMs: PATIENCE_MS }, () =>
      this.#rounds.some((round, at) => round === earlier[at]) ? `failures: ${this.failures}` : '',
    );
    return Math.min(...this.#rounds);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }

  async #write(client: Client, writer: number): Promise<void> {
    for (let round = 1; !this.#isStopped; round += 1) {
      for (const shard of SHARDS) {
        await client.put(`${shard}/${WRITERS[writer]}`, String(round), { timeoutMs: PATIENCE_MS });
        await setTimeout(WRITE_GAP_MS);
      }
      this.#rounds[writer] = round;
    }
  }
}

/** The counters of each writer, in key order. */
async function countersIn(entries: AsyncIterable<Entry>): Promise<readonly number[][]> {
  const values = new Map<string, Uint8Array>();
  for await (const { key, value } of entries) values.set(view(key).toString(), value);
  const keys = SHARDS.flatMap((shard) => ['filler', ...WRITERS].map((name) => `${shard}/${name}`));
  assert.deepEqual([...values.keys()], keys);
  return WRITERS.map((writer) =>
    SHARDS.map((shard) => Number(view(values.get(`${shard}/${writer}`) ?? EMPTY).toString())),
  );
}

function isOutOfOrder(counters: readonly number[]): boolean {
  return counters.some((counter, at) => counter > (counters[at - 1] ?? counter));
}

async function start(nodes: PlainNodes): Promise<Client> {
  const indexes = nodes.urls().map((_, index) => index);
  for (const index of indexes) await nodes.start(index);
  await nodes.untilReady(indexes, PATIENCE_MS);
  return await connect({ endpoints: indexes.map((index) => nodes.peerAddress(index)) });
}

/** Makes the writers pass from the second node to the third. */
async function placeLeaders(nodes: PlainNodes): Promise<void> {
  const url = nodes.url(1);
  await until({ what: 'the leaders are placed', withinMs: PATIENCE_MS }, async () => {
    const shards = await readShards(url);
    for (const index of [1, 2]) {
      const shard = shards.find(({ start }) => start === SHARDS[index]);
      const body = JSON.stringify({ storeId: await storeIdOf(url, `node${index}`) });
      await callJson(`${url}/v1/shards/${shard?.id}/leader`, { method: 'POST', body });
    }
    return '';
  });
}

describe('a backup during ordered writes to many shards', () => {
  let directory = '';
  let network: ProxyNetwork;
  let source: PlainNodes;
  let target: PlainNodes;
  let clients: Client[] = [];
  let restored: Client;
  let writers: Writers;

  before(async () => {
    directory = await makeDirectory();
    network = await ProxyNetwork.open(3, new SystemRandom());
    const places = network.places.map(({ environment, ...place }, index) => ({
      ...place,
      dataDirectory: join(directory, `node${index}`),
      start: { environment },
    }));
    source = PlainNodes.at(places, []);
    target = await PlainNodes.prepare({ nodes: 1, flags: ['--cluster-id', 'restored'] });
    const [client, other] = await Promise.all([start(source), start(target)]);
    clients = [client, other];
    restored = other;
    for (const key of SHARDS) {
      await until({ what: `a split at ${key}`, withinMs: PATIENCE_MS }, async () => {
        const body = JSON.stringify({ key });
        await callJson(`${source.url(0)}/v1/shards/split`, { method: 'POST', body });
        return '';
      });
      await client.put(`${key}/filler`, randomBytes(FILLER_BYTES), { timeoutMs: PATIENCE_MS });
    }
    network.delay(SLOW_LINK, DELAY_MS);
    writers = new Writers(client);
    await writers.untilNextRound();
  }, TIME);

  after(async () => {
    await Promise.all([writers?.stop(), ...clients.map((client) => client.close())]);
    await Promise.all([source?.close(), target?.close()]);
    await Promise.all([network?.close(), removeDirectory(directory)]);
  });

  const create = (location: string, ...flags: readonly string[]): readonly string[] => [
    'backup',
    'create',
    location,
    '--endpoint',
    source.urls().join(),
    ...flags,
  ];

  test('can have a later counter ahead of an earlier one with --per-shard', TIME, async (t) => {
    const path = join(directory, 'per-shard');
    const random = new SystemRandom();
    const context = {
      store: new DirectoryStore({ path, random }),
      clock: new SystemClock(),
      random,
    };
    for (let attempt = 1; attempt <= PER_SHARD_BACKUPS_MAX; attempt += 1) {
      await placeLeaders(source);
      const { code, output } = await mkv(...create(path, '--per-shard', '--rate', 'unlimited'));
      assert.equal(code, 0, output);
      const { entries } = await readBackupRange({
        ...context,
        range: { start: EMPTY, end: EMPTY },
      });
      const torn = (await countersIn(entries)).filter(isOutOfOrder);
      t.diagnostic(`Backup ${attempt}: ${torn.length} of ${WRITERS.length} writers out of order`);
      if (torn.length > 0) return;
    }
    assert.fail(`${PER_SHARD_BACKUPS_MAX} backups were in order`);
  });

  test('is restored in order although a node was killed, and fails no write', TIME, async () => {
    const path = join(directory, 'consistent');
    await placeLeaders(source);
    const acknowledged = await writers.untilNextRound();
    const backup = startProgram([MKV, ...create(path, '--rate', RATE)]);
    const chunks = async (): Promise<number> => {
      const names = await readdir(join(path, 'chunks'), { recursive: true });
      return names.filter((name) => /[0-9a-f]{64}$/.test(name)).length;
    };
    await until({ what: 'the first chunk', withinMs: PATIENCE_MS, pollMs: 10 }, async () =>
      !backup.isRunning() || (await chunks()) > 0 ? '' : backup.output(),
    );
    // The command is suspended, so that it cannot finish before a slow machine has killed the node.
    backup.signal('SIGSTOP');
    const chunksBeforeKill = await chunks().catch(() => assert.fail(backup.output()));
    await source.kill(0);
    backup.signal('SIGCONT');
    assert.equal((await backup.ended).code, 0, backup.output());
    assert.ok(chunksBeforeKill < (await chunks()), 'The backup was complete before the kill');
    await writers.untilNextRound();
    await writers.stop();
    assert.deepEqual(writers.failures, []);

    const { code, output } = await mkv('restore', path, '--endpoint', target.url(0));
    assert.equal(code, 0, output);
    for (const counters of await countersIn(restored.scan({}))) {
      assert.ok(!isOutOfOrder(counters), `A later counter is ahead: ${counters}`);
      const [lowest, highest] = [Math.min(...counters), Math.max(...counters)];
      assert.ok(highest - lowest <= 1, `An earlier counter is two rounds ahead: ${counters}`);
      assert.ok(lowest >= acknowledged, `Round ${acknowledged} is missing: ${counters}`);
    }
  });
});
