// Applies a plan to one data directory. All changes go into one fsynced batch, so a crash leaves
// the directory either unchanged or fully recovered. Applying is idempotent: the new cluster id
// marks a directory as done.

import { isKeyspaceShard } from '../lib/api/keyspace/keyspace-name.ts';
import { versionFloorAt } from '../lib/api/kv/version-floor.ts';
import { equalBytes } from '../lib/kernel/bytes.ts';
import { startAfterLoss } from '../lib/kernel/cluster/incarnation.ts';
import { invalid, MatrixError } from '../lib/kernel/errors.ts';
import { NO_ID } from '../lib/kernel/ids.ts';
import type { ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import { putTombstone, readMeta } from '../node/core/shard/shard-records.ts';
import { writeFirstState } from '../node/core/shard/split-apply.ts';
import { identKey, metaKey } from '../node/core/storage/keys.ts';
import { OverlayBatch } from '../node/core/storage/overlay-batch.ts';
import { storedReplica } from '../node/core/store/replicas/quarantine.ts';
import { KvMachine } from '../node/features/kv/state/kv-machine.ts';
import { encodeIdent, type Ident, readIdent } from '../node/integrity/disk-identity/ident.ts';
import { putRecovery } from '../node/integrity/disk-identity/recovery-record.ts';
import { clearFor } from './clear-range.ts';
import { describePlan } from './describe-plan.ts';
import type { Draft } from './draft.ts';
import type { Plan } from './plan.ts';
import { recreateProphet } from './recreate-prophet.ts';
import { restartGroup } from './restart-group.ts';
import { beginVacant } from './restart-keyspace.ts';
import { type EmptyShard, firstReplicaOf, type Restart } from './shard-plan.ts';

/**
 * Throws INVALID_ARGUMENT or PRECONDITION_FAILED, before any write, if the plan does not match the
 * directory.
 */
export async function applyPlan(
  engine: Draft['engine'],
  { plan: agreed, now }: { readonly plan: Plan; readonly now: number },
): Promise<'applied' | 'was applied before'> {
  // The machine that made the plan may have had a slow clock.
  const plan = { ...agreed, firstVersion: Math.max(agreed.firstVersion, versionFloorAt(now)) };
  const ident = readIdent(engine);
  if (ident?.clusterId === plan.decision.clusterId) return 'was applied before';
  const owner = checkOwner(plan, ident);
  const draft = { engine, batch: new OverlayBatch(engine) };
  const isOnDisk = ({ shardId }: Restart): boolean => engine.get(metaKey(shardId)) !== undefined;
  // A shard that an unapplied split creates exists only after its parent has been restarted.
  // A merge comes last, because it deletes what the others leave in its range.
  const rank = (restart: Restart): number => (restart.hasMerge ? 2 : Number(!isOnDisk(restart)));
  for (const restart of plan.restarts.toSorted((a, b) => rank(a) - rank(b)))
    await applyRestart(draft, { restart, plan, owner, now });
  await recreateProphet(draft, plan, owner.name);
  for (const empty of plan.empties) {
    if (empty.node === owner.name) await beginEmpty(draft, { empty, plan, owner, now });
  }
  const operations = [
    // Clear `inLog` to keep the batch atomic: the engine makes such operations durable first.
    ...draft.batch.operations().map((operation) => ({ ...operation, inLog: false })),
    {
      type: 'put',
      key: identKey(),
      // Skip ahead, so that the node can start even if peers remember a later incarnation.
      value: encodeIdent({
        ...owner,
        ...startAfterLoss(owner),
        clusterId: plan.decision.clusterId,
        // A recreated Prophet group consists of the configured members.
        facts: plan.prophet === undefined ? owner.facts : { ...owner.facts, membership: undefined },
      }),
    },
    putRecovery({ decision: plan.decision, before: plan.before, summary: describePlan(plan) }),
  ] as const;
  await engine.write(operations);
  return 'applied';
}

function checkOwner({ before, survivors }: Plan, ident: Ident | undefined): Ident {
  const known = survivors.find(
    ({ nonce }) => ident !== undefined && equalBytes(nonce, ident.nonce),
  );
  if (ident === undefined || known === undefined || ident.clusterId !== before) {
    const names = survivors.map(({ node }) => node).join(', ');
    const text = `This data directory is not part of the plan, which covers ${names} in cluster ${before}`;
    throw invalid(text);
  }
  if (ident.incarnation === known.incarnation) return ident;
  const text = `${ident.name} was started after its report was collected: collect the reports again and create a new plan`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

interface Work {
  readonly plan: Plan;
  readonly owner: Ident;
  readonly now: number;
}

async function applyRestart(
  draft: Draft,
  work: Work & { readonly restart: Restart },
): Promise<void> {
  const { restart, plan, owner, now } = work;
  if (restart.isLocal && restart.node !== owner.name) return;
  const isUnknown = storedReplica(draft.batch, restart.shardId, '').replicaId === NO_ID;
  // A tombstone needs the range, so a replica without metadata stays in quarantine.
  if (isUnknown && restart.node !== owner.name) return;
  const record = readMeta(draft.batch, restart.shardId);
  if (record === undefined || record.state !== 'normal') return;
  if (restart.node === owner.name) {
    await restartGroup(draft, record, { ...plan, ...restart, now });
  } else if (
    !plan.restarts.some((own) => own.shardId === restart.shardId && own.node === owner.name)
  ) {
    putTombstone(draft.batch, record);
  }
}

async function beginEmpty(
  draft: Draft,
  work: Work & { readonly empty: EmptyShard },
): Promise<void> {
  const { batch } = draft;
  const { empty, plan, owner, now } = work;
  const { shardId: id, start, end } = empty;
  const replicaId = firstReplicaOf(empty);
  const replicas = [{ replicaId, storeId: owner.storeId, role: 'voter' }] as const;
  const meta: ShardMeta = { id, start, end, epoch: plan.epoch, replicas };
  await clearFor(draft, meta);
  writeFirstState(batch, meta, replicaId);
  if (isKeyspaceShard(meta)) {
    beginVacant(draft, { ...plan, ...empty, now });
    return;
  }
  const counters = { lastVersion: plan.firstVersion, sizeBytes: 0, keys: 0 };
  new KvMachine(id, () => meta).splitOff(meta, counters, batch);
}
