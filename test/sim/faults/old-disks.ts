// Brings a replaced disk back after its successor has registered. The old store either serves again
// or is rejected because its shards have been re-replicated. The machine then gets the newer disk
// back, which is accepted or rejected in the same way. One of the two disks always serves.

import { type ErrorCode, MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NO_ID } from '../../../src/lib/kernel/ids.ts';
import { identKey } from '../../../src/node/core/storage/keys.ts';
import { decodeIdent } from '../../../src/node/integrity/disk-identity/ident.ts';
import type { Machine } from '../world/machine.ts';
import type { Scheduler } from '../world/scheduler.ts';

export interface OldDisksOptions {
  readonly scheduler: Scheduler;
  /** Called after the machine's disks are swapped. */
  readonly onExchanged: (machine: string) => void;
  /** Called when an old disk is inserted. */
  readonly onReturned: (machine: string) => void;
}

const REFUSALS: readonly ErrorCode[] = ['LEFT_BEHIND', 'STORE_REMOVED'];
const LOOK_MS = 100;
/** The maximum number of polls while waiting for the new disk to register. */
const LOOKS_MAX = 100;
const RESTART_MS = 1_000;
/** How long the old disk serves before the newer one returns. */
const SERVES_MS = 2_000;

export class OldDisks {
  readonly #options: OldDisksOptions;
  /** The machines whose disks are being swapped, and the disk that each currently has. */
  readonly #inside = new Map<string, 'old' | 'newer'>();
  /**
   * Machines whose other disk may be the valid one. A node that knows its store id serves before
   * Prophet admits it, and may still be rejected.
   */
  readonly #undecided = new Set<string>();
  #isOver = false;

  constructor(options: OldDisksOptions) {
    this.#options = options;
  }

  /** Stops bringing disks back. */
  end(): void {
    this.#isOver = true;
  }

  get isAnyIn(): boolean {
    return this.#inside.size > 0;
  }

  /** Brings the old disk back as soon as the node serves with its new one. */
  bringBack(machine: Machine, looksLeft = LOOKS_MAX): void {
    const { scheduler, onReturned } = this.#options;
    if (this.#isOver || machine.isLost || !wasStore(machine)) return;
    if (isReady(machine) && !this.isAnyIn) {
      onReturned(machine.name);
      this.#putIn(machine, 'old');
    } else if (looksLeft > 0) {
      scheduler.after(LOOK_MS, () => this.bringBack(machine, looksLeft - 1));
    }
  }

  /**
   * Handles a fatal error of a process. Returns true if it is the expected rejection, in which case
   * the machine keeps its other disk permanently.
   */
  takeEnd(machine: Machine, error: unknown): boolean {
    const isRefused = error instanceof MatrixError && REFUSALS.includes(error.code);
    if (!isRefused || !this.#undecided.delete(machine.name)) return false;
    this.#inside.delete(machine.name);
    this.#exchange(machine);
    this.#options.scheduler.after(RESTART_MS, () => machine.start());
    return true;
  }

  /** Records another wipe: the disk that was in the machine is now the old one. */
  wiped({ name }: Machine): void {
    this.#undecided.delete(name);
    this.#inside.delete(name);
  }

  #putIn(machine: Machine, disk: 'old' | 'newer'): void {
    this.#exchange(machine);
    this.#inside.set(machine.name, disk);
    this.#undecided.add(machine.name);
    machine.start();
    this.#awaitReady(machine);
  }

  #exchange(machine: Machine): void {
    machine.crash();
    machine.disk.exchange();
    this.#options.onExchanged(machine.name);
  }

  #awaitReady(machine: Machine): void {
    const { scheduler } = this.#options;
    scheduler.after(LOOK_MS, () => {
      const disk = this.#inside.get(machine.name);
      if (disk === undefined) return;
      if (!isReady(machine)) this.#awaitReady(machine);
      else if (disk === 'newer') this.#inside.delete(machine.name);
      else scheduler.after(SERVES_MS, () => this.#findNewer(machine));
    });
  }

  #findNewer(machine: Machine): void {
    if (this.#inside.get(machine.name) === 'old') this.#putIn(machine, 'newer');
  }
}

/** A disk that never joined is equivalent to a new one, and may still join. */
function wasStore({ disk }: Machine): boolean {
  const ident = disk.formerRecord(identKey());
  return ident !== undefined && decodeIdent(ident).storeId !== NO_ID;
}

function isReady(machine: Machine): boolean {
  return machine.endpoint()?.admin?.health().isReady === true;
}
