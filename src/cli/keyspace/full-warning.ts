// Warns about a full keyspace in every command that shows or writes one.

import { describeFull, selectFull } from '../../lib/api/keyspace/keyspace-fullness.ts';
import type { KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import type { Terminal } from '../output/terminal.ts';

export function warnIfFull(status: KeyspaceStatus, terminal: Terminal): void {
  for (const one of selectFull([status])) terminal.note(`Warning: ${describeFull(one)}`);
}

/** Ignores a failure to read the status, because the import has already succeeded. */
export function warnAfterImport(
  status: Promise<KeyspaceStatus>,
  terminal: Terminal,
): Promise<void> {
  return status.then(
    (known) => warnIfFull(known, terminal),
    () => {},
  );
}
