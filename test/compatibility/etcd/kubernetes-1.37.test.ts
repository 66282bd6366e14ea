import { test } from 'node:test';
import { startCluster } from './cluster.ts';
import { runStorageTests } from './kubernetes.ts';

const VERSION = 'v0.37.2';
/** With the versions after the first two, the build shares its packages with that of helm. */
const REQUIREMENTS = `
go 1.27.0

require (
	k8s.io/apiserver ${VERSION}
	go.etcd.io/etcd/client/v3 v3.7.4
	github.com/go-logr/logr v1.4.4
	github.com/google/gnostic-models v0.7.1
	go.yaml.in/yaml/v3 v3.0.5
	golang.org/x/sync v0.24.0
	golang.org/x/term v0.47.0
	google.golang.org/protobuf v1.36.12
)
`;
const endpoints = await startCluster();

test('a keyspace passes the storage tests of Kubernetes 1.37', (t) =>
  runStorageTests(t, { endpoints, version: VERSION, requirements: REQUIREMENTS }));
