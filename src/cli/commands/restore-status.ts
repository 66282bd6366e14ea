// Finds out for `mkv status` whether the cluster rejects its clients because of a restore.

import type { Restore } from '../../lib/api/admin/activity.ts';
import { CliError } from '../exit-codes.ts';
import type { Api } from '../http/api.ts';

export interface RestoreCheck {
  readonly restore: Restore | undefined;
  readonly problems: readonly string[];
}

/** Waits for the shards only if the verdict depends on them, so that an outage is reported soon. */
export async function checkRestore(
  api: Api,
  { isOtherwiseHealthy }: { readonly isOtherwiseHealthy: boolean },
): Promise<RestoreCheck> {
  try {
    const restore = await (isOtherwiseHealthy ? api.restoreStatus() : api.quickRestoreStatus());
    return { restore, problems: problemsOf(restore ?? {}) };
  } catch (error) {
    const { message } = CliError.from(error);
    const problem = `the shards do not respond, and may be closed for a restore: ${message}`;
    return { restore: undefined, problems: [problem] };
  }
}

function problemsOf({ state, awaited }: Partial<Restore>): readonly string[] {
  if (state === 'empty' && awaited === true) return ['the cluster awaits a restore'];
  if (state !== 'restoring' && state !== 'finishing') return [];
  return ['the cluster is closed for a restore'];
}
