// The inner process of a run: everything but making room for it and clearing up behind it.

import { performance } from 'node:perf_hooks';
import { listenForInterrupts } from '../../src/cli/interrupts.ts';
import { SeededRandom } from '../../src/kernel/random.ts';
import { ChaosRun } from './chaos-run.ts';
import { type ChaosOptions, commandFor } from './options.ts';
import { describeReport, EXIT, exitCodeOf } from './report.ts';
import { Surroundings } from './surroundings.ts';

/** What the outer process has prepared. */
export interface Room {
  readonly directory: string;
  readonly ownsNetwork: boolean;
  readonly ownsMounts: boolean;
  /** Why the room is not larger; empty when it is all that can be. */
  readonly missing: string;
}

/** The outer process hands the room over in this variable, as JSON. */
export const ROOM_VARIABLE = 'CHAOS_ROOM';

export async function runInside(options: ChaosOptions, room: Room): Promise<number> {
  const stop = listenForStop();
  const say = (line: string): void => console.log(line);
  const { nodes, seed } = options;
  const random = new SeededRandom(seed);
  const surroundings = await Surroundings.open({ ...room, nodes, random });
  const { network, leftOut, small } = surroundings;
  const kinds = options.kinds.filter((kind) => !leftOut.has(kind));
  const repeat = commandFor({ ...options, kinds });
  say(`Repeat this plan with: ${repeat}`);
  say(`${nodes} nodes, seed ${seed}, in ${room.directory}`);
  say(`Network: ${network.description}${room.missing === '' ? '' : ` (${room.missing})`}`);
  if (small.length > 0) say(`Small disks: ${small.map((node) => `node${node}`).join(', ')}`);
  for (const [kind, reason] of leftOut) {
    if (options.kinds.includes(kind)) say(`Skipped: ${kind} (${reason})`);
  }
  let code: number = EXIT.bad;
  try {
    const report = await new ChaosRun({ options, surroundings, say, stop }).run();
    code = exitCodeOf(report);
    say(describeReport(report, repeat));
  } finally {
    await surroundings.close({ isKept: options.isKept || code === EXIT.bad });
  }
  return code;
}

/** Ctrl-C, or the end of the outer process, which holds the other end of the standard input. */
function listenForStop(): AbortSignal {
  const stop = new AbortController();
  const interrupts = listenForInterrupts(process, () => performance.now());
  interrupts.stop.addEventListener('abort', () => stop.abort());
  interrupts.force.addEventListener('abort', () => process.exit(EXIT.interrupted));
  process.stdin.on('end', () => stop.abort()).on('error', () => stop.abort());
  process.stdin.resume();
  return stop.signal;
}
