// The token of a read snapshot lists its parts and their stores, so that every node can read it.

import {
  compareBytes,
  EMPTY,
  isEmptyRange,
  type KeyRange,
  view,
} from '../../../../lib/kernel/bytes.ts';
import { invalid, type MatrixError } from '../../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import { type Mark, SnapshotToken } from '../../../../lib/wire/gen/matrixkv/v1/reads_pb.ts';

export interface ReadSnapshot extends KeyRange {
  readonly id: string;
  /** Together, the parts cover the snapshot's range. */
  readonly parts: readonly ReadSnapshotPart[];
}

export interface ReadSnapshotPart extends KeyRange {
  readonly storeId: StoreId;
  readonly mark: Mark;
}

export const SNAPSHOT_PARTS_MAX = 128;

export function formatSnapshot({ id, start, parts }: ReadSnapshot): string {
  const sorted = parts.toSorted((a, b) => compareBytes(a.start, b.start));
  return view(SnapshotToken.encode({ id, start, parts: sorted })).toString('base64url');
}

/** Throws INVALID_ARGUMENT. */
export function parseSnapshot(token: string): ReadSnapshot {
  const { id, start, parts: listed } = decode(token);
  if (listed.length === 0 || listed.length > SNAPSHOT_PARTS_MAX) throw malformed();
  const parts = listed.map(({ end, storeId, mark }, at) => {
    const range = { start: listed[at - 1]?.end ?? start, end };
    if (mark === undefined || isEmptyRange(range) || (at > 0 && range.start.length === 0))
      throw malformed();
    return { ...range, storeId, mark };
  });
  return { id, start, end: parts.at(-1)?.end ?? EMPTY, parts };
}

function decode(token: string): SnapshotToken {
  try {
    return SnapshotToken.decodeRequest(Buffer.from(token, 'base64url'));
  } catch {
    throw malformed();
  }
}

function malformed(): MatrixError {
  return invalid('Snapshot token is malformed: pass it exactly as it was returned');
}
