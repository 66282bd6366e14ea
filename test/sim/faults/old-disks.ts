// Disks that were replaced and come back: somebody puts the old one into the machine again when its
// successor has long been registered. Its store serves again, or is refused as its replicas are
// made up for. Then the machine gets the newer disk back, and that is served or refused in the same
// way: one of the two always serves.

import { type ErrorCode, MatrixError } from '../../../src/kernel/errors.ts';
import { NO_ID } from '../../../src/kernel/ids.ts';
import { decodeIdent } from '../../../src/node/identity/ident.ts';
import { identKey } from '../../../src/node/storage/keys.ts';
import type { Machine } from '../world/machine.ts';
import type { Scheduler } from '../world/scheduler.ts';

export interface OldDisksOptions {
  readonly scheduler: Scheduler;
  /** The machine has its other disk now. */
  readonly onExchanged: (machine: string) => void;
  /** An old disk was put in. */
  readonly onReturned: (machine: string) => void;
}

const REFUSALS: readonly ErrorCode[] = ['LEFT_BEHIND', 'STORE_REMOVED'];
const LOOK_MS = 100;
/** How long somebody waits for the new disk to be known. */
const LOOKS_MAX = 100;
const RESTART_MS = 1_000;
/** How long the old disk serves before the newer one is found. */
const SERVES_MS = 2_000;

export class OldDisks {
  readonly #options: OldDisksOptions;
  /** The machines whose disks are being exchanged, and which one is in. */
  readonly #inside = new Map<string, 'old' | 'newer'>();
  /**
   * Machines with another disk that may be the right one. A node that knows its store serves before
   * Prophet has admitted it, and may still be refused.
   */
  readonly #undecided = new Set<string>();
  #isOver = false;

  constructor(options: OldDisksOptions) {
    this.#options = options;
  }

  /** None comes back any more. */
  end(): void {
    this.#isOver = true;
  }

  get isAnyIn(): boolean {
    return this.#inside.size > 0;
  }

  /** As soon as the node serves with its new disk. */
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
   * A process says that it cannot go on. True when that is as it should be: the other disk serves
   * for good.
   */
  takeEnd(machine: Machine, error: unknown): boolean {
    const isRefused = error instanceof MatrixError && REFUSALS.includes(error.code);
    if (!isRefused || !this.#undecided.delete(machine.name)) return false;
    this.#inside.delete(machine.name);
    this.#exchange(machine);
    this.#options.scheduler.after(RESTART_MS, () => machine.start());
    return true;
  }

  /** The machine has a new disk again: what was in before is the old one now. */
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

/** One that never joined is as new as any, and may do so now. */
function wasStore({ disk }: Machine): boolean {
  const ident = disk.formerRecord(identKey());
  return ident !== undefined && decodeIdent(ident).storeId !== NO_ID;
}

function isReady(machine: Machine): boolean {
  return machine.endpoint()?.admin?.health().isReady === true;
}
