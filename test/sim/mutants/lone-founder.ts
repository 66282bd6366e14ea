// A cluster that one node has founded. Prophet's members then change, and some lose their disks.
// There are no other faults and hardly any clients, which makes a run short.

import { EVERY_RUN } from '../cluster-run.ts';
import { CALM_NETWORK, NOTHING_LOST } from '../faults/fault-plan.ts';
import { maySpareMember, maySpareProphetRecords } from '../faults/member-losses.ts';
import { type SimulationReport, simulate } from '../simulation.ts';
import type { Deployment } from '../world/deployment.ts';
import { MAX_REPLICAS, makeRealNode, USUAL_SETTINGS } from '../world/real-node.ts';
import { FIVE } from '../world/topologies.ts';

/** Throws SimulationFailure. */
export function runLoneFounder(seed: number): Promise<SimulationReport> {
  const deployment: Deployment = {
    candidates: FIVE,
    isJoining: false,
    get listed() {
      return FIVE.slice(0, 1);
    },
    // Nobody updates `--initial-prophet`, so the founder could start a cluster alone.
    set listed(_members) {},
  };
  return simulate({
    ...EVERY_RUN,
    seed,
    nodes: FIVE,
    prophets: FIVE,
    deployment,
    makeNode: makeRealNode(USUAL_SETTINGS, deployment),
    mayLose: maySpareMember(MAX_REPLICAS),
    mayDamage: maySpareProphetRecords,
    faultsMs: 15_000,
    clients: 1,
    keys: 1,
    pauseMsMax: 300,
    plan: (drawn) => ({ ...drawn, faults: [], network: CALM_NETWORK, lossiness: NOTHING_LOST }),
  });
}
