// The commands of recounts, merges and range deletes.

import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import {
  decodeDeleteKeys,
  encodeDeleteKeys,
} from '../../../src/node/features/kv/state/delete-keys.ts';
import {
  decodeMaintenanceCommand,
  encodeMaintenanceCommand,
  type MaintenanceStep,
} from '../../../src/node/features/kv/state/resizing/maintenance-commands.ts';
import { clientId, stampOf } from '../../../src/node/features/kv/testing/machine-harness.ts';
import { SessionResults } from '../../../src/node/features/machine/session-results.ts';
import { bytesDecoder, isDecodeError } from '../decoder.ts';
import type { Target } from '../target.ts';

const address = { generation: 3, key: utf8('key') };
const results = new SessionResults();
results.add(7, utf8('result'));
const source = {
  shardId: 9,
  start: utf8('a'),
  generation: 4,
  startGeneration: 2,
  lastVersion: 12,
  historyBytesMax: 100,
  sessions: { floor: clientId(1), sessions: [{ clientId: clientId(2), results }] },
  keys: [
    { key: utf8('b'), value: utf8('value'), version: 5, isLeased: false, ttlMs: 9 },
    { key: utf8('c'), value: utf8('1'), version: 5, isLeased: true, boundVersion: 2, ttlMs: 0 },
  ],
};
const STEPS: readonly MaintenanceStep[] = [
  { type: 'start-count' },
  { type: 'finish-count', correction: { keys: -2, sizeBytes: 30 } },
  { type: 'freeze', lastVersion: 12 },
  { type: 'merge', source },
  { type: 'confirm-merge' },
];
const writes = ['key', 'key2'].map((key) => ({
  type: 'delete' as const,
  key: utf8(key),
  valueBytes: 5,
  hasTimer: true,
}));

export const MAINTENANCE: readonly Target[] = [
  bytesDecoder('maintenance-command', {
    samples: STEPS.map((step) => encodeMaintenanceCommand({ ...step, ...address })),
    decode: decodeMaintenanceCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('delete-keys-command', {
    samples: [
      encodeDeleteKeys({
        type: 'delete-keys',
        ...address,
        session: stampOf(1, 1),
        next: EMPTY,
        lastVersion: 3,
        writes,
      }),
    ],
    decode: decodeDeleteKeys,
    isRejection: isDecodeError,
  }),
];
