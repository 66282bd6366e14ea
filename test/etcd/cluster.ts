// The three real nodes that a suite runs against.

import { after } from 'node:test';
import { PlainNodes } from '../process/plain-nodes.ts';

const READY_MS = 90_000;

/** Returns their URLs. They run until the tests of the file have ended. */
export async function startCluster(): Promise<readonly string[]> {
  const indexes = [0, 1, 2];
  const nodes = await PlainNodes.prepare({ nodes: indexes.length });
  after(() => nodes.close());
  await Promise.all(indexes.map((index) => nodes.start(index)));
  await nodes.untilReady(indexes, READY_MS);
  return nodes.urls();
}
