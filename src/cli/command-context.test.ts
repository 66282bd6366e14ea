import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { findFreeAddress } from '../node/core/transport/testing/free-address.ts';
import { type CommandContext, endpointsOf } from './command-context.ts';
import { unreachableError } from './http/endpoints.ts';
import { writeCluster } from './local/cluster-file.ts';
import { openControl } from './local/control-channel.ts';
import { DEFAULT_DIRECTORY } from './local/directory.ts';
import type { Environment } from './output/terminal.ts';
import { runMkv } from './testing/run-mkv.ts';

const place = await mkdtemp(join(tmpdir(), 'matrixkv-test-'));
process.chdir(place);
after(() => rm(place, { recursive: true }));

/** Sends no request, because the default ports may belong to another program. */
async function adviceWithoutEndpoint(environment: Environment): Promise<string> {
  const context = { environment } as CommandContext;
  return unreachableError(await endpointsOf({ output: 'table', timeout: 1 }, context), []).text;
}

test('no command advises a local cluster if a specified node is unreachable', async () => {
  const gone = await findFreeAddress();
  for (const line of ['status', 'get k', 'get k --keyspace a', 'debug bundle -', 'verify']) {
    const args = line.split(' ');
    const byOption = await runMkv(['-e', gone, ...args], { environment: {} });
    assert.match(byOption.notes, /\): check that the node is running, or .* --endpoint\.$/, line);
    const byVariable = await runMkv(args, { environment: { MKV_ENDPOINT: gone } });
    assert.match(byVariable.notes, /\): check that the node is running, .*MKV_ENDPOINT/, line);
  }
});

test('without an endpoint, the advice depends on what runs here', async (t) => {
  assert.match(await adviceWithoutEndpoint({}), /--endpoint, or start .* `mkv local`$/);
  const inPod = await adviceWithoutEndpoint({ MATRIXKV_CLUSTER_ID: 'demo' });
  assert.match(inPod, /check that the node is running/);

  await mkdir(DEFAULT_DIRECTORY);
  const nodes = [{ name: 'node0', httpPort: 2, peerPort: 1, isProphet: true }];
  await writeCluster(DEFAULT_DIRECTORY, { clusterId: 'local-1', shardCapacityBytes: 1024, nodes });
  const control = await openControl(DEFAULT_DIRECTORY, async () => ({}));
  t.after(() => control.close());
  assert.match(await adviceWithoutEndpoint({}), /`mkv local start`/);
});
