import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { findWorld } from '../own-world.ts';
import { runTool } from '../tools.ts';

const TRIAL = fileURLToPath(new URL('namespace-probe.ts', import.meta.url));

describe('network namespaces', () => {
  test('links are cut one way and both ways, degraded, and healed', async (t) => {
    const world = await findWorld({ wantsNetwork: true });
    if (!world.hasNetwork) {
      t.skip(world.missing);
      return;
    }
    const { code, output } = await runTool([...world.launcher, process.execPath, TRIAL]);
    t.diagnostic(output.split('\n')[0] ?? '');
    assert.match(output, /All heard whom they should/);
    assert.equal(code, 0, output);
  });
});
