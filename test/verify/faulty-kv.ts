// An in-memory store with one deliberate bug, served through a node's real APIs. Tests use it to
// show that `mkv verify` detects the bug.

import { type KeyRange, toMapKey } from '../../src/kernel/bytes.ts';
import { MatrixError } from '../../src/kernel/errors.ts';
import type {
  BatchResult,
  CountResult,
  GetResult,
  KeyWrite,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../src/kernel/kv-types.ts';
import type {
  CallContext,
  DeleteRequest,
  KvService,
  PutRequest,
} from '../../src/node/routing/services.ts';
import type { MemoryKv } from '../../src/node/server/testing/memory-services.ts';

export const BUGS = [
  'a stale read',
  'a lost write',
  'a doubled write',
  'two swaps from one version',
  'a refused write that happens',
] as const;

export type Bug = (typeof BUGS)[number];

/** The bug affects every n-th call. All other calls are correct. */
const EVERY = 20;

export class FaultyKv implements KvService {
  readonly #kv: MemoryKv;
  readonly #bug: Bug;
  /** The first value of each key. */
  readonly #first = new Map<string, GetResult>();
  #calls = 0;

  constructor(kv: MemoryKv, bug: Bug) {
    this.#kv = kv;
    this.#bug = bug;
  }

  async get(key: Uint8Array, context: CallContext): Promise<GetResult> {
    const now = await this.#kv.get(key, context);
    const first = this.#first.get(toMapKey(key)) ?? now;
    if (first.found) this.#first.set(toMapKey(key), first);
    return this.#happens('a stale read') ? first : now;
  }

  async put(request: PutRequest, context: CallContext): Promise<WriteResult> {
    if (this.#happens('a lost write')) {
      const before = await this.#kv.get(request.key, context);
      const result = await this.#kv.put(request, context);
      if (result.applied && before.found) {
        await this.#kv.put({ key: request.key, value: before.value }, context);
      }
      return result;
    }
    if (this.#happens('two swaps from one version') && request.precondition?.type === 'version') {
      const { key, value } = request;
      return await this.#kv.put({ key, value, precondition: { type: 'present' } }, context);
    }
    const result = await this.#kv.put(request, context);
    if (result.applied && this.#happens('a doubled write')) await this.#kv.put(request, context);
    if (result.applied && this.#happens('a refused write that happens')) {
      throw new MatrixError('UNAVAILABLE', 'Nothing was written');
    }
    return result;
  }

  delete(request: DeleteRequest, context: CallContext): Promise<WriteResult> {
    return this.#kv.delete(request, context);
  }

  batch(writes: readonly KeyWrite[], context: CallContext): Promise<BatchResult> {
    return this.#kv.batch(writes, context);
  }

  count(range: KeyRange, context: CallContext): Promise<CountResult> {
    return this.#kv.count(range, context);
  }

  scan(request: ScanRequest, context: CallContext): Promise<ScanResult> {
    return this.#kv.scan(request, context);
  }

  #happens(bug: Bug): boolean {
    if (bug !== this.#bug) return false;
    this.#calls += 1;
    return this.#calls % EVERY === 0;
  }
}
