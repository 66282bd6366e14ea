// Checks that the reports belong to one cluster and account for every known store and Prophet
// member. Each must either have a report or be explicitly declared lost, because a forgotten node
// would be locked out of the recovered cluster.

import { equalBytes } from '../lib/kernel/bytes.ts';
import { invalid } from '../lib/kernel/errors.ts';
import { NO_ID, type StoreId } from '../lib/kernel/ids.ts';
import type { NodeReport, ProphetReport } from './node-report.ts';

export interface LostStore {
  /** NO_ID for a Prophet-only node. */
  readonly id: StoreId;
  readonly name: string;
}

export interface Inventory {
  readonly clusterId: string;
  readonly lost: readonly LostStore[];
}

/** Throws INVALID_ARGUMENT if the reports are inconsistent or incomplete. */
export function checkReports(
  reports: readonly NodeReport[],
  { prophet, lost }: { readonly prophet: ProphetReport; readonly lost: readonly string[] },
): Inventory {
  const clusterIds = [...new Set(reports.map(({ clusterId }) => clusterId))];
  const [clusterId = ''] = clusterIds;
  if (clusterIds.length > 1)
    throw invalid(`The reports belong to different clusters: ${clusterIds.join(', ')}`);
  const names = reports.map(({ node }) => node);
  const twice = names.find((name, position) => names.indexOf(name) !== position);
  if (twice !== undefined)
    throw invalid(`Node ${twice} has more than one report: omit the older one`);
  const missing = missingOnes(reports, prophet);
  const declared = new Set(lost);
  const isDeclared = ({ id, name }: LostStore): boolean =>
    declared.has(name) || (id !== NO_ID && declared.has(String(id)));
  const forgotten = missing.filter((store) => !isDeclared(store));
  if (forgotten.length > 0) {
    throw invalid(
      `No report for ${forgotten.map(describeStore).join(', ')}: collect a report from every surviving ` +
        'disk, and list the other nodes in --lost',
    );
  }
  const unlisted = lost.find(
    (name) => !missing.some((store) => [store.name, String(store.id)].includes(name)),
  );
  if (unlisted !== undefined) {
    const isReported = reports.some(({ node, storeId }) =>
      [node, String(storeId)].includes(unlisted),
    );
    throw invalid(
      isReported
        ? `${unlisted} is listed in --lost but has a report: remove it from --lost or omit its report`
        : `${unlisted} is not part of the cluster; nodes that --lost can name: ${missing.map(describeStore).join(', ') || 'none'}`,
    );
  }
  return { clusterId, lost: missing };
}

/** The nodes without a report that Prophet or a shard's configuration refers to. */
function missingOnes(reports: readonly NodeReport[], prophet: ProphetReport): readonly LostStore[] {
  const known = new Map<StoreId, LostStore>();
  for (const id of storeIdsIn(reports)) known.set(id, { id, name: `store-${id}` });
  for (const id of prophet.removedStoreIds) known.delete(id);
  for (const { id, name } of prophet.stores) known.set(id, { id, name });
  for (const { storeId } of reports) known.delete(storeId);
  // Also match by nonce, because a data directory may not have stored its store id yet.
  for (const { id, nonce } of prophet.stores) {
    if (reports.some((report) => equalBytes(report.nonce, nonce))) known.delete(id);
  }
  const missing = [...known.values()];
  const names = new Set([...reports.map(({ node }) => node), ...missing.map(({ name }) => name)]);
  const members = prophet.memberNames.filter((name) => !names.has(name));
  return [...missing, ...members.map((name) => ({ id: NO_ID, name }))];
}

/** Reads store ids from the shards, because a surviving Prophet member may have missed a store. */
function storeIdsIn(reports: readonly NodeReport[]): readonly StoreId[] {
  const metas = reports.flatMap(({ replicas }) => replicas.map(({ meta }) => meta));
  const ids = metas.flatMap(({ replicas }) => replicas.map(({ storeId }) => storeId));
  return ids.filter((id) => id !== NO_ID);
}

export function describeStore({ id, name }: LostStore): string {
  return id === NO_ID ? `${name} (Prophet member)` : `${name} (store ${id})`;
}
