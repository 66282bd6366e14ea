// The restore of a cluster takes the policy from the cluster's backup, but keyspaces also from
// later ones. Such a keyspace may be another tenant's than the policy's permissions were for.

import { keyspaceRevocationOf } from '../../auth/keyspace-revocation.ts';
import type { Policy } from '../../auth/policy.ts';
import { applyChange } from '../../auth/policy-change.ts';
import { type BackupContext, notify } from '../context.ts';
import { type Base, basesOf } from '../format/base.ts';
import type { Manifest } from '../format/manifest.ts';
import { listBackups } from '../list-backups.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import type { ImportAt } from './load-changes.ts';

interface Job extends BackupContext {
  readonly manifest: Manifest;
  readonly imports: readonly ImportAt[];
}

export async function restoredPolicy(job: Job): Promise<Policy> {
  const { summary } = job.manifest;
  let { policy } = job.manifest;
  const later = job.imports.filter(({ backup }) => backup.name !== summary.name);
  if (later.length === 0) return policy;
  const { backups } = await listBackups(job);
  const bases = basesOf(backups.filter((backup) => mayBeSameCluster(backup, summary)));
  for (const one of later.filter((one) => isRecreated(one, { bases, after: summary.takenAt }))) {
    const { name } = one.keyspace;
    const changes = keyspaceRevocationOf(policy, name).flat();
    // The earlier keyspace was deleted at some time before the backup of the later one.
    const wallMs = Math.floor(one.backup.takenAt);
    for (const change of changes) policy = applyChange(policy, { change, wallMs });
    if (changes.length === 0) continue;
    const remedy = `\`mkv user add USER --keyspace ${name}\``;
    notify(
      job,
      `Leaving out the permissions for keyspace ${name}, which was created again after them: see ${remedy}`,
    );
  }
  return policy;
}

/** Whether the name had another keyspace, and the imported one was first seen after that time. */
function isRecreated(
  { keyspace, backup }: ImportAt,
  { bases, after }: { readonly bases: readonly Base[]; readonly after: number },
): boolean {
  const ofName = bases.filter(({ name }) => name === keyspace.name);
  const historyId = ofName.find((base) => base.backup.name === backup.name)?.historyId;
  const own = ofName.filter((base) => base.historyId === historyId);
  return own.length < ofName.length && own.every(({ at }) => at > after);
}
