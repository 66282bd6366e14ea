// Compares the roles in cluster.json with the recorded founders of Prophet, which all nodes get as
// `--initial-prophet`. Only `mkv recover` changes the founders; `mkv prophet` changes the members.

import { plansBehind } from '../../lib/kernel/cluster/cluster-lineage.ts';
import { CliError } from '../exit-codes.ts';
import { founderNamesOf, type LocalCluster, PROPHET_NODES_MAX, rolesOf } from './cluster-file.ts';

export interface CheckedMembers {
  /** The record for cluster.json; undefined while the members are uncertain. */
  readonly prophetMembers: readonly string[] | undefined;
  readonly warning?: string;
}

/** Throws a CliError for an edit that is certainly wrong. `path` is the path of cluster.json. */
export function checkProphetMembers(cluster: LocalCluster, path: string): CheckedMembers {
  const { nodes, clusterId, prophetMembers: recorded } = cluster;
  const members = founderNamesOf(nodes);
  const expected = recorded ?? nodes.slice(0, PROPHET_NODES_MAX).map(({ name }) => name);
  const changed = [
    ...expected.filter((name) => !members.includes(name)),
    ...members.filter((name) => !expected.includes(name)),
  ];
  if (changed.length === 0) return { prophetMembers: members };
  const edits = changed.map((name) =>
    nodes.some((node) => node.name === name && node.isProphet && node.isJoining === true)
      ? `"join" of ${name} to false`
      : `"roles" of ${name} to "${rolesOf({ isProphet: expected.includes(name) })}"`,
  );
  const remedy = `set ${edits.join(' and ')}`;
  if (plansBehind(clusterId) > 0) {
    const warning =
      `Warning: ${path} now gives the role prophet to ${members.join(', ')}. ` +
      `Unless \`mkv recover apply\` named exactly these members, stop the cluster and ${remedy}`;
    return { prophetMembers: members, warning };
  }
  if (recorded === undefined) {
    // A cluster that was created with fewer nodes looks the same as an edited one.
    const warning =
      `Warning: ${path} gives the role prophet to ${members.join(', ')}, and editing roles does not change Prophet's members. ` +
      `If the roles were edited, stop the cluster and ${remedy}. ` +
      `If the cluster was created this way, add "prophetMembers": ${JSON.stringify(members)}`;
    return { prophetMembers: undefined, warning };
  }
  throw new CliError(
    'failed',
    `${path} changes the role prophet of ${changed.join(', ')}, but editing roles does not change Prophet's members: ` +
      `${remedy}. Use \`mkv prophet remove\`, or give a new member "join": true and use \`mkv prophet add\` (docs/reference/local-cluster-file.md)`,
  );
}
