// A live move (ADR 0075): it copies, compares, follows the source until its writers have stopped,
// and opens the target. After any outage or gap it begins again, and then writes only what differs.

import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import { counted, formatDuration } from '../../../../lib/kernel/quantity.ts';
import { CliError } from '../../../exit-codes.ts';
import type { ProgressState } from '../../../output/progress.ts';
import type { CopyResult, SourceSummary } from '../copy.ts';
import type { EtcdClient } from '../etcd-client.ts';
import { Mirror, sourceWentBack } from './mirror.ts';
import type { MoveTarget } from './move-target.ts';
import { SourceChanges } from './source-changes.ts';

export type Stage = 'Copying' | 'Comparing' | 'Following';

/** How a move learns that the writers have stopped, unless its source is read-only. */
export interface Writers {
  /** Set when the user confirms it. The move resets it after a further write or a failure. */
  areStopped: boolean;
  /** After this long without a write, the writers count as stopped. */
  readonly quietMs: number;
}

export interface MoveOptions {
  readonly writers: Writers;
  readonly onStage: (stage: Stage, state: ProgressState) => void;
  /** The target is complete and compared, so the writers may stop. */
  readonly onReady: () => void;
  readonly note: (text: string) => void;
}

export interface Move extends MoveOptions {
  readonly clock: Clock;
  /** Called for each attempt, so that it can choose another node. */
  readonly connect: () => Promise<EtcdClient>;
  /** The state of the source before the move began. */
  readonly start: SourceSummary;
  readonly target: MoveTarget;
  /** Makes the source read-only. The target then opens only if the source still is. */
  readonly freeze?: () => Promise<void>;
}

type MoveResult = Pick<CopyResult, 'revision' | 'keys' | 'leases'>;

interface Attempt extends Move {
  readonly source: EtcdClient;
  readonly mirror: Mirror;
}

const TRANSIENT: readonly ErrorCode[] = [
  'UNAVAILABLE',
  'TIMEOUT',
  'OVERLOADED',
  'OUTCOME_UNKNOWN',
  'HISTORY_GONE',
];
const RETRY_MS = 1000;
const POLL_MS = 200;
/** After the user has said that the writers have stopped, the source must be quiet this long. */
const SETTLE_MS = 1000;
/** A move stops the writes only once it catches up within this time. */
const CATCH_UP_MS_MAX = 2000;

export async function runMove(move: Move): Promise<MoveResult> {
  const { clock, target, start } = move;
  let [reached, lastFailure, isOpening] = [start.revision, '', false];
  for (;;) {
    let mirror: Mirror | undefined;
    try {
      using source = await move.connect();
      const { origin, revision, keys } = await source.summary();
      // The source was restored or replaced, so following it would overwrite the only good copy.
      if (origin !== start.origin || revision < reached) throw sourceWentBack(source, reached);
      await target.begin(revision);
      using watch = await source.watch(revision + 1);
      const changes = new SourceChanges(watch, revision, source.range);
      mirror = new Mirror({ source, target, changes });
      const attempt = { ...move, source, mirror };
      await copyAndCompare(attempt, keys);
      // A rehearsal of the end, so that a problem shows while the writers still run.
      await check(attempt, await mirror.syncLeases());
      move.onReady();
      if (move.freeze) await catchUpClosely(attempt).then(move.freeze);
      const result = await check(attempt, await follow(attempt));
      const isFinal = (await source.isReadOnly()) && (await source.revision()) === result.revision;
      if (move.freeze && !isFinal)
        throw new MatrixError('UNAVAILABLE', `${source.description} may be writable again`);
      isOpening = true;
      await target.open();
      await checkNoLaterWrites(attempt, { isFinal });
      return result;
    } catch (error) {
      if (isOpening || !(error instanceof MatrixError && TRANSIENT.includes(error.code)))
        throw error;
      // The user may start the writers again during the outage.
      move.writers.areStopped = false;
      const advice = move.freeze ? '' : ': keep the writers running until the move is ready';
      if (mirror !== undefined || error.text !== lastFailure)
        move.note(`${error.text}. Trying again${advice}`);
      [reached, lastFailure] = [mirror?.revision ?? reached, error.text];
    }
    await sleep(clock, RETRY_MS);
  }
}

