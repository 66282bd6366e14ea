import assert from 'node:assert/strict';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { pause, until } from '../../harness/until.ts';
import { Preload, type PreloadOrReason } from './preload.ts';

const WITHIN_MS = 60_000;
/** The allowed error when two clocks are compared. */
const TOLERANCE_MS = 100;
/** Prints what its clocks say, and syncs a file, all the time. */
const PROGRAM = `
  const { constants, openSync, fdatasyncSync, writeSync, writevSync } = require('node:fs');
  const file = openSync(process.argv[1], 'w');
  const log = openSync(process.argv[1], constants.O_WRONLY | constants.O_DSYNC);
  setInterval(() => {
    const before = performance.now();
    writevSync(log, [Buffer.from('x'), Buffer.from('y')], 0);
    const start = performance.now();
    writeSync(file, 'x');
    fdatasyncSync(file);
    const sync = performance.now() - start;
    let monotonic, wall;
    // Read both clocks again if the process was preempted between them.
    do {
      monotonic = performance.now();
      wall = Date.now();
    } while (performance.now() - monotonic > 1);
    const offset = wall - monotonic - performance.timeOrigin;
    console.log(JSON.stringify({ wall, monotonic, offset, sync, append: start - before }));
  }, 10);
`;

interface Line {
  readonly wall: number;
  readonly monotonic: number;
  /** How far the wall clock has moved against the monotonic clock since the start. */
  readonly offset: number;
  readonly sync: number;
  readonly append: number;
}

describe('a preloaded library', () => {
  let directory = '';
  let made: PreloadOrReason | undefined;
  beforeEach(async () => {
    directory = await makeDirectory();
    made = await Preload.make(directory, 2);
  });
  afterEach(async () => {
    await made?.preload?.close();
    await removeDirectory(directory);
  });

  /** A program on the machine of a node, and its newest line. */
  function start(preload: Preload, node: number): { newest(): Promise<Line>; stop(): void } {
    const args = ['--eval', PROGRAM, join(directory, `file${node}`)];
    const program = startProgram(args, { environment: preload.environment(node) });
    const lines = (): string[] => program.output().split('\n').slice(0, -1);
    return {
      newest: async () => {
        const before = lines().length;
        // The first one of these may have begun before now.
        await until({ what: 'new lines', withinMs: WITHIN_MS, pollMs: 5 }, () =>
          lines().length > before + 1 ? '' : `more than ${lines().length}: ${program.output()}`,
        );
        return JSON.parse(lines().at(-1) ?? '');
      },
      stop: () => program.signal('SIGKILL'),
    };
  }

  test('skews the wall clock of one node, and no other clock', async (t) => {
    const preload = made?.preload;
    if (preload === undefined) {
      t.skip(made?.preload === undefined ? made?.reason : '');
      return;
    }
    const [wrong, right] = [start(preload, 0), start(preload, 1)];
    try {
      const before = await wrong.newest();
      await preload.setClock(0, { jumpMs: -3_600_000, driftPpm: 0 });
      const after = await wrong.newest();
      const passed = after.monotonic - before.monotonic;
      assert.ok(passed > 0 && passed < 1_800_000, `The monotonic clock moved by ${passed} ms`);
      assert.ok(Math.abs(after.wall - before.wall - passed + 3_600_000) < TOLERANCE_MS);
      assert.ok(Math.abs((await right.newest()).offset) < TOLERANCE_MS);
      // A tenth faster than time.
      await preload.setClock(0, { jumpMs: 0, driftPpm: 100_000 });
      const from = await wrong.newest();
      let to = from;
      // Long enough for milliseconds to be a good measure.
      while (to.monotonic - from.monotonic < 300) to = await wrong.newest();
      const drift = (to.wall - from.wall) / (to.monotonic - from.monotonic);
      assert.ok(drift > 1.02, `${drift}`);
      await preload.setClock(0, { jumpMs: 0, driftPpm: 0 });
      assert.ok(Math.abs((await wrong.newest()).offset) < TOLERANCE_MS);
    } finally {
      wrong.stop();
      right.stop();
    }
  });

  test('slows down fsync, and releases a hanging one', async (t) => {
    const preload = made?.preload;
    if (preload === undefined) {
      t.skip(made?.preload === undefined ? made?.reason : '');
      return;
    }
    const program = start(preload, 1);
    try {
      await program.newest();
      await preload.slowSyncs(1, 150);
      const { sync, append } = await program.newest();
      assert.ok(sync >= 150 && append >= 150, `${sync} ms and ${append} ms`);
      await preload.slowSyncs(1, 3_600_000);
      const hanging = program.newest();
      // Gives the program time to enter the sync that hangs.
      await pause(300);
      await preload.slowSyncs(1, 0);
      await hanging;
    } finally {
      program.stop();
    }
  });

  test('reports a missing compiler', async () => {
    const path = process.env['PATH'];
    process.env['PATH'] = directory;
    try {
      const none = await Preload.make(directory, 1);
      assert.equal(none.preload, undefined);
      assert.match(none.preload === undefined ? none.reason : '', /no C compiler|LD_PRELOAD/);
    } finally {
      process.env['PATH'] = path;
    }
  });
});
