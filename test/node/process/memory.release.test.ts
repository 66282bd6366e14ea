// Memory while one of three nodes is dead and the others are written at full load. The test is
// bounded by its work, which is several times what a node may hold of it.

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { leaderNameOf } from '../../harness/cluster-views.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';

const PATIENCE_MS = 60_000;
const NODES = [0, 1, 2];
const WRITERS = 8;
/** Of each size one after the other: about 110 MB. */
const VALUE_BYTES = [20, 1_000, 60_000, 1_000_000];
const WRITES = 4 * 105;
/** Values of all sizes are among those that are read in the end. */
const READ_STEP = 7;
const HEAP_MEGABYTES = 128;
/** The bytes of keys and values lie outside of that: a log of 8 MiB, and what is on its way. */
const BUFFER_BYTES_MAX = 80_000_000;

function keyOf(write: number): string {
  return `key-${String(write).padStart(4, '0')}`;
}

function textOf(write: number): string {
  return `${write} `.padEnd(VALUE_BYTES[write % VALUE_BYTES.length] ?? 0, '.');
}

/** Repeated until it is taken: a crowded node may refuse. */
async function write(node: string, number: number): Promise<void> {
  await until({ what: `write ${number}`, withinMs: PATIENCE_MS }, async () => {
    const url = `${node}/v1/kv/${keyOf(number)}`;
    const { status, body } = await call(url, { method: 'PUT', body: textOf(number) });
    return status === 200 || status === 201 ? '' : `${status} ${body}`;
  });
}

async function bufferBytes(node: string): Promise<number> {
  const { body } = await call(`${node}/metrics`);
  const line = /^nodejs_external_memory_bytes (\S+)/m.exec(body);
  return Number(line?.[1]);
}

describe('memory', () => {
  let nodes: PlainNodes | undefined;
  after(async () => {
    await nodes?.close();
  });

  test('lesson 18: a dead follower does not fill the memory of the others, and catches up', {
    timeout: 240_000,
  }, async (t) => {
    const start = { heapMegabytes: HEAP_MEGABYTES };
    const cluster = await PlainNodes.prepare({ nodes: NODES.length, start });
    nodes = cluster;
    for (const index of NODES) await cluster.start(index);
    await cluster.untilReady(NODES, PATIENCE_MS);
    await write(cluster.url(0), 0);
    const leaderName = await leaderNameOf(cluster.url(0), keyOf(0));
    const leader = NODES.findIndex((index) => leaderName === `node${index}`);
    const dead = (leader + 1) % NODES.length;
    const survivors = NODES.filter((index) => index !== dead);
    await cluster.kill(dead);

    let next = 1;
    let largest = 0;
    const writer = async (): Promise<void> => {
      while (next < WRITES) {
        const number = next;
        next += 1;
        await write(cluster.url(leader), number);
        if (number % 20 !== 0) continue;
        const bytes = await Promise.all(survivors.map((index) => bufferBytes(cluster.url(index))));
        largest = Math.max(largest, ...bytes);
      }
    };
    await Promise.all(Array.from({ length: WRITERS }, writer));
    t.diagnostic(`At most ${Math.round(largest / 1e6)} MB outside of the heap`);
    assert.ok(largest <= BUFFER_BYTES_MAX, `${largest} bytes`);
    for (const index of survivors) assert.ok(cluster.isRunning(index), cluster.output(index));

    // From here on nothing is decided, and nothing read, without the one that was dead.
    await cluster.start(dead);
    await cluster.untilReady([dead], PATIENCE_MS);
    await cluster.kill(leader);
    await write(cluster.url(dead), 0);
    for (let number = 0; number < WRITES; number += READ_STEP) {
      const { status, body } = await call(`${cluster.url(dead)}/v1/kv/${keyOf(number)}`);
      assert.equal(status, 200);
      assert.equal(body, textOf(number));
    }
  });
});
