// Every scan reads a snapshot: either the caller's, or a temporary one for that page.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Engine, EngineSnapshot, ScanOptions, ScanPage } from './engine.ts';

export class EngineSnapshotExpiredError extends MatrixError {
  constructor() {
    super(
      'UNAVAILABLE',
      'The snapshot expired because the disk is short of space, which writes need',
    );
  }
}

/**
 * A scan of the latest state restarts if its snapshot expires, because any later state is valid.
 */
export async function scanAt(
  engine: Pick<Engine, 'snapshot'>,
  options: ScanOptions,
  read: (snapshot: EngineSnapshot) => Promise<ScanPage>,
): Promise<ScanPage> {
  if (options.snapshot !== undefined) return read(options.snapshot);
  for (;;) {
    const snapshot = engine.snapshot([options]);
    try {
      return await read(snapshot);
    } catch (error) {
      if (!(error instanceof EngineSnapshotExpiredError)) throw error;
    } finally {
      await snapshot.close();
    }
  }
}
