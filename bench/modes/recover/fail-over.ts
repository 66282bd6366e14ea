// Measures the write outage that a client sees when the leader of a shard is killed.

import { performance } from 'node:perf_hooks';
import { type Client, connect } from '../../../src/client/connect.ts';
import { leaderNameOf } from '../../../test/harness/cluster-views.ts';
import type { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { pause } from '../../../test/harness/until.ts';

const KEY = 'fail-over';
const BEFORE_MS = 200;
/** After this many writes, the new leader is considered stable. */
const WRITES_AFTER = 50;

/** Returns the outage in milliseconds, and restarts the killed node. */
export async function measureFailOver(nodes: PlainNodes, members: readonly number[]) {
  const leader = await leaderNameOf(nodes.url(0), KEY);
  const index = Number(leader.replace('node', ''));
  const client = await connect({ endpoints: members.map((member) => nodes.peerAddress(member)) });
  try {
    return await longestGap(client, async () => {
      await pause(BEFORE_MS);
      await nodes.kill(index);
    });
  } finally {
    await client.close();
    await nodes.start(index);
  }
}

/** Returns the longest gap between two writes. Writing continues briefly after `disturb`. */
async function longestGap(client: Client, disturb: () => Promise<void>): Promise<number> {
  let writesLeft = Number.POSITIVE_INFINITY;
  const disturbed = disturb().then(() => {
    writesLeft = WRITES_AFTER;
  });
  let longestMs = 0;
  let last = performance.now();
  try {
    for (let number = 0; writesLeft > 0; number += 1) {
      await client.put(KEY, String(number));
      const now = performance.now();
      longestMs = Math.max(longestMs, now - last);
      last = now;
      writesLeft -= 1;
    }
  } finally {
    await disturbed;
  }
  return longestMs;
}
