// A test runs this program in private namespaces. It links three nodes, partitions and degrades the
// links, and reports on its last line whether each node received exactly the expected traffic.

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { startProgram } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import { mustRun } from '../tools.ts';
import { NamespaceNetwork } from './namespace-network.ts';
import { linesBetween } from './network.ts';

const PEER = fileURLToPath(new URL('datagram-peer.ts', import.meta.url));
const WITHIN_MS = 10_000;
/** Once this many datagrams have arrived from one node, those of a missing node count as lost. */
const WORDS = 10;

const network = await NamespaceNetwork.open(3);
console.log(network.description);
const addresses = network.places.map(({ host }) => host);
const peers = network.places.map(({ launcher }, node) =>
  startProgram([PEER, String(node), ...addresses], { launcher }),
);

/** Lists the senders that each node receives from now on, which always include itself. */
async function hearing(): Promise<string> {
  const before = peers.map((peer) => peer.output().length);
  const since = (node: number): string => peers[node]?.output().slice(before[node]) ?? '';
  await until({ what: 'words', withinMs: WITHIN_MS }, () =>
    peers.every((_, node) => since(node).split(`${node}\n`).length > WORDS) ? '' : 'few',
  );
  return peers
    .map((_, node) => [0, 1, 2].filter((from) => since(node).includes(`${from}\n`)).join(''))
    .join(' ');
}

async function expectHearing(expected: string): Promise<void> {
  // Datagrams that were in flight when the link was cut still arrive.
  await until({ what: expected, withinMs: WITHIN_MS }, async () => {
    const heard = await hearing();
    return heard === expected ? '' : heard;
  });
  assert.equal(await hearing(), expected);
}

await expectHearing('012 012 012');
await network.cut(linesBetween({ from: [0], to: [1], isOneWay: true }));
await expectHearing('012 12 012');
await network.cut(linesBetween({ from: [2], to: [0, 1], isOneWay: false }));
await expectHearing('01 01 2');
await network.cut([]);
await network.spoil([1], { delayMs: 30, lossPercent: 5 });
assert.match(await mustRun(['tc', 'qdisc', 'show', 'dev', 'line1']), /netem|tbf/);
await expectHearing('012 012 012');
await network.spoil([], { delayMs: 0, lossPercent: 0 });
assert.doesNotMatch(await mustRun(['tc', 'qdisc', 'show', 'dev', 'line1']), /netem|tbf/);
await expectHearing('012 012 012');
for (const peer of peers) peer.signal('SIGKILL');
await Promise.all(peers.map((peer) => peer.ended));
await network.close();
console.log('All heard whom they should');
