// Names what a replacement keeps of the live keyspace, although the backup has something else.

import type { KeyspaceStatus } from '../../api/keyspace/keyspace-service.ts';
import { requestLimitsOf } from '../../api/keyspace/request-limits.ts';
import { EMPTY, equalBytes } from '../../kernel/bytes.ts';
import { formatDuration, formatSize } from '../../kernel/quantity.ts';
import { notify } from '../context.ts';
import { readConfig } from '../create/copy-keyspace.ts';
import type { KeyspaceConfig } from '../format/keyspace-config.ts';
import type { ImportContext } from './keyspace-import.ts';

export async function noteKeptConfig(
  context: ImportContext,
  { live, saved }: { readonly live: KeyspaceStatus; readonly saved: KeyspaceConfig },
): Promise<void> {
  const kept = await readConfig(context, live);
  const note = (what: string): void => notify(context, `Keyspace ${live.name} keeps its ${what}`);
  const [keptSettings, savedSettings] = [kept, saved].map(describeSettings);
  if (keptSettings !== savedSettings) {
    note(`settings (${keptSettings}). The backup has ${savedSettings}`);
  }
  // A keyspace without users gets those of the backup.
  if (kept.users && !equalBytes(kept.users, saved.users ?? EMPTY)) {
    note('users and roles, which have changed since the restored state');
  }
  // `createKeyspace` reports a keyspace that has none.
  if (kept.clientAuthorities && kept.clientAuthorities !== saved.clientAuthorities) {
    note('client authorities, which have changed since the restored state');
  }
}

function describeSettings(config: KeyspaceConfig): string {
  const { maxRequestBytes, maxTxnOps } = requestLimitsOf(config);
  return `quota ${formatSize(config.quotaBytes)}, retention ${formatDuration(config.retentionMs)}, requests of ${formatSize(maxRequestBytes)} and ${maxTxnOps} operations${config.readOnly ? ', read-only' : ''}`;
}
