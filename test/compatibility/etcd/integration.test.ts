// Runs etcd's own integration tests of the KV, Watch, Lease, Auth, Lock and Election services, and
// of the libraries on top. replacements/integration.go skips those that need more than a client.

import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { startCluster } from './cluster.ts';
import { copyModule, REPLACEMENTS } from './copied-module.ts';
import { runGoTests } from './go-tests.ts';

const MODULE = 'go.etcd.io/etcd/tests/v3@v3.7.4';
/** The other files test membership, maintenance, the proxy and the transport. */
const FILES = [
  'go.sum',
  'framework/**/!(*_test).go',
  'common/{compact,defrag,endpoint,kv,lease,main,status,txn,watch}_test.go',
  'common/{auth_util,auth_test,maintenance_auth_test,role_test,user_test}.go',
  'integration/v3_auth_test.go',
  'integration/{lazy_cluster,main_test,util_test,txn_range_consistency_test}.go',
  'integration/v3{_election,_grpc,_grpc_inflight,_kv,_lease,_stm,election_grpc,lock_grpc}_test.go',
  'integration/clientv3/{util,kv_test,main_test,mirror_test,namespace_test,txn_test,user_test}.go',
  'integration/clientv3/connectivity/{dial,main}_test.go',
  'integration/clientv3/{concurrency,experimental/recipes,lease,naming,watch}/!(example_*).go',
];
/** The tests of intended differences, and those that would fail before they can be skipped. */
const SKIPPED = {
  "It configures the server's certificates": [
    'TestTLSGRPCRejectSecureClient',
    'TestTLSReloadAtomicReplace',
    'TestTLSReloadCopy',
    'TestTLSReloadCopyIPOnly',
  ],
  'It adds or removes a member': ['TestAuthMemberAdd', 'TestAuthMemberRemove'],
  'It configures JSON Web Tokens': [
    'TestAuthJWTExpire',
    'TestAuthJWTOnly',
    'TestV3AuthWithLeaseRevokeWithRootJWT',
  ],
  'It stops a member': [
    'TestAuthGracefulDisable',
    'TestAuthRevisionConsistency',
    'TestAuthTestCacheReload',
    'TestV3HashRestart',
    'TestV3KVInflightRangeRequests',
    'TestV3LeaseCheckpoint',
    'TestV3LeaseFailureOverlap',
  ],
  "It cuts a member's connections": [
    'TestV3WatchRestoreSnapshotUnsync',
    'TestWatchOverlapDropConnContextCancel',
    'TestWatchStressResumeClose',
  ],
  "It changes the server's progress interval": [
    'TestWatchWithProgressNotify',
    'TestWatchWithProgressNotifyNoEvent',
  ],
  'It disarms an alarm, which in a keyspace ends only when there is space': ['TestAuthAlarm'],
  'Hashes are not implemented': [
    'TestEndpointHashKV',
    'TestHashKVWithRootAuth',
    'TestV3Hash',
    'TestV3HashKV',
  ],
  'It expects a first chunk of 10 keys, and a keyspace sends 1,000': ['TestV3RangeStreamCount'],
  'The header of a partial backlog has the last revision sent': ['TestV3WatchProgressWaitsForSync'],
  'It expects a backlog of 10 MiB in one watch response': [
    'TestWatchFragmentDisable',
    'TestWatchFragmentDisableWithGRPCLimit',
    'TestWatchFragmentEnable',
    'TestWatchFragmentEnableWithGRPCLimit',
  ],
  'A range that is being read survives a compaction': ['TestV3RangeStreamPartialThenCompacted'],
};
const endpoints = await startCluster();

test("a keyspace passes etcd's integration tests that need only a client", async (t) => {
  const { directory, source, write, copy } = await copyModule(t, MODULE);
  const text = await readFile(join(REPLACEMENTS, 'integration.go'), 'utf8');
  await write({ path: 'framework/integration/keyspace.go', text });
  await copy({ from: join(REPLACEMENTS, 'runner_test.go'), to: 'common/runner_test.go' });
  const declarations = text.match(/^func (?:\(.*?\) )?\w+(?=\()/gm) ?? [];
  const renameReplaced = (code: string): string =>
    declarations.reduce((rest, one) => rest.replace(`${one}(`, `${one}OfEtcd(`), code);
  for await (const path of glob(FILES, { cwd: source })) {
    const edit = path.startsWith('framework/integration/') && { edit: renameReplaced };
    await copy({ from: join(source, path), to: path, ...edit });
  }
  // The module expects etcd's other modules beside it.
  const edit = (manifest: string): string => manifest.replace(/^replace \([^)]*\)/m, '');
  await copy({ from: join(source, 'go.mod'), to: 'go.mod', edit });
  // Some tests allow only 500 ms, so no compiler and no other package may run beside them.
  const args = ['-mod=mod', '-p=1', './common', './integration/...'];
  await runGoTests(t, { endpoints, module: directory, args, skipped: SKIPPED });
});
