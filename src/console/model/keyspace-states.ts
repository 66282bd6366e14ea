// How the console shows the states of keyspaces.

import type { KeyspaceStateName } from '../../lib/api/keyspace/keyspace-state.ts';
import type { Tone } from './tone.ts';

interface Look {
  readonly tone: Tone;
  readonly label: string;
  /** Completes `The keyspace is`. */
  readonly predicate: string;
}

export const STATE_LOOKS: Readonly<Record<KeyspaceStateName, Look>> = {
  Unavailable: { tone: 'critical', label: 'Unavailable', predicate: 'unavailable' },
  Deleting: { tone: 'neutral', label: 'Deleting', predicate: 'being deleted' },
  Incomplete: { tone: 'warning', label: 'Incomplete', predicate: 'incomplete' },
  ReadOnly: { tone: 'warning', label: 'Read-only', predicate: 'read-only' },
  OutOfDisk: { tone: 'critical', label: 'Out of disk', predicate: 'out of disk space' },
  Full: { tone: 'critical', label: 'Full', predicate: 'full' },
  ReplacementPending: {
    tone: 'warning',
    label: 'Replacement pending',
    predicate: 'waiting for a restore to finish',
  },
  Available: { tone: 'good', label: 'Available', predicate: 'available' },
};
