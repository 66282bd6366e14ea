// Compares the roles in cluster.json with the recorded members of Prophet. The members are fixed
// when a cluster is created, and only a plan of `mkv recover` changes them.

import { plansBehind } from '../../kernel/cluster-lineage.ts';
import { CliError } from '../exit-codes.ts';
import { type LocalCluster, PROPHET_NODES_MAX, prophetNamesOf, rolesOf } from './cluster-file.ts';

export interface CheckedMembers {
  /** The record for cluster.json; undefined while the members are uncertain. */
  readonly prophetMembers: readonly string[] | undefined;
  readonly warning?: string;
}

/** Throws CliError for an edit that is certainly wrong. `path` is that of cluster.json. */
export function checkProphetMembers(cluster: LocalCluster, path: string): CheckedMembers {
  const { nodes, clusterId, prophetMembers: recorded } = cluster;
  const members = prophetNamesOf(nodes);
  const expected = recorded ?? nodes.slice(0, PROPHET_NODES_MAX).map(({ name }) => name);
  const changed = [
    ...expected.filter((name) => !members.includes(name)),
    ...members.filter((name) => !expected.includes(name)),
  ];
  if (changed.length === 0) return { prophetMembers: members };
  const edits = changed.map(
    (name) => `"roles" of ${name} to "${rolesOf({ isProphet: expected.includes(name) })}"`,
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
      `Warning: ${path} gives the role prophet to ${members.join(', ')}, and Prophet's members cannot change. ` +
      `If the roles were edited, stop the cluster and ${remedy}. ` +
      `If the cluster was created this way, add "prophetMembers": ${JSON.stringify(members)}`;
    return { prophetMembers: undefined, warning };
  }
  throw new CliError(
    'failed',
    `${path} changes the role prophet of ${changed.join(', ')}, but Prophet's members are fixed when the cluster is created: ` +
      `${remedy}. To change the members, use \`mkv recover\` and set the new "clusterId" too (docs/recovery.md)`,
  );
}
