// `mkv verify --clean RUN`: deletes the keys that a run left behind.

import { SystemClock } from '../../kernel/clock.ts';
import { CliError } from '../exit-codes.ts';
import { KeyRemoval } from './key-removal.ts';
import { type FindNodes, LiveNodes } from './live-nodes.ts';
import { SWEEP_TIMEOUTS } from './live-run.ts';
import { prefixesOf, prefixOf } from './run-id.ts';

/** Throws if keys remain. */
export async function cleanRun(options: FindNodes & { readonly runId: string }): Promise<void> {
  const nodes = await LiveNodes.find(options);
  const kv = await nodes.connect();
  const removal = new KeyRemoval({ clock: new SystemClock(), kv });
  const left = await removal.sweep(prefixesOf(options.runId), SWEEP_TIMEOUTS * options.timeoutMs);
  await Promise.all([kv.close(), nodes.close()]);
  if (left === 0) return;
  const reason = removal.lastError === '' ? '' : `: ${removal.lastError}`;
  throw new CliError('unavailable', `Keys remain under ${prefixOf(options.runId)}${reason}`);
}
