// One simulated client. It makes random calls, remembers versions for compare-and-set, and records
// every request and response in the history. Values are unique, so a read identifies the write that
// it observed.

import { must } from '../../../src/lib/kernel/assert.ts';
import { compareBytes, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import type { Clock } from '../../../src/lib/kernel/clock.ts';
import type { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { Action, Ending, History, Result } from '../../../src/lib/verify/history.ts';
import { randomAction } from '../../../src/lib/verify/random-actions.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import { violated } from '../invariants/violation.ts';
import type { Endpoint, KeyService } from '../world/targets.ts';
import { drawBatch, endingsOfBatch } from './batch-calls.ts';
import { boundsOfCount } from './count-bounds.ts';
import type { Load } from './load.ts';
import { isRejection } from './rejections.ts';
import { drawScan, type Endings, endingsOfScan } from './scan-endings.ts';

export interface ClientOptions {
  readonly clock: Clock;
  readonly history: History;
  readonly keys: number;
  /** The percentage of calls that read a range of keys. */
  readonly scanPercent: number;
  /** Whether other clients write keys that sort after these. */
  readonly hasLaterKeys?: boolean;
  readonly load: Load;
  readonly deadlineMsMin: number;
  readonly deadlineMsMax: number;
}

export interface Call {
  readonly endpoint: Endpoint;
  readonly process: number;
  /** The value to put. */
  readonly value: string;
  /** Whether to retry the previous call. */
  readonly isAgain: boolean;
}

interface Access {
  readonly key: string;
  readonly action: Action;
}

type Kind = 'access' | 'scan' | 'count' | 'batch';

/** A client gives up this long after the deadline, as it would on a broken connection. */
const PATIENCE_MS = 500;
const LARGE_BYTES_MIN = 1_024;
const LARGE_BYTES_MAX = 8_192;

export class SimulatedClient {
  readonly #random: Random;
  readonly #options: ClientOptions;
  readonly #versions = new Map<string, number>();
  #kind: Kind = 'access';
  #last: Access | undefined;

  constructor(random: Random, options: ClientOptions) {
    this.#random = random;
    this.#options = options;
  }

  /** Makes a new call or retries the previous one, and returns the outcome. */
  async call(call: Call): Promise<Ending['type']> {
    if (!call.isAgain) this.#kind = this.#drawKind();
    switch (this.#kind) {
      case 'access':
        return await this.#access(call);
      case 'scan':
        return await this.#scan(call);
      case 'count':
        return await this.#count(call);
      case 'batch':
        return await this.#batch(call);
    }
  }

  #drawKind(): Kind {
    const { scanPercent, load } = this.#options;
    if (chance(this.#random, scanPercent, 100)) {
      return chance(this.#random, 1, 4) ? 'count' : 'scan';
    }
    // Consumes no randomness when batches are off, so that those seeds keep their runs.
    const isBatch = load.batchPercent > 0 && chance(this.#random, load.batchPercent, 100);
    return isBatch ? 'batch' : 'access';
  }

  async #access({ endpoint, process, value, isAgain }: Call): Promise<Ending['type']> {
    const { history } = this.#options;
    const { key, action } = this.#drawAccess(this.#sized(value), isAgain);
    const id = history.begin({ process, key, action });
    const { kv } = endpoint;
    const ending = await this.#perform(endpoint, async (context): Promise<Ending> => {
      return { type: 'ok', result: await perform({ kv, key, action, context }) };
    });
    history.end(id, ending);
    if (ending.type === 'ok') this.#remember(key, ending.result);
    return ending.type;
  }

  /** A retried put uses a new value, so that a read can distinguish the two attempts. */
  #drawAccess(value: string, isAgain: boolean): Access {
    const { action: last, key: lastKey } = this.#last ?? {};
    if (isAgain && last !== undefined && lastKey !== undefined) {
      const action = last.type === 'put' ? { ...last, value } : last;
      return { key: lastKey, action };
    }
    const key = keyNamed(this.#random.below(this.#options.keys));
    const version = this.#versions.get(key);
    const { deletePercent } = this.#options.load;
    const isDelete = deletePercent !== undefined && chance(this.#random, deletePercent, 100);
    this.#last = {
      key,
      action: isDelete ? { type: 'delete' } : randomAction(this.#random, { value, version }),
    };
    return this.#last;
  }

  #sized(value: string): string {
    if (!chance(this.#random, this.#options.load.largePercent, 100)) return value;
    return value.padEnd(between(this.#random, LARGE_BYTES_MIN, LARGE_BYTES_MAX), '.');
  }

  /** Records each key that the response covers as a separate read during the scan. */
  async #scan({ endpoint, process }: Call): Promise<Ending['type']> {
    const { keys, request } = this.#drawScan();
    const action: Action = { type: 'get' };
    const calls = keys.map((key) => ({ process, key, action }));
    const ending = await this.#together(calls, endpoint, async (context) =>
      endingsOfScan({ keys, request, answer: await endpoint.kv.scan(request, context) }),
    );
    return ending.type;
  }

  /** Checks the count immediately, because per-key histories cannot verify it. */
  async #count({ endpoint }: Call): Promise<Ending['type']> {
    const { history } = this.#options;
    const { keys, request } = this.#drawScan();
    const { position: start } = history.mark();
    const answer = await this.#perform(endpoint, (context) => endpoint.kv.count(request, context));
    if ('type' in answer) return answer.type;
    const { count, next } = answer;
    const covered = keys.filter((key) => next === undefined || compareBytes(utf8(key), next) < 0);
    const { min, max } = boundsOfCount(history.operations(), { keys: covered, start });
    if (count >= min && count <= max) return 'ok';
    const range = `${covered[0] ?? ''} to ${covered.at(-1) ?? ''}`;
    return violated(`A node counts ${count} keys from ${range}, where ${min} to ${max} are`);
  }

  /** Writes a batch. The history records which writes belong to it. */
  async #batch({ endpoint, process, value }: Call): Promise<Ending['type']> {
    const batch = drawBatch(this.#random, this.#allKeys(), {
      number: this.#options.history.operations().length,
      value: this.#sized(value),
      versionOf: (key) => this.#versions.get(key),
      checkPercent: this.#options.load.checkPercent,
    });
    const calls = batch.map(({ key, action, write }) => ({
      process,
      key,
      action,
      isCheck: write.type === 'check',
    }));
    const ending = await this.#together(calls, endpoint, async (context) => {
      const writes = batch.map(({ write }) => write);
      return endingsOfBatch(writes, await endpoint.kv.batch(writes, context));
    });
    calls.forEach(({ key }, position) => {
      const one = 'each' in ending ? ending.each[position] : undefined;
      if (one?.type === 'ok') this.#remember(key, one.result);
    });
    return ending.type;
  }

  /** Makes one call on several keys. Each key gets its own history entry and outcome. */
  async #together(
    calls: readonly (Access & { readonly process: number; readonly isCheck?: boolean })[],
    endpoint: Endpoint,
    work: (context: CallContext) => Promise<Endings>,
  ): Promise<Ending | Endings> {
    const { history } = this.#options;
    const ids = calls.map(({ process, key, action }) => history.begin({ process, key, action }));
    const ending = await this.#perform<Ending | Endings>(endpoint, work);
    ids.forEach((id, position) => {
      const one = must('each' in ending ? ending.each[position] : ending, 'Each key has an ending');
      // A check has no effect, whatever became of its batch.
      const isVoid = one.type === 'unknown' && calls[position]?.isCheck === true;
      history.end(id, isVoid ? { type: 'fail' } : one);
    });
    return ending;
  }

  #drawScan(): ReturnType<typeof drawScan> {
    const { keys, hasLaterKeys } = this.#options;
    const scan = drawScan(this.#random, this.#allKeys());
    if (hasLaterKeys !== true || scan.request.end.length > 0) return scan;
    return { ...scan, request: { ...scan.request, end: utf8(keyNamed(keys)) } };
  }

  #allKeys(): readonly string[] {
    return Array.from({ length: this.#options.keys }, (_, position) => keyNamed(position));
  }

  /** Returns the response, or "unknown" if the node does not respond, for example after a crash. */
  #perform<Answer>(
    endpoint: Endpoint,
    work: (context: CallContext) => Promise<Answer>,
  ): Promise<Answer | Ending> {
    const { clock, deadlineMsMin, deadlineMsMax } = this.#options;
    const timeoutMs = between(this.#random, deadlineMsMin, deadlineMsMax);
    const context = { deadline: endpoint.clock.now() + timeoutMs };
    return new Promise((resolve, reject) => {
      const giveUp = (): void => resolve({ type: 'unknown' });
      const timer = clock.after(timeoutMs + PATIENCE_MS, giveUp);
      work(context).then(
        (answer) => {
          timer.cancel();
          resolve(answer);
        },
        (error: unknown) => {
          timer.cancel();
          if (isRejection(error)) resolve(endingOf(error));
          else reject(error);
        },
      );
    });
  }

  #remember(key: string, result: Result): void {
    if (result.type === 'absent') this.#versions.delete(key);
    else if (result.version > 0) this.#versions.set(key, result.version);
  }
}

/** Key names sort in numeric order. */
export function keyNamed(position: number): string {
  return `key-${String(position).padStart(2, '0')}`;
}

function endingOf(error: MatrixError): Ending {
  return error.outcome === 'not-applied' ? { type: 'fail' } : { type: 'unknown' };
}

async function perform(call: {
  readonly kv: KeyService;
  readonly key: string;
  readonly action: Action;
  readonly context: CallContext;
}): Promise<Result> {
  const { kv, action, context } = call;
  const key = utf8(call.key);
  if (action.type === 'get') {
    const answer = await kv.get(key, context);
    if (!answer.found) return { type: 'absent' };
    return { type: 'found', value: view(answer.value).toString(), version: answer.version };
  }
  const condition = action.precondition === undefined ? {} : { precondition: action.precondition };
  const answer =
    action.type === 'put'
      ? await kv.put({ key, value: utf8(action.value), ...condition }, context)
      : await kv.delete({ key, ...condition }, context);
  const { applied, existed, version } = answer;
  return { type: 'written', applied, existed, version };
}
