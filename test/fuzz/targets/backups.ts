// Fuzzes the objects of a backup. Whoever can write to the storage can also correct a hash or a
// checksum, so most targets do that after the mutation, and reach the checks behind it.

import { createHash } from 'node:crypto';
import { parseInterval, parseRate } from '../../../src/cli/backup/storage-options.ts';
import { SAMPLE_POLICY } from '../../../src/lib/auth/testing/sample-policy.ts';
import { decodeEntries, encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import { BackupError } from '../../../src/lib/backup/backup-error.ts';
import { type BackupKey, parseBackupKey } from '../../../src/lib/backup/format/backup-key.ts';
import { chunkIdFor, decodeChunk, encodeChunk } from '../../../src/lib/backup/format/chunk.ts';
import {
  decodeKeyspaceKeys,
  decodeKeyspaceLeases,
  encodeKeyspaceKeys,
  encodeKeyspaceLeases,
} from '../../../src/lib/backup/format/keyspace-entries.ts';
import {
  decodeManifest,
  decodeSummary,
  encodeManifest,
} from '../../../src/lib/backup/format/manifest.ts';
import {
  decodeNamedObject,
  encodeNamedObject,
} from '../../../src/lib/backup/format/named-object.ts';
import { newSegmentObject } from '../../../src/lib/backup/format/object-names.ts';
import { decodeSegment, encodeSegment } from '../../../src/lib/backup/format/segment.ts';
import { checksumFrame, compress } from '../../../src/lib/backup/format/zstd.ts';
import { concatBytes, EMPTY, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { bytesDecoder, isDecodeError, refusesWith, textDecoder } from '../decoder.ts';
import type { Target } from '../target.ts';

const random = new SeededRandom(1);
const KEY_FILE = utf8(`${'0f'.repeat(32)}\n`);
const KEY = parseBackupKey(KEY_FILE);
const NAME = '20270101T000000.000Z-0a1b2c3d';
const SPAN = {
  from: { revision: 5, subRevision: 0 },
  to: { revision: 6, subRevision: 0 },
  firstAt: 9,
  lastAt: 9,
};
const TIMELINE = { name: 'k', timelineId: '0'.repeat(16) };
const SEGMENT = { ...SPAN, object: newSegmentObject(TIMELINE, SPAN, random), format: 7 } as const;
const CHANGE = {
  key: utf8('a'),
  value: EMPTY,
  createRevision: 2,
  modRevision: 5,
  version: 3,
  lease: 0n,
};
const CONTENT = encodeEntries([
  { key: utf8('a'), value: utf8('value') },
  { key: utf8('b'), value: utf8('value'), ttlMs: 30_000 },
]);
const CHUNK = {
  id: chunkIdFor(CONTENT, undefined),
  start: utf8('a'),
  end: utf8('m'),
  keys: 2,
  sizeBytes: CONTENT.length,
  storedBytes: 50,
  hasTtls: true,
};

const isRejection = (error: unknown): boolean => error instanceof BackupError;

export const BACKUPS: readonly Target[] = [
  bytesDecoder('backup-key', {
    samples: [KEY_FILE, utf8(Buffer.alloc(32, 200).toString('base64')), Buffer.alloc(32, 200)],
    decode: parseBackupKey,
    isRejection: refusesWith('INVALID_ARGUMENT'),
  }),
  bytesDecoder('backup-entries', {
    samples: [CONTENT],
    decode: (bytes) => decodeEntries(view(bytes)),
    encode: encodeEntries,
    isRejection: isDecodeError,
  }),
  bytesDecoder('backup-keyspace-keys', {
    samples: [
      encodeKeyspaceKeys([
        {
          key: utf8('a'),
          value: utf8('value'),
          createRevision: 2,
          modRevision: 5,
          version: 3,
          lease: -7n,
        },
      ]),
    ],
    decode: (bytes) => decodeKeyspaceKeys(view(bytes)),
    encode: encodeKeyspaceKeys,
    isRejection: isDecodeError,
  }),
  bytesDecoder('backup-keyspace-leases', {
    samples: [encodeKeyspaceLeases([{ id: -7n, ttlSeconds: 60 }])],
    decode: decodeKeyspaceLeases,
    isRejection: isDecodeError,
  }),
  bytesDecoder('backup-summary', {
    samples: [manifestWith(undefined), manifestWith(KEY)],
    decode: (bytes) => decodeSummary(bytes, NAME),
    isRejection,
  }),
  ...[undefined, KEY].map((key) =>
    textDecoder(key === undefined ? 'backup-manifest' : 'backup-manifest-encrypted', {
      samples: [view(manifestWith(key)).toString('utf8').replace(/^.*\n/, '')],
      decode: (text) => {
        const id = createHash('sha256').update(text).digest('hex');
        return decodeManifest(utf8(`{"id":"${id}",\n${text}`), { name: NAME, key });
      },
      isRejection,
    }),
  ),
  bytesDecoder('backup-chunk-frame', {
    samples: [compress(CONTENT)],
    decode: (frame) =>
      decodeChunk(concatBytes(frame, checksumFrame(frame)), { chunk: CHUNK, key: undefined }),
    isRejection,
  }),
  bytesDecoder('backup-chunk-content', {
    samples: [CONTENT],
    decode: (content) => {
      const id = chunkIdFor(content, KEY);
      const stored = encodeChunk(content, { id, key: KEY, random });
      return decodeEntries(decodeChunk(stored, { chunk: { ...CHUNK, id }, key: KEY }));
    },
    isRejection,
  }),
  bytesDecoder('backup-named-object', {
    samples: [encodeNamedObject([CONTENT], { object: 'config', key: KEY, random })],
    decode: (stored) =>
      decodeNamedObject(stored, { object: 'config', key: KEY }, (reader) => reader.rest()),
    isRejection,
  }),
  textDecoder('backup-interval', {
    samples: ['6h', '10s'],
    decode: parseInterval,
    isRejection: isBadOption,
  }),
  textDecoder('backup-rate', {
    samples: ['50MB/s', 'unlimited'],
    decode: parseRate,
    isRejection: isBadOption,
  }),
  bytesDecoder('backup-segment', {
    samples: [segmentOf(encodeKeyspaceKeys([CHANGE]))],
    decode: (stored) => decodeSegment(stored, { name: SEGMENT, key: undefined }),
    isRejection,
  }),
  bytesDecoder('backup-segment-changes', {
    samples: [encodeKeyspaceKeys([CHANGE])],
    decode: (page) => decodeSegment(segmentOf(page), { name: SEGMENT, key: undefined }),
    isRejection,
  }),
];

function isBadOption(error: unknown): boolean {
  return Reflect.get(Object(error), 'code') === 'commander.invalidArgument';
}

function segmentOf(page: Uint8Array): Uint8Array {
  const id = '0123456789abcdef';
  const progress = { followedMs: 1, gaplessFrom: 9, epochs: [{ id, revision: 2 }] };
  const marks = [{ revision: 5, at: 9, configTag: id }];
  const segment = { ...progress, marks, leases: [], pages: [page] };
  return encodeSegment(segment, { object: SEGMENT.object, key: undefined, random });
}

function manifestWith(key: BackupKey | undefined): Uint8Array {
  const shards = [
    { start: EMPTY, end: CHUNK.end, lastVersion: 2, tags: ['tag'], chunks: [CHUNK] },
    { start: CHUNK.end, end: EMPTY, lastVersion: 0, tags: [], chunks: [] },
  ];
  const policy = {
    revision: 2,
    roles: SAMPLE_POLICY.roles,
    users: [{ name: 'app', roles: ['shop'] }],
    tokens: [{ hash: 'ab'.repeat(32), user: 'app', description: '', createdAt: 1, expiresAt: 2 }],
  };
  const origin = { name: NAME, clusterId: 'demo', takenAt: 1, isPerShard: false };
  const chunks = [{ ...CHUNK, end: EMPTY }];
  const config = { quotaBytes: 2 ** 31, retentionMs: 0 };
  const keyspaces = [{ name: 'k', config, revision: 7, chunks, leaseChunks: chunks }];
  return encodeManifest({ ...origin, shards, keyspaces, policy }, { key, random });
}
