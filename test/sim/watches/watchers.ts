// The clients that watch. One kind polls the nodes directly, and the other uses the client library.

import type { Client } from '../../../src/client/client.ts';
import { EMPTY, type KeyRange, keyAfter, prefixEnd, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { between, chance } from '../../../src/lib/kernel/random.ts';
import { isRejection } from '../clients/rejections.ts';
import { violated } from '../invariants/violation.ts';
import type { ActorContext } from '../simulation.ts';
import { callNode, pick } from './node-calls.ts';
import type { WatchView } from './watch-view.ts';

export interface WatchSpec {
  readonly range: KeyRange;
  readonly initial: boolean;
}

export interface Watcher extends ActorContext {
  /** All keys of the run, in order. */
  readonly keys: readonly string[];
  /** See WatchSettings. */
  readonly pauseMs: number | undefined;
  /** Registers a watch. */
  readonly open: (spec: WatchSpec) => WatchView;
  /** Called when a watch no longer has to catch up. */
  readonly close: (view: WatchView, reason: 'closed' | 'history gone') => void;
  /** True once the faults have ended. The watches then stay, and none is slow. */
  readonly isHealed: () => boolean;
  /** Aborted at the end of the run. */
  readonly signal: AbortSignal;
}

/** A slow watcher falls behind the feed of its node, and behind several splits. */
const PAUSES_MS_MAX = [0, 0, 200, 4_000];
const LIVES_MS_MAX = [2_000, 10_000, 1_000_000];
const WAIT_MS_MAX = 2_000;
/** Longer than the longest wait. */
const TIMEOUT_MS_MAX = 6_000;
const RETRY_MS_MAX = 100;

export async function pollNodes(watcher: Watcher): Promise<void> {
  const { random, clock, scheduler, world, signal } = watcher;
  while (!signal.aborted) {
    const { view, range, initial, pause, isOver } = drawWatch(watcher);
    const movePercent = pick(random, [0, 10, 100]);
    let node: string | undefined;
    let token: string | undefined;
    while (!isOver()) {
      if (node === undefined || chance(random, movePercent, 100)) {
        node = pick(random, world.targets()).name;
      }
      const request = { ...range, token, initial, waitMs: between(random, 1, WAIT_MS_MAX) };
      const timeoutMs = between(random, 200, pick(random, [WAIT_MS_MAX, TIMEOUT_MS_MAX]));
      const response = await callNode(watcher, (kv, context) => kv.watch(request, context), {
        node,
        timeoutMs,
      });
      if (response.type === 'ok') {
        token = response.result.token;
        view.establish(scheduler.now());
        view.take(response.result);
        await pause();
      } else if (response.code === 'HISTORY_GONE') {
        watcher.close(view, 'history gone');
        break;
      } else {
        if (response.code === 'INVALID_ARGUMENT') violated(`${view.name} is rejected as invalid`);
        node = undefined;
        await sleep(clock, between(random, 1, RETRY_MS_MAX));
      }
    }
    watcher.close(view, 'closed');
  }
}

export async function watchWithLibrary(watcher: Watcher, client: Client): Promise<void> {
  const { random, clock, scheduler, world, signal } = watcher;
  while (!signal.aborted) {
    const { view, range, initial, pause, isOver } = drawWatch(watcher);
    try {
      for await (const batch of client.watch({ ...range, initial, signal }).batches()) {
        view.establish(scheduler.now());
        view.take(batch);
        if (batch.events.length > 0) world.count('watch event through the library');
        await pause();
        if (isOver()) break;
      }
    } catch (error) {
      if (error instanceof MatrixError && error.code === 'HISTORY_GONE') {
        watcher.close(view, 'history gone');
      } else if (!signal.aborted && (view.isEstablished || !isRejection(error))) {
        // The library must resume an established watch after any fault.
        throw error;
      }
    }
    watcher.close(view, 'closed');
    await sleep(clock, between(random, 1, RETRY_MS_MAX));
  }
}

interface DrawnWatch extends WatchSpec {
  readonly view: WatchView;
  readonly pause: () => Promise<void>;
  readonly isOver: () => boolean;
}

function drawWatch(watcher: Watcher): DrawnWatch {
  const { random, clock, isHealed, signal, pauseMs } = watcher;
  const spec = { range: drawRange(watcher), initial: chance(random, 1, 2) };
  const pauseMsMax = pick(random, PAUSES_MS_MAX);
  const endMs = clock.now() + between(random, 1, pick(random, LIVES_MS_MAX));
  return {
    ...spec,
    view: watcher.open(spec),
    pause: () => sleep(clock, isHealed() ? 0 : (pauseMs ?? between(random, 0, pauseMsMax))),
    isOver: () => signal.aborted || (clock.now() > endMs && !isHealed()),
  };
}

function drawRange({ random, keys }: Watcher): KeyRange {
  const [first = '', last = ''] = [pick(random, keys), pick(random, keys)].sort();
  const [start, prefix] = [utf8(first), utf8(first.slice(0, -1))];
  return pick(random, [
    { start, end: keyAfter(start) },
    { start: prefix, end: prefixEnd(prefix) },
    { start, end: keyAfter(utf8(last)) },
    { start: EMPTY, end: EMPTY },
  ]);
}
