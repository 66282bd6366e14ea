import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { readCgroupCores, readCpuTimes, readHostIdleMs } from './read-cpu-times.ts';

function readFrom(files: Record<string, string>, read: (root: string) => number): number {
  using root = mkdtempDisposableSync(join(tmpdir(), 'matrixkv-cpu-'));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root.path, name)), { recursive: true });
    writeFileSync(join(root.path, name), `${text}\n`);
  }
  return read(root.path);
}

const V1 = '4:cpuset:/other\n3:cpu,cpuacct:/kubepods/pod1\n0::/';
const v1 = (quota: number) => ({
  'proc/self/cgroup': V1,
  'sys/fs/cgroup/cpu/cpu.cfs_quota_us': `${quota}`,
  'sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000',
});

for (const [name, files, cores] of [
  ['no cgroups', {}, Number.POSITIVE_INFINITY],
  ['v1 without a limit', v1(-1), Number.POSITIVE_INFINITY],
  ["v1 in a container that gets the host's path", v1(50_000), 0.5],
  [
    'v2 in a container',
    { 'proc/self/cgroup': '0::/', 'sys/fs/cgroup/cpu.max': '150000 100000' },
    1.5,
  ],
  [
    'v2 with a limit on an ancestor',
    {
      'proc/self/cgroup': '0::/a.slice/b.service',
      'sys/fs/cgroup/a.slice/cpu.max': '25000 100000',
      'sys/fs/cgroup/a.slice/b.service/cpu.max': 'max 100000',
    },
    0.25,
  ],
] as const) {
  test(`the CPU limit: ${name}`, () => assert.equal(readFrom(files, readCgroupCores), cores));
}

test('a core that waits for the disk is idle', () => {
  const files = { 'proc/stat': 'cpu  1 2 3 400 50 6 7 8 0 0\ncpu0 1 2 3 4 5 6 7 8 0 0' };
  assert.equal(readFrom(files, readHostIdleMs), 4500);
  assert.ok(readFrom({}, readHostIdleMs) > 0);
});

test('this process has used CPU time, and may use a core or a part of one', () => {
  const { threadMs, processMs, cores } = readCpuTimes();
  assert.ok(threadMs > 0 && processMs > 0 && cores > 0 && Number.isFinite(cores));
});
