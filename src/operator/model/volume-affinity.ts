// Decides from its node affinity whether a PersistentVolume was lost with its Node.
//
// "No Node matches" is not enough: a zonal network volume is healthy while an autoscaler has
// emptied its zone, and a local volume is healthy while its Node lacks some other label. Terms are
// ORed and their requirements ANDed, so the volume is lost only if each term lists hosts and none
// of them exists. No Node can match then, whatever the other requirements and operators are.

import type {
  ClusterNode,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  PersistentVolume,
} from '../kube/objects.ts';

/**
 * Labels whose value identifies one host: kubernetes.io/hostname, and the topology keys of local
 * CSI drivers, such as topology.topolvm.io/node and openebs.io/nodename.
 */
const HOST_LABEL = /\/(?:hostname|node|nodename|nodeid)$/;

/** The hosts that a volume is pinned to if all of them are gone, else an empty list. */
export function lostHostsOf(
  volume: PersistentVolume,
  nodes: ReadonlyMap<string, ClusterNode>,
): readonly string[] {
  const terms = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  // An empty term matches no Node.
  const lost = terms.filter((term) => !isEmpty(term)).map((term) => lostHostsIn(term, nodes));
  return lost.every((hosts) => hosts.length > 0) ? [...new Set(lost.flat())] : [];
}

/** Whether the volume is pinned to hosts, and the Node is one of them. */
export function isLocalTo(volume: PersistentVolume, node: ClusterNode): boolean {
  const isPinned = lostHostsOf(volume, new Map()).length > 0;
  return isPinned && lostHostsOf(volume, new Map([[node.metadata.name, node]])).length === 0;
}

function lostHostsIn(
  { matchExpressions = [], matchFields = [] }: NodeSelectorTerm,
  nodes: ReadonlyMap<string, ClusterNode>,
): readonly string[] {
  const pins = [
    ...matchExpressions.filter(({ key }) => HOST_LABEL.test(key)),
    ...matchFields.filter(({ key }) => key === 'metadata.name'),
  ].filter(listsHosts);
  if (pins.some((pin) => hasHost(pin, nodes))) return [];
  return pins.flatMap(({ values = [] }) => values);
}

/** Some network drivers mark every Node that they run on with a label such as `.../node: true`. */
function listsHosts({ operator, values = [] }: NodeSelectorRequirement): boolean {
  return operator === 'In' && !values.includes('true');
}

/** Also matches Node names, because a re-registered Node gets its CSI driver's labels late. */
function hasHost(
  { key, values = [] }: NodeSelectorRequirement,
  nodes: ReadonlyMap<string, ClusterNode>,
): boolean {
  return [...nodes.values()].some(({ metadata: { name, labels } }) =>
    values.some((host) => host === name || host === labels?.[key]),
  );
}

function isEmpty({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm): boolean {
  return matchExpressions.length + matchFields.length === 0;
}
