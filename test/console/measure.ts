// Measures the console against a real cluster of three nodes with thousands of shards.
// Usage: node test/console/measure.ts [SHARDS] [SCREENSHOT]

import { loadavg } from 'node:os';
import type { Browser, Page } from 'playwright-core';
import { connect } from '../../src/client/connect.ts';
import { call } from '../harness/http-calls.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { until } from '../harness/until.ts';
import { card, follow, launchBrowser, openTab, untilText } from './browser.ts';
import { buildConsole } from './bundle.ts';

/** One value of this size fills a shard, so each key gets its own. */
const CAPACITY_BYTES = 512;
/** New shards are awake, and the Raft traffic of thousands would overload the nodes. */
const PORTION = 500;
const WAIT = { withinMs: 600_000, pollMs: 1_000 };
const LOADS = 5;
const SWEEP_MS = 25_000;

async function createShards(nodes: PlainNodes, count: number): Promise<void> {
  const kv = await connect({ endpoints: [nodes.peerAddress(0)] });
  const value = new Uint8Array(CAPACITY_BYTES);
  for (let made = 0; made < count; made += PORTION) {
    const wanted = Math.min(made + PORTION, count);
    const keys = Array.from({ length: wanted - made }, (_, at) => `key/${1_000_000 + made + at}`);
    await kv.batch(keys.map((key) => ({ type: 'put', key, value })));
    await until({ what: `${wanted} shards`, ...WAIT }, async () => {
      const { body } = await call(`${nodes.url(0)}/v1/cluster`);
      const { shards, shardsWithoutLeader } = JSON.parse(body);
      return shards >= wanted && shardsWithoutLeader === 0 ? '' : body;
    });
  }
  await kv.close();
}

/** The time from the navigation, with an empty cache, to the frame that shows the map. */
async function measureLoad(browser: Browser, url: string): Promise<number> {
  const { page } = await openTab(browser, url);
  const milliseconds = await page.evaluate(async () => {
    const isPainted = () =>
      (document.querySelector<HTMLCanvasElement>('.strip canvas')?.width ?? 0) > 300;
    while (!isPainted()) await new Promise(requestAnimationFrame);
    await new Promise(requestAnimationFrame);
    return performance.now();
  });
  await page.close();
  return milliseconds;
}

/** The intervals between frames while the pointer moves over the map and the polls continue. */
function measureFrames(page: Page): Promise<number[]> {
  return page
    .locator('.strip canvas')
    .first()
    .evaluate(async (canvas, durationMs) => {
      const { left, top, width } = canvas.getBoundingClientRect();
      const intervals: number[] = [];
      const start = await new Promise(requestAnimationFrame);
      for (let last = start; last - start < durationMs;) {
        const position = { clientX: left + ((intervals.length * 5) % width), clientY: top + 10 };
        canvas.dispatchEvent(new MouseEvent('mousemove', position));
        const now = await new Promise(requestAnimationFrame);
        intervals.push(now - last);
        last = now;
      }
      return intervals;
    }, SWEEP_MS);
}

function summarize(milliseconds: readonly number[]): string {
  const sorted = milliseconds.toSorted((a, b) => a - b);
  const at = (share: number) => sorted[Math.ceil(share * sorted.length) - 1]?.toFixed(1);
  return `median ${at(0.5)} ms, p99 ${at(0.99)} ms, max ${at(1)} ms, of ${sorted.length}`;
}

const [count = '5000', screenshot] = process.argv.slice(2);
await buildConsole();
const browser = await launchBrowser();
const flags = ['--shard-capacity', String(CAPACITY_BYTES), '--log-level', 'warn'];
const nodes = await PlainNodes.prepare({ nodes: 3, flags });
try {
  for (const index of [0, 1, 2]) await nodes.start(index);
  await nodes.untilReady([0, 1, 2], WAIT.withinMs);
  await createShards(nodes, Number(count));
  const url = `${nodes.url(0)}/console/`;
  const { page } = await openTab(browser, url);
  await untilText(card(page, 'Replicas'), /[\d,]+ shards/);
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const frames = await measureFrames(page);
  const { metrics } = await devtools.send('Performance.getMetrics');
  const busySeconds = metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN;
  console.log(`Frames: ${summarize(frames)}`);
  console.log(
    `Main thread: ${((1_000 * busySeconds) / frames.length).toFixed(1)} ms of CPU time per frame`,
  );
  if (screenshot !== undefined) await page.screenshot({ path: screenshot });
  await follow(page, 'Shards');
  console.log(
    `Listed: ${await card(page, /shards/)
      .getByRole('heading')
      .textContent()}`,
  );
  await page.close();
  const loads: number[] = [];
  while (loads.length < LOADS) loads.push(await measureLoad(browser, url));
  console.log(`Load: ${summarize(loads)}`);
  console.log(`Load average of the machine: ${loadavg()[0]}`);
} finally {
  await Promise.all([browser.close(), nodes.close()]);
}
