// Warns about a full keyspace in every command that changes or writes one.

import type { KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import { describeState, isFull, problemsOf } from '../../lib/api/keyspace/keyspace-state.ts';
import type { Terminal } from '../output/terminal.ts';

export function warnIfFull(status: KeyspaceStatus, terminal: Terminal): void {
  for (const one of problemsOf(status).filter(isFull))
    terminal.note(`Warning: ${describeState(one)}`);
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
