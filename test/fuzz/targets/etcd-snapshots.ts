// Fuzzes the reader of etcd's files. A member's file has no hash, so changes reach all its checks.

import * as fc from 'fast-check';
import { EtcdSnapshotReader } from '../../../src/lib/etcd-snapshot/snapshot-reader.ts';
import { fileOf, memberFile } from '../../../src/lib/etcd-snapshot/testing/sample-files.ts';
import { bytesDecoder, isDecodeError } from '../decoder.ts';
import { mutatedBytes } from '../mutations.ts';
import type { Target } from '../target.ts';

const SAMPLE = memberFile();
const PAGE_BYTES = 4096;

/** Most bytes of a page are data or unused. Its structure is at its start. */
const change = fc.record({
  page: fc.nat(SAMPLE.length / PAGE_BYTES - 1),
  offset: fc.oneof(fc.nat(63), fc.nat(1023), fc.nat(PAGE_BYTES - 1)),
  byte: fc.oneof(fc.nat(12), fc.constant(255), fc.nat(255)),
});
const changedInPlace = fc.array(change, { minLength: 1, maxLength: 6 }).map((changes) => {
  const bytes = Uint8Array.from(SAMPLE);
  for (const { page, offset, byte } of changes) bytes[page * PAGE_BYTES + offset] = byte;
  return bytes;
});

export const ETCD_SNAPSHOTS: readonly Target[] = [
  bytesDecoder('etcd-snapshot', {
    samples: [SAMPLE],
    input: fc.oneof({ arbitrary: changedInPlace, weight: 20 }, mutatedBytes([SAMPLE])),
    decode: (bytes) => [...new EtcdSnapshotReader(fileOf(bytes)).keys()],
    isRejection: isDecodeError,
  }),
];
