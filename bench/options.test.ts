import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError } from '../test/harness/usage-error.ts';
import { type BenchOptions, parseOptions } from './options.ts';

function parse(...argv: readonly string[]): BenchOptions {
  const options = parseOptions(argv);
  assert.ok(options !== 'help');
  return options;
}

test('--quick lowers the defaults, and explicit options override it', () => {
  const quick = parse('--quick');
  assert.deepEqual([quick.comparison.valueBytes, quick.comparison.rounds], [[128], 1]);
  assert.equal(quick.recovery.dataBytes, 1e8);
  assert.deepEqual(parse('--grow', '--quick').growth.sizes, [1e8]);
  const other = parse('--quick', '--values', '1KiB', '--rounds', '5', '--data', '2GB');
  assert.deepEqual([other.comparison.valueBytes, other.comparison.rounds], [[1024], 5]);
  assert.deepEqual(other.recovery, { rounds: 5, dataBytes: 2e9 });
});

test('each mode has its own default duration and data size', () => {
  assert.equal(parse().comparison.seconds, 1.5);
  assert.deepEqual(parse('--grow').growth, { sizes: [1e8, 1e9, 4e9], seconds: 5 });
  assert.deepEqual(parse('--grow', '--data', '2GB,5MB').growth.sizes, [5e6, 2e9]);
  assert.deepEqual(parse('--backup').backup, { dataBytes: 5e8, shards: 1_000, rounds: 3 });
  assert.equal(parse('--backup', '--shards', '20').backup.shards, 20);
  assert.deepEqual(parse('--shards', '5000').shards, { shards: 5_000, seconds: 30 });
});

test('--move has its own defaults, and takes the size from --data', () => {
  assert.deepEqual(parse('--move').move, { dataBytes: 2 ** 30, seconds: 30 });
  assert.equal(parse('--move', '--data', '10MB').move.dataBytes, 1e7);
});

test('--tenants has its own defaults, and takes the number of tenants from --size', () => {
  assert.deepEqual(parse('--tenants').tenants, {
    tenants: 30,
    keys: 90_000,
    rounds: 3,
    seconds: 30,
  });
  const small = parse(...'--tenants --size 2 --keys 500 --quick --seconds 1'.split(' '));
  assert.deepEqual(small.tenants, { tenants: 2, keys: 500, rounds: 1, seconds: 1 });
});

test('each scenario has its own defaults, and can run against etcd', () => {
  const { mode, scenarios } = parse(
    '--scenarios',
    'txn,watch',
    '--against',
    'etcd',
    '--shards',
    '4',
  );
  assert.deepEqual([mode, scenarios.withEtcd], ['scenarios', true]);
  assert.deepEqual(scenarios.scenarios, [
    { name: 'txn', size: 64, shards: 4, seconds: 10 },
    { name: 'watch', size: 1_000, shards: 4, seconds: 20 },
  ]);
});

test('invalid arguments are rejected with the valid alternatives', () => {
  for (const [argv, expected] of [
    [['--against', 'tikv'], /--against tikv is not known: use etcd/],
    [['--against', 'etcd', '--http'], /choose one/],
    [['--grow', '--shards', '10'], /choose one/],
    [['--against', 'etcd', '--api', 'rest'], /--api rest is not known: use client, http, grpc/],
    [['--against', 'etcd', '--ask', 'all'], /--ask needs --api http or grpc/],
    [['--against', 'etcd', '--api', 'http', '--ask', 'one'], /--ask one is not known/],
    [['--grow', '--no-load-splits'], /--no-load-splits needs --against etcd/],
    [['--api', 'http'], /--api needs --against etcd/],
    [['--shards', 'many'], /--shards many is not an integer from 1 to/],
    [['--recover', '--data', '1GB,2GB'], /only --grow accepts a list/],
    [['--workloads', 'put,pot'], /"pot" is not known: use any of put,get,/],
    [['--workloads', 'update'], /--workloads update needs --api etcd/],
    [['--against', 'etcd', '--api', 'http', '--tls'], /--tls needs --api etcd/],
    [['--values', '2MiB'], /"2MiB" is not a size from 1B to 1MiB/],
    [['--clients', '0'], /--clients 0 is not an integer from 1 to/],
    [['--seconds', 'ten'], /--seconds ten is not a number from 0\.1 to 600/],
    [['--data', '1'], /"1" is not a size from 1MB/],
    [['--output', 'csv'], /use table or json/],
    [['--scenarios', 'txn,ttl'], /"ttl" is not known: use any of txn,watch,/],
    [['--scenarios', 'txn', '--grow'], /choose one/],
    [['--size', '10'], /--size needs --scenarios/],
    [['--tenants', '--size', '500'], /--size 500 is not an integer from 1 to 100/],
    [['--fast'], /--fast/],
  ] as const) {
    assert.throws(
      () => parseOptions(argv),
      (error) => error instanceof UsageError && expected.test(error.message),
      argv.join(' '),
    );
  }
});
