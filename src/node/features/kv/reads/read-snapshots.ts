// Serves read snapshots on the node that a client has called. Opening one is a consistent read
// whose leaders pin their ranges instead of returning them. This node keeps nothing.

import { describeKeyRange } from '../../../../lib/api/kv/batches.ts';
import type { GetResult } from '../../../../lib/api/kv/kv-types.ts';
import type { ReadRequest, ReadResult } from '../../../../lib/api/kv/reads.ts';
import type { Credential } from '../../../../lib/auth/credential.ts';
import {
  endsAfter,
  equalBytes,
  intersectRanges,
  type KeyRange,
  rangeContains,
  rangeCovers,
  toHex,
} from '../../../../lib/kernel/bytes.ts';
import { BytesMap } from '../../../../lib/kernel/bytes-map.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { hasCode, invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import { nativeRange } from '../../../../lib/kernel/native-range.ts';
import { generateBytes, type Random } from '../../../../lib/kernel/random.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { ignoreCallFailure } from '../../../core/routing/fan-out.ts';
import type { Router } from '../../../core/routing/router.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import type { PageSource, RangeRequests } from '../keys/range-requests.ts';
import type { ConsistentReads } from './consistent-reads.ts';
import type { CallPins } from './pin-calls.ts';
import { ReadSize } from './read-size.ts';
import {
  formatSnapshot,
  parseSnapshot,
  type ReadSnapshot,
  type ReadSnapshotPart,
  SNAPSHOT_PARTS_MAX,
} from './snapshot-token.ts';

export interface ReadSnapshotsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly router: Router;
  readonly reads: ConsistentReads;
  readonly ranges: RangeRequests;
  readonly callPins: CallPins;
}

/** The snapshot counts against the share of the credential's user. */
type OpenContext = CallContext & { readonly credential?: Credential };

const ID_BYTES = 16;
const CLOSE_MS = 1000;

export class ReadSnapshots {
  readonly #options: ReadSnapshotsOptions;

  constructor(options: ReadSnapshotsOptions) {
    this.#options = options;
  }

  open({ start, end }: KeyRange, call: OpenContext): Promise<string> {
    const { reads, random } = this.#options;
    const user = call.credential?.user;
    return reads.repeat({ call: { ...call, budget: undefined } }, async (attempt) => {
      const parts: ReadSnapshotPart[] = [];
      const snapshot = { id: toHex(generateBytes(random, ID_BYTES)), start, end, parts };
      const pin = async (range: KeyRange): Promise<void> => {
        const scan = { ...range, limit: 1, reverse: false, keysOnly: false };
        const found = await attempt.collect({ keys: [], scan, snapshotId: snapshot.id, user });
        const pinned = intersectRanges(found, range);
        parts.push({ ...pinned, storeId: found.storeId, mark: found.mark });
        checkParts(parts);
        // The route was stale.
        if (!equalBytes(pinned.end, range.end)) await pin({ start: pinned.end, end: range.end });
      };
      try {
        await visitAll(await this.#cutAtShards(snapshot, call), pin, SNAPSHOT_PARTS_MAX);
        await attempt.confirm();
        return formatSnapshot(snapshot);
      } catch (error) {
        void this.#close(snapshot);
        // The pins are being closed, so replace the final error with one that the client may retry.
        throw hasCode(error, 'OVERLOADED') ? new MatrixError(error.code, error.text) : error;
      }
    });
  }

  async read(
    request: ReadRequest & { readonly snapshot: string },
    { deadline, budget }: CallContext,
  ): Promise<ReadResult> {
    const { callPins, ranges } = this.#options;
    const snapshot = parseSnapshot(request.snapshot);
    if (!request.ranges.every((range) => rangeCovers(snapshot, range))) throw outside(snapshot);
    const call = { snapshotId: snapshot.id, deadline, budget };
    const size = new ReadSize();
    const found = new BytesMap<GetResult>();
    for (const [{ storeId, mark }, keys] of Map.groupBy(request.keys, (key) =>
      partOf(snapshot, key),
    )) {
      for (const { key, ...item } of (await callPins(storeId, { ...call, mark, keys })).items) {
        const result = { ...item, found: true } as const;
        size.addValue(key, result);
        found.set(key, result);
      }
    }
    const source: PageSource = {
      find: (key) => Promise.resolve(partOf(snapshot, key)),
      send: (key, scan) => {
        const { storeId, mark } = partOf(snapshot, key);
        return callPins(storeId, { ...call, mark, scan });
      },
    };
    return {
      values: request.keys.map((key) => found.get(key) ?? { found: false }),
      pages: await size.readPages(request.ranges, { ranges, source }),
    };
  }

  async renew(token: string, { deadline }: CallContext): Promise<void> {
    const snapshot = parseSnapshot(token);
    const call = { snapshotId: snapshot.id, deadline };
    await Promise.all(storesOf(snapshot).map((storeId) => this.#options.callPins(storeId, call)));
  }

  async close(token: string): Promise<void> {
    await this.#close(parseSnapshot(token));
  }

  /** The pins of a store that does not respond expire by themselves. */
  #close(snapshot: ReadSnapshot): Promise<unknown> {
    const { clock, callPins } = this.#options;
    const call = { snapshotId: snapshot.id, close: true, deadline: clock.now() + CLOSE_MS };
    return Promise.all(
      storesOf(snapshot).map((storeId) => callPins(storeId, call).catch(ignoreCallFailure)),
    );
  }

  async #cutAtShards(
    { start, end }: KeyRange,
    { deadline }: CallContext,
  ): Promise<readonly KeyRange[]> {
    const parts: KeyRange[] = [];
    let from = start;
    do {
      const shard = nativeRange(await this.#options.router.find(from, deadline));
      parts.push(intersectRanges(shard, { start: from, end }));
      checkParts(parts);
      from = shard.end;
    } while (from.length > 0 && endsAfter(end, from));
    return parts;
  }
}

function partOf(snapshot: ReadSnapshot, key: Uint8Array): ReadSnapshotPart {
  const part = snapshot.parts.find((one) => rangeContains(one, key));
  if (part === undefined) throw outside(snapshot);
  return part;
}

function storesOf({ parts }: ReadSnapshot): readonly StoreId[] {
  return [...new Set(parts.map(({ storeId }) => storeId))];
}

function checkParts(parts: readonly KeyRange[]): void {
  if (parts.length <= SNAPSHOT_PARTS_MAX) return;
  const text = `A snapshot may span at most ${SNAPSHOT_PARTS_MAX} shards: narrow its range, or take a backup`;
  throw new MatrixError('TOO_LARGE', text);
}

function outside(snapshot: ReadSnapshot): MatrixError {
  return invalid(`The snapshot has only the keys ${describeKeyRange(snapshot)}`);
}
