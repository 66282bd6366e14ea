// Smoke tests of the benchmarks, which check no speed. Those with etcd need Go, and compile for
// minutes the first time.

import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import {
  isObject,
  type JsonObject,
  objectsIn,
  parseObject,
} from '../src/lib/kernel/json-reader.ts';
import { findProgram } from '../test/harness/programs.ts';
import { type Started, startProgram } from '../test/harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../test/harness/temporary-directory.ts';
import { until } from '../test/harness/until.ts';

const GO = findProgram('go');
const KUBE = findProgram('kube');
const BENCH = fileURLToPath(new URL('main.ts', import.meta.url));
const SMALL = [
  '--keys',
  '200',
  '--values',
  '64B',
  '--clients',
  '8',
  '--rounds',
  '1',
  '--seconds',
  '0.2',
  '--output',
  'json',
];
const PATIENCE_MS = 60_000;

async function reportOf(program: Started): Promise<JsonObject> {
  const { code } = await program.ended;
  const output = program.output();
  assert.equal(code, 0, output);
  return parseObject(output.slice(output.indexOf('\n{\n')));
}

function assertAllWorked(measurements: readonly JsonObject[]): void {
  for (const measurement of measurements) {
    const { operations, failures, p50Ms, p999Ms } = measurement;
    const text = JSON.stringify(measurement);
    assert.ok(Number(operations) > 0, text);
    assert.equal(failures, 0, text);
    assert.ok(Number(p50Ms) > 0 && Number(p50Ms) <= Number(p999Ms), text);
  }
}

