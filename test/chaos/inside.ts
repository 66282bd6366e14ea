// The inner process of a run. It does everything except set up and clean up the sandbox.

import { listenForInterrupts } from '../../src/cli/interrupts.ts';
import { SeededRandom } from '../../src/lib/kernel/random.ts';
import { ChaosRun } from './chaos-run.ts';
import { type ChaosOptions, commandFor } from './options.ts';
import { describeReport, EXIT, exitCodeOf } from './report.ts';
import { Surroundings } from './surroundings.ts';

/** The sandbox that the outer process has prepared. */
export interface Room {
  readonly directory: string;
  readonly ownsNetwork: boolean;
  readonly ownsMounts: boolean;
  /** Why the isolation is incomplete, or '' if it is complete. */
  readonly missing: string;
}

/** The outer process passes the `Room` in this environment variable, as JSON. */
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

/** Aborts on Ctrl-C, or when standard input closes because the outer process has exited. */
function listenForStop(): AbortSignal {
  const stop = new AbortController();
  const interrupts = listenForInterrupts();
  interrupts.stop.addEventListener('abort', () => stop.abort());
  interrupts.force.addEventListener('abort', () => process.exit(EXIT.interrupted));
  process.stdin.on('end', () => stop.abort()).on('error', () => stop.abort());
  process.stdin.resume();
  return stop.signal;
}
