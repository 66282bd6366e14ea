// Draws the id of each leadership's epoch. Commands carry it until the state has it, so that an
// epoch needs no log entry of its own.

import { toHex } from '../../../../lib/kernel/bytes.ts';
import type { Term } from '../../../../lib/kernel/ids.ts';
import { generateBytes, type Random } from '../../../../lib/kernel/random.ts';
import type { Leader } from './leader-call.ts';

const ID_BYTES = 8;

export class EpochStamps {
  readonly #random: Random;
  readonly #drawn = new WeakMap<Leader, { readonly term: Term; readonly id: string }>();

  /** The randomness must be real, because an id must not repeat after a restart. */
  constructor(random: Random) {
    this.#random = random;
  }

  /** The `epoch` of the leader's next command. */
  next(leader: Leader): string {
    const { term, machine } = leader;
    let drawn = this.#drawn.get(leader);
    if (drawn?.term !== term) {
      drawn = { term, id: toHex(generateBytes(this.#random, ID_BYTES)) };
      this.#drawn.set(leader, drawn);
    }
    return drawn.id === machine.epochs.at(-1)?.id ? '' : drawn.id;
  }
}