describe('npm run bench', { timeout: 1_800_000 }, () => {
  for (const [face, flags] of [
    ['the client library', []],
    ['HTTP', ['--http', '--workloads', 'mixed-50,scan,batch']],
  ] as const) {
    test(`measures load through ${face} without a failure`, async () => {
      const program = startProgram([BENCH, ...SMALL, ...flags]);
      const measurements = objectsIn(await reportOf(program), 'measurements');
      assert.ok(measurements.length >= 2);
      assertAllWorked(measurements);
    });
  }

  for (const [flags, name] of [
    ['--api client', 'MatrixKV'],
    ['--api http', 'MatrixKV over HTTP'],
    ['--api http --ask leader', 'MatrixKV over HTTP'],
    ['--api grpc --ask all', 'MatrixKV over gRPC'],
    ['--api etcd --tls', 'MatrixKV'],
  ] as const) {
    test(`compares ${name} with etcd under the same load (${flags})`, {
      skip: GO.skip,
    }, async () => {
      const program = startProgram([
        BENCH,
        ...SMALL,
        '--seconds',
        '1',
        '--against',
        'etcd',
        ...flags.split(' '),
      ]);
      const measurements = objectsIn(await reportOf(program), 'measurements');
      const systems = Object.groupBy(measurements, ({ system }) => String(system));
      assert.deepEqual(Object.keys(systems), [name, 'etcd']);
      assertAllWorked(measurements);
    });
  }

  for (const [flags, count, skip] of [
    ['--scenarios txn,watch --seconds 2', 2, false],
    ['--scenarios txn,watch,expiry,idle-watch --seconds 5 --against etcd', 8, GO.skip],
  ] as const) {
    test(`measures ${flags}`, { skip }, async () => {
      const options = [...flags.split(' '), '--size', '8', '--rounds', '1', '--output', 'json'];
      const scenarios = objectsIn(await reportOf(startProgram([BENCH, ...options])), 'scenarios');
      assert.equal(scenarios.length, count);
      for (const { figures } of scenarios) {
        assert.ok(isObject(figures));
        assert.ok(Number(figures['p99 ms'] ?? figures['servers MB']) > 0, JSON.stringify(figures));
      }
    });
  }

  test('measures each operation beside etcd', { skip: GO.skip }, async () => {
    const options = ['--operations', '--data', '25MB', '--output', 'json'];
    const { operations } = await reportOf(startProgram([BENCH, ...options]));
    assert.ok(isObject(operations));
    const { ours, etcd } = operations;
    assert.ok(isObject(ours) && isObject(etcd));
    assert.deepEqual(Object.keys(ours), Object.keys(etcd));
    for (const [name, cost] of [...Object.entries(ours), ...Object.entries(etcd)])
      assert.ok(isObject(cost) && Number(cost['ms']) > 0, name);
  });

  test('measures idle tenants, and a quiet one beside each load', { skip: GO.skip }, async () => {
    const options = '--tenants --size 2 --keys 500 --seconds 2 --rounds 1 --output json';
    const { tenants } = await reportOf(startProgram([BENCH, ...options.split(' ')]));
    assert.ok(isObject(tenants));
    const [idle, quiet] = [objectsIn(tenants, 'idle'), objectsIn(tenants, 'quiet')];
    assert.deepEqual([idle.length, quiet.length], [2, 5]);
    for (const measurement of [...idle, ...quiet]) {
      const { system, load, failures, lostLeases, failedPerSecond, errors, ...figures } =
        measurement;
      const text = JSON.stringify(measurement);
      assert.deepEqual([failures, lostLeases], [0, 0], text);
      for (const figure of Object.values(figures)) assert.ok(Number(figure) > 0, text);
    }
  });

  test('measures both systems under kube-apiserver', { skip: GO.skip || KUBE.skip }, async () => {
    const options = '--kubernetes --keys 100 --clients 8 --rounds 1 --output json'.split(' ');
    const rounds = objectsIn(await reportOf(startProgram([BENCH, ...options])), 'kubernetes');
    assert.deepEqual(
      rounds.map(({ system }) => system),
      ['MatrixKV', 'etcd'],
    );
    for (const { processorSeconds } of rounds) assert.ok(Number(processorSeconds) > 0);
  });

  test('measures the recovery time of a cluster', async () => {
    const options = ['--recover', '--data', '1MB', '--rounds', '1', '--output', 'json'];
    const { recovery } = await reportOf(startProgram([BENCH, ...options]));
    assert.ok(isObject(recovery));
    const { failOverMs, restartMs, replicationMs } = recovery;
    for (const time of [failOverMs, restartMs, replicationMs].flat()) {
      assert.ok(Number(time) > 0, JSON.stringify(recovery));
    }
  });

  test('measures a backup, a restore and the write pause', async () => {
    const options = ['--backup', '--data', '1MB', '--shards', '1', '--rounds', '1'];
    const { backupCosts } = await reportOf(startProgram([BENCH, ...options, '--output', 'json']));
    assert.ok(isObject(backupCosts));
    const { backup, secondBackup, restore, pauses } = backupCosts;
    for (const figures of [backup, secondBackup, restore, pauses].flat()) {
      assert.ok(isObject(figures));
      for (const figure of Object.values(figures)) {
        assert.ok(Number(figure) > 0, JSON.stringify(figures));
      }
    }
    assert.ok(isObject(backup) && Number(backup['uploadedBytes']) > 1e6, 'The data was compressed');
  });

  test('measures the restart and the prune of a continuous backup', async () => {
    const options = ['--follow', '--size', '1', '--rounds', '1', '--output', 'json'];
    const { followCosts } = await reportOf(startProgram([BENCH, ...options]));
    assert.ok(isObject(followCosts));
    const { restarts, prune, backupMs } = followCosts;
    for (const figures of [restarts, prune, backupMs].flat()) {
      assert.ok(isObject(figures));
      assert.ok(
        Object.values(figures).every((figure) => Number(figure) > 0),
        JSON.stringify(figures),
      );
    }
  });

  test('measures a cluster that grows', async () => {
    const options = ['--grow', '--data', '1MB,2MB', '--seconds', '0.2', '--output', 'json'];
    const stages = objectsIn(await reportOf(startProgram([BENCH, ...options])), 'growth');
    assert.deepEqual(
      stages.map(({ dataBytes }) => dataBytes),
      [1e6, 2e6],
    );
    for (const stage of stages) {
      const { failures, failureSample, ...figures } = stage;
      assert.equal(failures, 0, String(failureSample));
      for (const figure of Object.values(figures))
        assert.ok(Number(figure) > 0, JSON.stringify(stage));
    }
  });

  test('measures idle shards', async () => {
    const options = ['--shards', '20', '--seconds', '0.2', '--output', 'json'];
    const { idleShards } = await reportOf(startProgram([BENCH, ...options]));
    assert.ok(isObject(idleShards));
    assert.equal(idleShards['shards'], 20);
    const nodes = objectsIn(idleShards, 'nodes');
    assert.equal(nodes.length, 3);
    for (const { residentBytes } of nodes) assert.ok(Number(residentBytes) > 0);
  });

  test('measures the busiest node of three and of six', async () => {
    const options = ['--scale-out', '--quick', '--keys', '600', '--seconds', '0.5'];
    const report = await reportOf(startProgram([BENCH, ...options, '--output', 'json']));
    const slices = objectsIn(report, 'slices');
    assert.deepEqual(
      slices.map(({ workload, nodes }) => `${workload} ${nodes}`),
      ['get 3', 'get 6', 'put 3', 'put 6'],
    );
    for (const { busiestMicroseconds, totalMicroseconds, nodes } of slices) {
      const share = Number(busiestMicroseconds) / Number(totalMicroseconds);
      assert.ok(share > 0.99 / Number(nodes) && share < 1, JSON.stringify(slices));
    }
  });

  test('measures Prophet with simulated stores', async () => {
    const report = await reportOf(
      startProgram([BENCH, '--prophet', '--quick', '--output', 'json']),
    );
    const [load] = objectsIn(report, 'prophetLoads');
    for (const name of ['steady', 'repair', 'newLeader', 'unevenZones', 'listing']) {
      const cost = load?.[name];
      assert.ok(isObject(cost) && Number.isFinite(cost['longestStepMs']), name);
    }
  });

  test('exits on Ctrl-C and cleans up', async () => {
    const directory = await makeDirectory();
    try {
      const program = startProgram([BENCH, ...SMALL, '--seconds', '100'], {
        environment: { TMPDIR: directory },
      });
      await until({ what: 'a measurement', withinMs: PATIENCE_MS }, () =>
        program.output().includes('round 1 of 1: put') ? '' : `more than: ${program.output()}`,
      );
      assert.notDeepEqual(await readdir(directory), []);
      program.signal('SIGINT');
      const { code } = await program.ended;
      assert.equal(code, 130, program.output());
      assert.deepEqual(await readdir(directory), []);
    } finally {
      await removeDirectory(directory);
    }
  });
});
