// Fuzzes the files of a local cluster and of `mkv recover`, which an editor or a full disk can
// corrupt.

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliError } from '../../../src/cli/exit-codes.ts';
import {
  clusterFileOf,
  planCluster,
  readCluster,
  writeCluster,
} from '../../../src/cli/local/cluster-file.ts';
import { runFileOf } from '../../../src/cli/local/directory.ts';
import { readRunState } from '../../../src/cli/local/run-file.ts';
import { decodeFile, encodeFile } from '../../../src/recover/checksummed-file.ts';
import { refusesWith, textDecoder } from '../decoder.ts';
import { mutatedText } from '../mutations.ts';
import { type Target, target } from '../target.ts';

const CLUSTER = JSON.stringify({
  format: 1,
  clusterId: 'local-7b55',
  shardCapacityBytes: 1024,
  nodes: [
    { name: 'node0', httpPort: 8080, peerPort: 9080, roles: 'prophet,data' },
    { name: 'node1', httpPort: 8081, peerPort: 9081, roles: 'data' },
  ],
});
const RUN = JSON.stringify({ supervisorPid: 17, nodes: { node0: 18, node1: 19 } });
const REPORT = encodeFile('report', {
  clusterId: 'demo',
  node: 'node0',
  storeId: 1,
  nonce: Uint8Array.of(7),
  incarnation: 3,
  replicas: [],
  damaged: [],
});
const PORT_MAX = 65_535;

export const FILES: readonly Target[] = [
  inDirectory('cluster-file', CLUSTER, async (directory, text) => {
    await writeFile(clusterFileOf(directory), text);
    const cluster = await refusedOr(() => readCluster(directory));
    if (cluster === undefined) return;
    const plan = await refusedOr(async () => planCluster({}, cluster));
    for (const { httpPort, peerPort } of plan?.nodes ?? []) {
      assert.ok(httpPort >= 1 && peerPort <= PORT_MAX, `Ports ${httpPort} and ${peerPort}`);
    }
    await writeCluster(directory, cluster);
    assert.deepEqual(await readCluster(directory), cluster);
  }),
  inDirectory('run-file', RUN, async (directory, text) => {
    await writeFile(runFileOf(directory), text);
    await readRunState(directory);
  }),
  textDecoder('recovery-report', {
    samples: [REPORT],
    decode: (text) => decodeFile('report', { name: 'node0.report', text }),
    encode: (report) => encodeFile('report', report),
    isRejection: refusesWith('INVALID_ARGUMENT'),
  }),
];

function inDirectory(
  name: string,
  sample: string,
  check: (directory: string, text: string) => Promise<void>,
): Target {
  return target<string>({
    name,
    input: mutatedText([sample]),
    runs: 200,
    open: async () => {
      const directory = await mkdtemp(join(tmpdir(), 'matrixkv-fuzz-'));
      return {
        take: (text) => check(directory, text),
        close: () => rm(directory, { recursive: true, force: true }),
      };
    },
    show: (text) => JSON.stringify(text),
  });
}

async function refusedOr<Value>(read: () => Promise<Value>): Promise<Value | undefined> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}
