// The timeout of a request. `AbortSignal.timeout` cannot use the injected clock.

import type { Clock } from '../../lib/kernel/clock.ts';

export function startTimeout(
  clock: Clock,
  timeoutMs: number,
): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController();
  const timer = clock.after(timeoutMs, () => {
    controller.abort(new Error(`timed out after ${timeoutMs} ms`));
  });
  return { signal: controller.signal, [Symbol.dispose]: () => timer.cancel() };
}
