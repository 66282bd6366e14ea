import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cpuStateBetween } from './cpu-state.ts';

const ZERO = { activeMs: 0, threadMs: 0, processMs: 0, hostIdleMs: 0, cores: 1 };

for (const [name, [activeMs, threadMs, processMs, hostIdleMs, cores], expected] of [
  ['fills one of eight cores', [1000, 950, 1300, 6000, 8], ['isBusy', 'isSaturated', 'isCpuBound']],
  ['mostly waits for a core', [900, 320, 400, 50, 2], ['isBusy']],
  ['is throttled by its cgroup', [1000, 200, 250, 6000, 0.25], ['isBusy', 'isSaturated']],
  ['shares one core with its own threads', [1000, 650, 980, 0, 1], ['isBusy', 'isSaturated']],
  ['is throttled by a limit that it cannot see', [1000, 400, 500, 6000, 8], ['isBusy']],
  ['is idle on a busy host', [20, 20, 20, 300, 2], []],
  ['is idle on an idle host', [20, 20, 20, 1500, 2], ['hasIdleCpu']],
  ['has a small limit that its host can serve', [20, 20, 20, 300, 0.25], ['hasIdleCpu']],
  ['is close to its limit on an idle host', [180, 170, 180, 6000, 0.25], []],
] as const) {
  test(`the state of a node that ${name}`, () => {
    const state = cpuStateBetween(ZERO, { activeMs, threadMs, processMs, hostIdleMs, cores }, 1000);
    const found = Object.entries(state).flatMap(([flag, isSet]) => (isSet ? [flag] : []));
    assert.deepEqual(found, expected);
  });
}
