// Rolls a disk back to an earlier state, as when a machine is restored from a snapshot. The disk
// has the right identity but lacks later votes and entries. The node must detect this and exit
// before it sends any message to its groups. The machine then gets its newest disk back.

import { equalBytes } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NO_ID } from '../../../src/lib/kernel/ids.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { identKey } from '../../../src/node/core/storage/keys.ts';
import type { SortedMap } from '../../../src/node/core/storage/sorted-map.ts';
import { decodeIdent, type Ident } from '../../../src/node/integrity/disk-identity/ident.ts';
import { decodeStore, storeKey } from '../../../src/node/prophet/state/records.ts';
import { violated } from '../invariants/violation.ts';
import type { Machine } from '../world/machine.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { DiskContent } from '../world/simulated-disk.ts';

export interface OlderCopiesOptions {
  readonly scheduler: Scheduler;
  readonly machines: ReadonlyMap<string, Machine>;
  /** The members of Prophet. */
  readonly prophets: readonly string[];
  /** Called after the disk is rolled back to this state. */
  readonly onPutBack: (machine: string, found: SortedMap) => void;
  /** Called after the newest state is restored. */
  readonly onRestored: (machine: string) => void;
}

const LOOK_MS = 100;
/** The maximum number of polls while waiting for the other nodes to learn of a later start. */
const LOOKS_MAX = 100;
const RESTART_MS = 1_000;

export class OlderCopies {
  readonly #options: OlderCopiesOptions;
  /** Machines that run on an older copy. */
  readonly #inside = new Set<string>();
  #isOver = false;

  constructor(options: OlderCopiesOptions) {
    this.#options = options;
  }

  /** Stops rolling disks back. */
  end(): void {
    this.#isOver = true;
  }

  get isAnyIn(): boolean {
    return this.#inside.size > 0;
  }

  /**
   * Copies the disk now, and rolls back to the copy once every other machine knows of a later start
   * of this one. The rollback is undetectable before that, and also if some of the others are not
   * Prophet members and have just started.
   */
  putBackLater(machine: Machine): void {
    const { prophets, machines } = this.#options;
    if (prophets.length < machines.size || machine.disk.isDamaged) return;
    const ident = identOn(machine.disk.copy());
    if (ident === undefined || ident.storeId === NO_ID) return;
    this.#wait({ machine, ident, content: machine.disk.snapshot() }, LOOKS_MAX);
  }

  /** Handles a fatal error of a process. Returns true if the node detected the rollback. */
  takeEnd(machine: Machine, error: unknown): boolean {
    const { scheduler, onRestored } = this.#options;
    const isNoticed = error instanceof MatrixError && error.code === 'LEFT_BEHIND';
    if (!isNoticed || !this.#inside.delete(machine.name)) return false;
    machine.crash();
    machine.disk.exchange();
    onRestored(machine.name);
    scheduler.after(RESTART_MS, () => machine.start());
    return true;
  }

  #wait(copy: OlderCopy, looksLeft: number): void {
    const { machine, ident } = copy;
    if (this.#isOver || this.isAnyIn || machine.isLost || looksLeft === 0) return;
    const present = identOn(machine.disk.copy());
    if (present === undefined || !equalBytes(present.nonce, ident.nonce)) return;
    if (this.#isOutdated(copy)) this.#putBack(copy);
    else this.#options.scheduler.after(LOOK_MS, () => this.#wait(copy, looksLeft - 1));
  }

  #isOutdated({ machine, ident }: OlderCopy): boolean {
    const others = [...this.#options.machines.values()].filter((other) => other !== machine);
    return others.every(({ disk }) => {
      const key = storeKey(ident.storeId);
      const record = disk.isDamaged ? undefined : disk.copy().get(key);
      return record !== undefined && decodeStore(key, record).incarnation > ident.incarnation;
    });
  }

  #putBack({ machine, content }: OlderCopy): void {
    this.#options.scheduler.record(`${machine.name} gets an older copy of its disk`);
    machine.crash();
    this.#options.onPutBack(machine.name, content.found);
    machine.disk.putBack(content);
    this.#inside.add(machine.name);
    machine.start();
    this.#watch(machine);
  }

  #watch(machine: Machine): void {
    this.#options.scheduler.after(LOOK_MS, () => {
      if (!this.#inside.has(machine.name)) return;
      const isReady = machine.endpoint()?.admin?.health().isReady === true;
      if (isReady) violated(`${machine.name} serves with an older copy of its disk`);
      this.#watch(machine);
    });
  }
}

interface OlderCopy {
  readonly machine: Machine;
  readonly ident: Ident;
  readonly content: DiskContent;
}

function identOn(disk: Pick<Engine, 'get'>): Ident | undefined {
  const record = disk.get(identKey());
  return record === undefined ? undefined : decodeIdent(record);
}
