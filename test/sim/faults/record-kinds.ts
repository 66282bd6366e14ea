// Classifies disk records, so that faults hit rare kinds as often as common ones. storage/keys.ts
// defines the key layout.

const OF_STORE = {
  1: 'identity',
  3: 'meta',
  4: 'destroy',
  5: 'staging',
  6: 'quarantine',
  16: 'data',
  17: 'timer',
  18: 'lease',
  32: 'prophet',
} as const;

const OF_SHARD = {
  1: 'log',
  2: 'hard-state',
  3: 'apply-state',
  4: 'meta-copy',
  5: 'session',
  6: 'machine-state',
  7: 'locks',
  8: 'commit',
  9: 'clock',
  10: 'history-state',
} as const;

/** They share the prefix of a history, whose record numbers start with a zero byte. */
const OF_KEYSPACE = { 104: 'keyspace-head', 108: 'keyspace-lease', 118: 'keyspace-value' } as const;

type ByNumber = Readonly<Record<number, RecordKind>>;

export type RecordKind =
  | (typeof OF_STORE)[keyof typeof OF_STORE]
  | (typeof OF_SHARD)[keyof typeof OF_SHARD]
  | (typeof OF_KEYSPACE)[keyof typeof OF_KEYSPACE]
  | 'history'
  | 'other';

const SHARD = 0x02;
const HISTORY = 0x13;
/** The offset after the prefix and the shard id. */
const PART_AT = 9;

export function kindOfRecord(key: Uint8Array): RecordKind {
  const [prefix = 0] = key;
  if (prefix === HISTORY) return (OF_KEYSPACE as ByNumber)[key[PART_AT] ?? 0] ?? 'history';
  if (prefix !== SHARD) return (OF_STORE as ByNumber)[prefix] ?? 'other';
  return (OF_SHARD as ByNumber)[key[PART_AT] ?? 0] ?? 'other';
}
