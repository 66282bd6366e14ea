// Remembers the newest tokens. The watchers of one range all get the same token for a change and
// send it back, so each would otherwise encode and decode it again.

import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import { equalBytes, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import { formatToken, type Piece, parseToken } from './watch-token.ts';

interface Known {
  readonly token: string;
  readonly range: KeyRange;
  readonly pieces: readonly Piece[];
}

const TOKENS_MAX = 32;

export class RecentTokens {
  readonly #clusterId: string;
  readonly #parsed = new Map<string, Known>();
  #formatted: Known | undefined;

  constructor(clusterId: string) {
    this.#clusterId = clusterId;
  }

  format(range: KeyRange, pieces: readonly Piece[]): string {
    const last = this.#formatted;
    if (last !== undefined && isSameRange(last.range, range) && areSame(last.pieces, pieces))
      return last.token;
    const token = formatToken({ clusterId: this.#clusterId, range }, pieces);
    this.#formatted = { token, range, pieces };
    return token;
  }

  parse(range: KeyRange, token: string): readonly Piece[] {
    const known = this.#parsed.get(token);
    if (known !== undefined && isSameRange(known.range, range)) return known.pieces;
    // The bounds are copied, because they outlive the frame that they arrived in.
    const own = { start: new Uint8Array(range.start), end: new Uint8Array(range.end) };
    const pieces = parseToken({ clusterId: this.#clusterId, range: own }, token);
    this.#parsed.set(token, { token, range: own, pieces });
    forgetOldest(this.#parsed, TOKENS_MAX);
    return pieces;
  }
}

function isSameRange(a: KeyRange, b: KeyRange): boolean {
  return equalBytes(a.start, b.start) && equalBytes(a.end, b.end);
}

function areSame(a: readonly Piece[], b: readonly Piece[]): boolean {
  return (
    a.length === b.length &&
    a.every(({ end, position }, at) => b[at]?.position === position && equalBytes(b[at].end, end))
  );
}
