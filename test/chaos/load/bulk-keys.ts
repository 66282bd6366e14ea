// Enough keys to fill LevelDB's deeper levels, overwritten and deleted in batches and read back one
// by one. Each group of keys has one call in flight at a time, so a read needs no linearizability
// checker: it must return the last acknowledged write, or one whose outcome is unknown.

import { must } from '../../../src/lib/kernel/assert.ts';
import { generateBytes, type Random } from '../../../src/lib/kernel/random.ts';
import { type Call, CallFailure, call, type Reply } from '../../harness/http-calls.ts';

export interface BulkKeysOptions {
  /** The number of keys, of about 1 kB each. */
  readonly keys: number;
  /** The number of keys in a batch. */
  readonly groupKeys: number;
  readonly random: Random;
  readonly onFinding: (sentence: string) => void;
}

/** A stamp names one batch, and determines what it wrote to each key. 0 is "never written". */
interface Group {
  acknowledged: number;
  /** Batches with an unknown outcome, which may take effect at any later time. */
  readonly unknown: number[];
  isBusy: boolean;
}

const PREFIX = 'bulk-';
const NOISE_BYTES = 1024 * 1024;
/** Above the size from which values go to blob files. */
const BLOB_BYTES = 3000;
const TIMEOUT_MS = 3_000;
const PATIENCE_MS = 1_000;

export class BulkKeys {
  readonly #options: BulkKeysOptions;
  readonly #groups: readonly Group[];
  /** Random text, which LevelDB cannot compress. */
  readonly #noise: string;
  #stamp = 0;
  #bytesWritten = 0;
  #readsChecked = 0;

  constructor(options: BulkKeysOptions) {
    this.#options = options;
    this.#noise = Buffer.from(generateBytes(options.random, NOISE_BYTES)).toString('base64');
    this.#groups = Array.from({ length: options.keys / options.groupKeys }, () => {
      return { acknowledged: 0, unknown: [], isBusy: false };
    });
  }

  get totals(): { readonly bytesWritten: number; readonly readsChecked: number } {
    return { bytesWritten: this.#bytesWritten, readsChecked: this.#readsChecked };
  }

  /** The index of the bulk key that `text` contains, if any. */
  static indexIn(text: string): number | undefined {
    const digits = new RegExp(`${PREFIX}(\\d{7})`).exec(text)?.[1];
    return digits === undefined ? undefined : Number(digits);
  }

  /** Rewrites the group of this key. A group that spans two shards is rejected. */
  async write(node: string, index: number): Promise<void> {
    const { groupKeys } = this.#options;
    await this.#withGroup(index, async (group) => {
      this.#stamp += 1;
      const stamp = this.#stamp;
      const writes = Array.from({ length: groupKeys }, (_, at) => {
        const member = index - (index % groupKeys) + at;
        const [key, value] = [keyAt(member), this.#valueAt(member, stamp)];
        return value === undefined ? { type: 'delete', key } : { type: 'put', key, value };
      });
      const body = JSON.stringify({ writes });
      const reply = await tryCall(`${node}/v1/batch`, { method: 'POST', body });
      if (reply?.status === 200) {
        group.acknowledged = stamp;
        this.#bytesWritten += body.length;
      } else if (reply?.body.includes('"outcome":"not-applied"') !== true) {
        group.unknown.push(stamp);
      }
    });
  }

  async check(node: string, index: number): Promise<void> {
    await this.#withGroup(index, async ({ acknowledged, unknown }) => {
      const reply = await tryCall(`${node}/v1/kv/${keyAt(index)}`);
      if (reply?.status !== 200 && reply?.status !== 404) return;
      this.#readsChecked += 1;
      const found = reply.status === 200 ? reply.body : undefined;
      if ([acknowledged, ...unknown].some((stamp) => this.#valueAt(index, stamp) === found)) return;
      const what = found === undefined ? 'nothing' : `batch ${found.split(':', 1)}`;
      this.#options.onFinding(
        `${node} returned ${what} for ${keyAt(index)} after batch ${acknowledged} was acknowledged`,
      );
    });
  }

  /** Does nothing while another call uses the group. */
  async #withGroup(index: number, work: (group: Group) => Promise<void>): Promise<void> {
    const group = must(this.#groups[Math.floor(index / this.#options.groupKeys)], 'A bulk key');
    if (group.isBusy) return;
    group.isBusy = true;
    try {
      await work(group);
    } finally {
      group.isBusy = false;
    }
  }

  /** Undefined for a delete, which a quarter of all writes are. */
  #valueAt(index: number, stamp: number): string | undefined {
    const mixed = Math.imul(stamp * 7919 + index, 0x9e3779b1) >>> 12;
    if (stamp === 0 || mixed % 4 === 0) return undefined;
    const length = mixed % 101 === 0 ? BLOB_BYTES : 1000 + (mixed % 900);
    return `${stamp}:${this.#noise.slice(mixed, mixed + length)}`;
  }
}

/** Undefined when there was no response. */
export async function tryCall(url: string, options: Call = {}): Promise<Reply | undefined> {
  try {
    const timeoutMs = TIMEOUT_MS + PATIENCE_MS;
    return await call(`${url}${url.includes('?') ? '&' : '?'}timeout=${TIMEOUT_MS}`, {
      ...options,
      timeoutMs,
    });
  } catch (error) {
    if (error instanceof CallFailure) return undefined;
    throw error;
  }
}

function keyAt(index: number): string {
  return `${PREFIX}${String(index).padStart(7, '0')}`;
}