/** Copies, then compares. A first pass that finds no difference counts as the comparison. */
async function copyAndCompare(attempt: Attempt, total: number): Promise<void> {
  const { mirror, target, onStage } = attempt;
  let differences = 0;
  for (const stage of ['Copying', 'Comparing'] as const) {
    for await (const pass of mirror.reconcile()) {
      onStage(stage, { done: pass.keys, total, detail: lagOf(mirror) });
      differences = pass.differences;
    }
    if (differences === 0) return;
  }
  throw differs(target, `${counted(differences, 'key')} differed after they were copied`);
}

async function catchUpClosely({ clock, mirror, onStage }: Attempt): Promise<void> {
  for (const applied = mirror.applied; ;) {
    const began = clock.now();
    await mirror.catchUp();
    if (clock.now() - began <= CATCH_UP_MS_MAX) return;
    onStage('Following', { done: mirror.applied - applied, detail: lagOf(mirror) });
  }
}

/** Returns once the writers have stopped, and the target has all changes and leases. */
async function follow(attempt: Attempt): Promise<SourceSummary> {
  const { clock, source, mirror, writers } = attempt;
  const applied = mirror.applied;
  // Only the sleeps count, because a source that stalls makes its writers pause too.
  for (let quietMs = 0; ; quietMs += POLL_MS) {
    const [{ areStopped }, { revision }, began] = [writers, mirror, clock.now()];
    await mirror.catchUp();
    const detail = `${lagOf(mirror)} (${formatDuration(Math.ceil(clock.now() - began))})`;
    attempt.onStage('Following', { done: mirror.applied - applied, detail });
    if (mirror.writtenAt > revision) quietMs = 0;
    const isOver = quietMs >= writers.quietMs || (mirror.lag === 0 && (await source.isReadOnly()));
    if (isOver || areStopped) {
      const last = mirror.revision;
      if (!isOver) await sleep(clock, SETTLE_MS);
      const summary = await mirror.syncLeases();
      if (mirror.writtenAt <= last) return summary;
      if (areStopped) {
        writers.areStopped = false;
        attempt.note(`${source.description} is still being written, so the move goes on`);
        attempt.onReady();
      }
      quietMs = 0;
    }
    await sleep(clock, POLL_MS);
  }
}

async function check({ target }: Attempt, { revision, keys }: SourceSummary): Promise<MoveResult> {
  const stored = await target.prepare(revision);
  if (stored !== keys) throw differs(target, `it has ${counted(stored, 'key')} instead of ${keys}`);
  return { revision, keys, leases: target.leases.size };
}

/** A final source was read-only at the move's last revision, so it may be gone by now. */
async function checkNoLaterWrites(
  { source, mirror, target }: Attempt,
  { isFinal }: { readonly isFinal: boolean },
): Promise<void> {
  const { revision } = mirror;
  const hasWrites = await mirror.hasLaterWrites().catch((error: unknown) => {
    if (isFinal) return false;
    const text = `${target.description} is complete up to revision ${revision}, but lacks any later write, which the move cannot rule out: ${CliError.from(error).message}. Use it if the source is still at that revision. Otherwise empty or delete it, and run the command again`;
    throw new CliError('failed', text);
  });
  if (!hasWrites) return;
  const text = `${source.description} was written after revision ${revision}, at which the move has ended. ${target.description} lacks those writes: do not use it, empty or delete it, and run the command again`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

function lagOf({ lag }: Mirror): string {
  return `lag ${counted(lag, 'revision')}`;
}

function differs({ description }: MoveTarget, reason: string): MatrixError {
  const text = `${description} differs from the source, because ${reason}: do not use it, and run the command again`;
  return new MatrixError('PRECONDITION_FAILED', text);
}
