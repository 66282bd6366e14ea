// Follows one target of `mkv backup follow --targets`. No failure ends it, because the process also
// serves the other targets.

import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { BackupError } from '../../lib/backup/backup-error.ts';
import type { FollowOptions } from '../../lib/backup/continuous/continuous-backup.ts';
import { AssertionError } from '../../lib/kernel/assert.ts';
import { sleep } from '../../lib/kernel/clock.ts';
import { hasCode } from '../../lib/kernel/errors.ts';
import type { CommandContext } from '../command-context.ts';
import type { FollowedLocation } from './followed-location.ts';
import { readKeyFile } from './key-file.ts';
import { openStore, toCliError } from './storage-session.ts';
import { environmentOf, type ParsedTarget, readSecrets } from './targets-file.ts';

/** How often a failed target is tried again, and its secrets are checked for changes. */
const POLL_MS = 5_000;

export interface TargetRun {
  readonly target: ParsedTarget;
  readonly location: FollowedLocation;
  /** The target's own settings replace these. */
  readonly shared: Omit<FollowOptions, 'keyspaces' | 'changes' | 'store' | 'key'>;
  readonly context: CommandContext;
}

export async function followTarget(run: TargetRun): Promise<void> {
  const { location, shared } = run;
  const { clock, signal, onProgress } = shared;
  let last = '';
  while (!signal.aborted) {
    try {
      await followUntilChange(run);
      last = '';
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      if (signal.aborted) return;
      const { message } = toCliError(error, signal);
      const isMissing = hasCode(error, 'NOT_FOUND') && !(error instanceof BackupError);
      location.fail(message, { isMissing });
      if (message !== last)
        onProgress?.({ type: 'notice', message: `Cannot start, retrying: ${message}` });
      last = message;
      await sleep(clock, POLL_MS, signal);
    }
  }
}

/** Ends when a secret changes, so that new credentials need no restart of all targets. */
async function followUntilChange(run: TargetRun): Promise<void> {
  const { target, shared } = run;
  const secrets = await readSecrets(target);
  const ended = new AbortController();
  const signal = AbortSignal.any([shared.signal, ended.signal]);
  const watch = async (): Promise<void> => {
    while (!signal.aborted && (await readSecrets(target)) === secrets) {
      await sleep(shared.clock, POLL_MS, signal);
    }
    ended.abort();
  };
  const watching = watch();
  try {
    await follow({ ...run, shared: { ...shared, signal } });
  } catch (error) {
    if (error instanceof AssertionError || !signal.aborted) throw error;
  } finally {
    ended.abort();
    await watching;
  }
}

async function follow({ target, location, shared, context }: TargetRun): Promise<void> {
  const only = target.keyspaces.map((name) => checkKeyspaceName(name));
  const key = target.keyFile === undefined ? undefined : await readKeyFile(target.keyFile);
  const environment = await environmentOf(target, context.environment);
  const store = await openStore({ location: target.location, environment, creates: true }, shared);
  try {
    await location.follow(
      {
        ...shared,
        store,
        key,
        only,
        schedule: target.schedule ?? shared.schedule,
        keep: target.keep ?? shared.keep,
        fullEveryMs: target.fullEveryMs ?? shared.fullEveryMs,
        bytesPerSecondMax: target.bytesPerSecondMax ?? shared.bytesPerSecondMax,
      },
      target,
    );
  } finally {
    store.close();
  }
}
