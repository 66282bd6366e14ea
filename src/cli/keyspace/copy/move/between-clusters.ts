// Moves a keyspace to another cluster (ADR 0086). Invariant: the target opens only while the source
// is read-only, and nothing here makes the source writable again.

import type {
  KeyspaceInheritance,
  KeyspaceSettings,
  KeyspaceStatus,
} from '../../../../lib/api/keyspace/keyspace-service.ts';
import { moveOriginOf } from '../../../../lib/api/keyspace/move-source.ts';
import { describeOversized, raisedLimitsOf } from '../../../../lib/api/keyspace/request-limits.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Keyspaces } from '../../keyspace-options.ts';
import { beginLoad, type Copy, findKeyspace } from '../copy-from-etcd.ts';
import { etcdSource } from '../etcd-source.ts';
import { KeyspaceTarget } from './keyspace-target.ts';
import { type Move, runMove } from './run-move.ts';

export interface ClusterMove
  extends Pick<Copy, 'name' | 'clock' | 'random'>,
    Pick<Move, 'connect' | 'onStage' | 'note'> {
  readonly from: Keyspaces;
  readonly to: Keyspaces;
  /** From now on, the source may be read-only. */
  readonly onFreeze: () => void;
}

/** Returns the keyspace in the target. It can be repeated after any failure, and after success. */
export async function moveBetweenClusters(move: ClusterMove): Promise<KeyspaceStatus> {
  const { name, from, to } = move;
  const found = await findKeyspace({ name, keyspaces: to });
  const status = await from.service.status(name, from.limit());
  checkMovable(status);
  using etcd = await move.connect();
  const start = await etcd.summary();
  const origin = moveOriginOf(start.origin);
  const isBegun = found?.source.startsWith(`${origin} `) === true;
  if (found !== undefined && !isBegun)
    throw rejected(`The target cluster already has a keyspace ${name}, so nothing was moved`);
  if (found?.phase === 'open') {
    if (status.readOnly === true) return found;
    throw rejected(
      `Keyspace ${name} has already moved, but its source is writable again: delete one of the two`,
    );
  }
  let isOwnFreeze = isBegun && status.readOnly === true;
  if (isOwnFreeze) move.onFreeze();
  else checkWritable(status);
  const carried = await carriedOf(status, from);
  const source = {
    ...etcdSource(etcd),
    summary: async () => ({ ...start, origin }),
    warnings: async () => [],
    users: () => from.service.users(name, from.limit()),
  };
  const copy = { ...move, keyspaces: to, etcd: source, onProgress() {}, warn: move.note };
  const load = await beginLoad(copy, carried);
  const freeze = async (): Promise<void> => {
    const now = await from.service.status(name, from.limit());
    checkMovable(now);
    if (!isOwnFreeze) checkWritable(now);
    if (JSON.stringify(await carriedOf(now, from)) !== JSON.stringify(carried))
      throw rejected(`The settings of keyspace ${name} have changed: run the command again`);
    isOwnFreeze = true;
    move.onFreeze();
    await from.service.configure({ name, readOnly: true }, from.limit());
  };
  const writers = { areStopped: false, quietMs: Number.POSITIVE_INFINITY };
  const target = new KeyspaceTarget(load);
  await runMove({ ...move, start, target, writers, freeze, onReady() {} });
  return await to.service.status(name, to.limit());
}

/** What the target gets at its creation. The users follow when it opens. */
async function carriedOf(
  status: KeyspaceStatus,
  { service, limit }: Keyspaces,
): Promise<KeyspaceSettings & KeyspaceInheritance> {
  const { name, quotaBytes, retentionMs, auth, owner, restores } = status;
  const hasAuthorities = auth !== undefined && auth.clientAuthorities.length > 0;
  return {
    quotaBytes,
    retentionMs,
    ...raisedLimitsOf(status),
    ...(hasAuthorities && { clientAuthorities: await service.authorities(name, limit()) }),
    ...(owner && { owner }),
    ...(restores && { restores }),
  };
}

function checkMovable(status: KeyspaceStatus): void {
  const { name, phase, replacement } = status;
  if (phase !== 'open' || replacement !== undefined)
    throw rejected(`Keyspace ${name} is being restored, copied or deleted, so it cannot move`);
  const oversized = describeOversized(status);
  if (oversized !== undefined) throw rejected(oversized);
}

function checkWritable({ name, readOnly }: KeyspaceStatus): void {
  if (readOnly !== true) return;
  throw rejected(
    `Keyspace ${name} is read-only, so it may have moved to another cluster. If it has not, run \`mkv keyspace set ${name} --no-read-only\` first`,
  );
}

function rejected(text: string): MatrixError {
  return new MatrixError('PRECONDITION_FAILED', text);
}
