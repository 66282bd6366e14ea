// Files for the tests of the snapshot reader.

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { assert } from '../../kernel/assert.ts';
import { view } from '../../kernel/bytes.ts';
import type { FileBytes } from '../bbolt-reader.ts';

export function fileOf(bytes: Uint8Array): FileBytes {
  const read = (offset: number, into: Buffer): Buffer => {
    assert(offset + into.length <= bytes.length, 'A read must be within the file');
    view(bytes).copy(into, 0, offset);
    return into;
  };
  return { size: bytes.length, read };
}

/**
 * The `db` file of an etcd 3.7.4 after these calls: three puts of `changed`; a put, a delete and a
 * put of `again`; a put and a delete of `deleted`; a put of `leased` with a lease; 60 other puts;
 * and `auth enable`. It lacks the unused space that etcd had allocated at its end.
 */
export function memberFile(): Buffer {
  return gunzipSync(readFileSync(new URL('member.db.gz', import.meta.url)));
}
