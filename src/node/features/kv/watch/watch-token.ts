// The progress of a watch, and its encoding as a token. It names no shard, node or term, so it
// stays valid through splits and leader changes, on any node.

import { WATCH_SHARDS_MAX, WATCH_TOKEN_LENGTH_MAX } from '../../../../lib/api/kv/kv-limits.ts';
import { ByteWriter } from '../../../../lib/kernel/byte-codec.ts';
import {
  compareBytes,
  endsAfter,
  equalBytes,
  type KeyRange,
  view,
} from '../../../../lib/kernel/bytes.ts';
import { CorruptionError } from '../../../../lib/kernel/corruption.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { checksummedRecord, readRecord } from '../../../core/storage/checksum.ts';

/** The watcher has seen the changes of these keys up to this position of their shard's history. */
export interface Piece extends KeyRange {
  readonly position: number;
}

export interface WatchScope {
  readonly clusterId: string;
  readonly range: KeyRange;
}

const TOKEN_VERSION = 1;
/** Twice the shard limit, because shards split during a watch, and a listing adds pieces. */
const PIECES_MAX = 2 * WATCH_SHARDS_MAX;

/** Sorts adjacent pieces, and joins neighbours that have the same position. */
export function joinPieces(pieces: readonly Piece[]): readonly Piece[] {
  const joined: Piece[] = [];
  for (const piece of pieces.toSorted((a, b) => compareBytes(a.start, b.start))) {
    const last = joined.at(-1);
    if (last?.position === piece.position) joined[joined.length - 1] = { ...last, end: piece.end };
    else joined.push(piece);
  }
  return joined;
}

/** The pieces must cover the range from its start. Any rest of it has not been listed yet. */
export function formatToken({ clusterId, range }: WatchScope, pieces: readonly Piece[]): string {
  const writer = new ByteWriter().text(clusterId);
  for (const { end, position } of pieces) writer.bytes(end).u64(position);
  const token = view(checksummedRecord(TOKEN_VERSION, keyOf(range), writer.finish())).toString(
    'base64url',
  );
  if (token.length > WATCH_TOKEN_LENGTH_MAX || pieces.length > PIECES_MAX) throw tooWide();
  return token;
}

/** Throws INVALID_ARGUMENT, or HISTORY_GONE for the token of another cluster. */
export function parseToken({ clusterId, range }: WatchScope, token: string): readonly Piece[] {
  if (token.length > WATCH_TOKEN_LENGTH_MAX) throw malformed();
  try {
    return readRecord(keyOf(range), Buffer.from(token, 'base64url'), (reader, version) => {
      if (version !== TOKEN_VERSION) throw malformed();
      if (reader.text() !== clusterId) {
        throw new MatrixError(
          'HISTORY_GONE',
          'The token belongs to another cluster: start a new watch with the initial state',
        );
      }
      const pieces: Piece[] = [];
      while (reader.remaining() > 0) {
        const start = pieces.at(-1)?.end ?? range.start;
        const piece = { start, end: reader.bytes(), position: reader.u64() };
        const isInside =
          equalBytes(piece.end, range.end) ||
          (piece.end.length > 0 && endsAfter(range.end, piece.end));
        const followsEnd = pieces.length > 0 && start.length === 0;
        if (!isInside || followsEnd || !endsAfter(piece.end, start) || pieces.length >= PIECES_MAX)
          throw malformed();
        pieces.push(piece);
      }
      return pieces;
    });
  } catch (error) {
    throw error instanceof CorruptionError ? malformed() : error;
  }
}

export function tooWide(): MatrixError {
  const text = `A watch can cover at most ${WATCH_SHARDS_MAX} shards, or fewer if their bounds are long keys: watch smaller ranges`;
  return new MatrixError('TOO_LARGE', text);
}

/** The record key for the token's checksum, so that a token is rejected for any other range. */
function keyOf({ start, end }: KeyRange): Uint8Array {
  return new ByteWriter().bytes(start).bytes(end).finish();
}

function malformed(): MatrixError {
  return invalid('The token is malformed, or belongs to a watch of another range');
}
