// The writer of an archive preloads this module into the nodes of an earlier release. It makes one
// node store and acknowledge entries without applying them, as a slow node does before a crash.

import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Log } from '../../../src/node/core/raft/log.ts';
import type { Entry, Message } from '../../../src/node/core/raft/messages.ts';
import type { Raft } from '../../../src/node/core/raft/raft.ts';
import { mergeIn } from '../../../src/node/features/kv/state/resizing/maintenance-commands.ts';
import { isSplit } from '../../../src/node/features/machine/split-command.ts';
import { LAG_FILES, LAGGING_NODE } from './lag.ts';
import { loadModule } from './release-modules.ts';

const WINS_ELECTION: readonly Message['type'][] = ['pre-vote-response', 'vote-response'];

function isResize({ kind, data }: Entry): boolean {
  return kind === 'normal' && (isSplit(data) || mergeIn(data) !== undefined);
}

function delayEntries(prototype: Log, has: (file: string) => boolean): void {
  const { hasCommitted, takeCommitted } = prototype;
  const isDue = (log: Log): boolean =>
    !has(LAG_FILES.all) && log.read(log.applied + 1, Number.POSITIVE_INFINITY).some(isResize);
  prototype.hasCommitted = function (this: Log): boolean {
    return hasCommitted.call(this) && (!has(LAG_FILES.afterResizes) || isDue(this));
  };
  prototype.takeCommitted = function (this: Log, bytesMax: number): Entry[] {
    if (!has(LAG_FILES.afterResizes)) return takeCommitted.call(this, bytesMax);
    // The lowest limit yields one entry.
    return this.hasCommitted() ? takeCommitted.call(this, 1) : [];
  };
}

/** A leader that applies nothing would stall its shard, and so would each transfer to it. */
function keepFromLeading(prototype: Raft, isLagging: boolean, isOn: () => boolean): void {
  const { step, transferLeader } = prototype;
  prototype.step = function (this: Raft, message: Message): void {
    if (!(isLagging && WINS_ELECTION.includes(message.type) && isOn())) step.call(this, message);
  };
  prototype.transferLeader = function (this: Raft, to: number): boolean {
    return !isOn() && transferLeader.call(this, to);
  };
}

const at = process.argv.indexOf('--data-dir');
if (at >= 0) {
  const [, main = ''] = process.argv;
  const checkout = join(dirname(main), '../..');
  const directory = process.argv[at + 1] ?? '';
  const has = (file: string): boolean => existsSync(join(dirname(directory), file));
  const isLagging = basename(directory) === LAGGING_NODE;
  const { Log } = await loadModule(checkout, 'node/raft/log.ts');
  const { Raft } = await loadModule(checkout, 'node/raft/raft.ts');
  if (isLagging) delayEntries(Log.prototype, has);
  keepFromLeading(Raft.prototype, isLagging, () => has(LAG_FILES.afterResizes));
}
