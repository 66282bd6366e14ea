// Validates and runs one poll of a watch for any protocol, and counts its events.

import type { WatchRequest, WatchResult } from '../../../../lib/api/kv/watch-types.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Metrics, Series } from '../../../../lib/kernel/observer.ts';
import { abortReason } from '../../../server/failure.ts';
import type { KvContext, KvService } from '../kv-service.ts';
import { checkWatch } from './request-limits.ts';

export class WatchPoller {
  readonly #kv: Pick<KvService, 'watch'>;
  readonly #events: Series;

  constructor(kv: Pick<KvService, 'watch'>, metrics: Metrics) {
    this.#kv = kv;
    this.#events = metrics.series('matrixkv_watch_events_total');
  }

  /** Rejects with `abortReason` once the signal is aborted, whatever the service returns. */
  async poll(request: WatchRequest, context: KvContext): Promise<WatchResult> {
    const { signal } = context;
    let result: WatchResult;
    try {
      checkWatch(request);
      result = await this.#kv.watch(request, context);
    } catch (error) {
      throw signal?.aborted === true && error instanceof MatrixError ? abortReason(signal) : error;
    }
    if (signal?.aborted === true) throw abortReason(signal);
    this.#events.record(result.events.length);
    return result;
  }
}
