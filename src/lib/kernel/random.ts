// The interface to randomness. Election timeouts, jitter and session ids all use it, so that a
// simulation is exactly reproducible from its seed. It produces only integers and has no global
// state.

import { assert } from './assert.ts';

export interface Random {
  /** A uniform integer in [0, bound), bound <= 2^32. */
  below(bound: number): number;
}

/**
 * Randomness from the operating system. Values that must be unique, such as session ids, need more
 * entropy than a 32-bit seed has.
 */
export class SystemRandom implements Random {
  readonly #pool = new Uint32Array(256);
  #next = this.#pool.length;

  below(bound: number): number {
    return uniform(bound, () => this.#nextWord());
  }

  #nextWord(): number {
    if (this.#next >= this.#pool.length) {
      crypto.getRandomValues(this.#pool);
      this.#next = 0;
    }
    const value = this.#pool[this.#next] ?? 0;
    this.#next += 1;
    return value;
  }
}

/** xoshiro128** (Blackman and Vigna): 128 bits of state in four words. It passes BigCrush. */
export class SeededRandom implements Random {
  #a: number;
  #b: number;
  #c: number;
  #d: number;

  constructor(seed: number) {
    // splitmix32 spreads a small seed over the whole state.
    let state = seed >>> 0;
    const next = (): number => {
      state = (state + 0x9e3779b9) >>> 0;
      let z = state;
      z = Math.imul(z ^ (z >>> 16), 0x21f0aaad);
      z = Math.imul(z ^ (z >>> 15), 0x735a2d97);
      return (z ^ (z >>> 15)) >>> 0;
    };
    this.#a = next();
    this.#b = next();
    this.#c = next();
    this.#d = next() | 1;
  }

  below(bound: number): number {
    return uniform(bound, () => this.#next());
  }

  #next(): number {
    const result = Math.imul(rotateLeft(Math.imul(this.#b, 5), 7), 9) >>> 0;
    const t = this.#b << 9;
    this.#c ^= this.#a;
    this.#d ^= this.#b;
    this.#b ^= this.#c;
    this.#a ^= this.#d;
    this.#c ^= t;
    this.#d = rotateLeft(this.#d, 11);
    return result;
  }
}

/** True with probability `numerator / denominator`. */
export function chance(random: Random, numerator: number, denominator: number): boolean {
  return random.below(denominator) < numerator;
}

/** A uniform integer in [low, high]. */
export function between(random: Random, low: number, high: number): number {
  return low + random.below(high - low + 1);
}

/** Derives an independent generator, so that consumers do not affect each other's sequence. */
export function fork(random: Random): SeededRandom {
  return new SeededRandom(random.below(0x1_0000_0000));
}

export function generateBytes(random: Random, length: number): Uint8Array {
  return Uint8Array.from({ length }, () => random.below(256));
}

/** Rejection sampling keeps the result uniform for bounds that do not divide 2^32. */
function uniform(bound: number, next: () => number): number {
  assert(bound >= 1 && bound <= 0x1_0000_0000, () => `Bound ${bound} is out of range`);
  const limit = 0x1_0000_0000 - (0x1_0000_0000 % bound);
  let value = next();
  while (value >= limit) value = next();
  return value % bound;
}

function rotateLeft(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}
