// What the backups in backup-1.tar.gz contain.

import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import { parseBackupKey } from '../../../src/lib/backup/format/backup-key.ts';
import { compareBytes, EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';

/** The folders of the archive. The key protects nothing. */
export const LOCATIONS = [
  { folder: 'plain', key: undefined },
  { folder: 'encrypted', key: parseBackupKey(utf8('0123456789abcdef'.repeat(4))) },
] as const;

/** The shard from `x` to `y` is empty. */
export const SPLIT_KEYS = ['key-20', 'x', 'y'];

export const ENTRIES: readonly Entry[] = [
  { key: Uint8Array.of(0), value: Uint8Array.from({ length: 256 }, (_, byte) => byte) },
  { key: Uint8Array.of(0xff, 0, 0xfe), value: utf8('binary key') },
  { key: utf8('empty'), value: EMPTY },
  { key: utf8('large'), value: Buffer.alloc(2 ** 20, 'large value ') },
  { key: utf8(`long-${'k'.repeat(4091)}`), value: utf8('longest key') },
  { key: utf8('schlüssel/鍵'), value: utf8('text key') },
  ...Array.from({ length: 50 }, (_, index) => ({
    key: utf8(`key-${String(index).padStart(2, '0')}`),
    value: Buffer.alloc(index * 70, `${index} `),
  })),
].sort((a, b) => compareBytes(a.key, b.key));
