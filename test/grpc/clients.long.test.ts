// etcd's clients for Go and Python against a real node, directly and behind proxies. Those for Java
// and Node need downloads, and run in test/compatibility/etcd/smoke.test.ts.

import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { PYTHON, skipWithout } from '../clients/library/python.ts';
import { createKeyspace } from '../compatibility/etcd/cluster.ts';
import { run } from '../compatibility/etcd/programs.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { findProgram, runProgram } from '../harness/programs.ts';
import { onEachRoute } from './proxies.ts';

const AETCD = join(import.meta.dirname, '../compatibility/etcd/smoke/smoke_aetcd.py');

const goClient = findProgram('etcd-smoke');
const skipPython = await skipWithout('aetcd');
const nodes = await PlainNodes.prepare({ nodes: 1 });
after(() => nodes.close());
await nodes.start(0);
await nodes.untilReady([0], 90_000);
await createKeyspace(nodes.urls(), 'default');

// The Go client spends most of its time in an idle watch.
suite('clients', { concurrency: true }, () => {
  test('clientv3 for Go works', { skip: goClient.skip }, (t) =>
    onEachRoute(t, nodes.url(0), (url) => runProgram(goClient, [url])),
  );

  // Optimization would remove the assertions.
  test('aetcd for Python works', { skip: skipPython }, (t) =>
    onEachRoute(t, nodes.url(0), (url) => run([PYTHON, AETCD, url], { PYTHONOPTIMIZE: '' })),
  );
});
