// Three real nodes that record their commands, and suffer the faults of the chaos test.

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Random } from '../../../../src/lib/kernel/random.ts';
import { reviewLogs } from '../../../chaos/checks/log-review.ts';
import { FaultMaker } from '../../../chaos/faults/fault-maker.ts';
import type { PlannedFault } from '../../../chaos/faults/plan.ts';
import { NodeKeeper } from '../../../chaos/node-keeper.ts';
import { Surroundings } from '../../../chaos/surroundings.ts';
import { PlainNodes } from '../../../harness/plain-nodes.ts';
import { pause } from '../../../harness/until.ts';

export interface FaultyClusterOptions {
  readonly directory: string;
  readonly random: Random;
  readonly hasWatchBug: boolean;
}

export interface FaultyCluster {
  readonly urls: readonly string[];
  readonly directory: string;
  readonly commandsDirectory: string;
  /** Starts the nodes, and waits until they are ready. */
  start(): Promise<void>;
  /** Returns after the last fault has ended and all nodes are ready again. */
  inject(faults: readonly PlannedFault[]): Promise<void>;
  /** The unexpected exits of nodes, and the errors in their logs. */
  findProblems(): Promise<readonly string[]>;
  close(): Promise<void>;
}

export const NODES = 3;

const READY_MS = 120_000;
/** A replica that has missed a few seconds gets a snapshot, and replicas are compared often. */
const FLAGS = ['--log-entries-max', '100', '--hash-check-interval', '10s'];

export async function prepareCluster(options: FaultyClusterOptions): Promise<FaultyCluster> {
  const { directory, random, hasWatchBug } = options;
  const commandsDirectory = join(directory, 'commands');
  await mkdir(commandsDirectory);
  const unprivileged = { ownsNetwork: false, ownsMounts: false };
  const surroundings = await Surroundings.open({
    directory,
    nodes: NODES,
    random,
    ...unprivileged,
  });
  const imports = [...(hasWatchBug ? ['plant-watch-bug.ts'] : []), 'record-commands.ts'].map(
    (file) => `--import=${new URL(file, import.meta.url).href}`,
  );
  const places = surroundings.places.map(({ start, ...place }) => {
    const environment = {
      ...start?.environment,
      NODE_OPTIONS: [start?.environment?.['NODE_OPTIONS'], ...imports].join(' '),
      ETCD_COMMANDS: commandsDirectory,
    };
    return { ...place, start: { ...start, environment } };
  });
  const nodes = PlainNodes.at(places, FLAGS);
  const findings: string[] = [];
  const keeper = new NodeKeeper({ nodes, onFinding: (finding) => findings.push(finding) });
  // Only a split needs a key.
  const maker = new FaultMaker({ nodes, keeper, surroundings, pickKey: () => '' });
  const untilReady = (): Promise<number> => nodes.untilReady([...places.keys()], READY_MS);
  return {
    urls: nodes.urls(),
    directory,
    commandsDirectory,
    async start() {
      await keeper.startAll();
      await untilReady();
    },
    async inject(faults) {
      await Promise.all(faults.map((planned) => carryOut(maker, planned)));
      await untilReady();
    },
    findProblems: async () => [...findings, ...(await reviewLogs(surroundings.logs))],
    async close() {
      keeper.close();
      await nodes.close();
      await surroundings.close({ isKept: false });
    },
  };
}

async function carryOut(maker: FaultMaker, { atMs, fault }: PlannedFault): Promise<void> {
  await pause(atMs);
  const begun = await maker.begin(fault);
  if ('skipped' in begun) throw new Error(`A fault was skipped: ${begun.skipped}`);
  await pause(fault.forMs);
  await begun.lift();
}
