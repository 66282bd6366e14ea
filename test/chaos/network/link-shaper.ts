// Shapes the traffic in one direction of a link between two nodes. Like TCP on a dead link, a
// closed gate loses nothing: it holds back data, closes and resets until it opens or the endpoints
// time out.

import type { Socket } from 'node:net';
import { type Clock, SystemClock, type Timer } from '../../../src/lib/kernel/clock.ts';
import { chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { BadLine } from '../faults/fault.ts';

/** The retransmission delay of a lost packet, which also delays all later data. */
const RETRANSMIT_MS = 300;
/** The bytes buffered per direction of a connection before backpressure applies to the sender. */
const WAITING_BYTES_MAX = 1 << 20;

export class Gate {
  readonly clock: Clock;
  readonly #random: Random;
  readonly #listeners = new Set<() => void>();
  #isOpen = true;
  #line: BadLine | undefined;

  constructor(random: Random, clock: Clock = new SystemClock()) {
    this.clock = clock;
    this.#random = random;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  set(isOpen: boolean): void {
    this.#isOpen = isOpen;
    for (const listener of [...this.#listeners]) listener();
  }

  /** Degrades the link, or restores it if `line` is undefined. */
  spoil(line: BadLine | undefined): void {
    this.#line = line;
  }

  /** Returns the delay for data that is sent now. */
  delayMs(): number {
    if (this.#line === undefined) return 0;
    const { delayMs, lossPercent } = this.#line;
    return delayMs + (chance(this.#random, lossPercent, 100) ? RETRANSMIT_MS : 0);
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

type News =
  | { readonly type: 'bytes'; readonly bytes: Buffer }
  | { readonly type: 'end' }
  | { readonly type: 'reset' };

/** Forwards one direction of a connection through a gate. */
export class Passage {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #gate: Gate;
  readonly #waiting: { readonly news: News; readonly dueAt: number }[] = [];
  readonly #forget: () => void;
  #waitingBytes = 0;
  #lastDueAt = 0;
  #timer: Timer | undefined;

  constructor(ends: { readonly from: Socket; readonly to: Socket; readonly gate: Gate }) {
    this.#from = ends.from;
    this.#to = ends.to;
    this.#gate = ends.gate;
    this.#forget = this.#gate.onChange(() => this.#deliver());
    this.#from.on('data', (bytes: Buffer) => this.#take({ type: 'bytes', bytes }));
    this.#from.on('end', () => this.#take({ type: 'end' }));
    this.#from.on('error', () => {}); // `close` follows.
    this.#from.on('close', (hadError) => this.#take({ type: hadError ? 'reset' : 'end' }));
    this.#to.on('drain', () => this.#deliver());
    this.#to.on('close', () => this.#end());
  }

  #take(news: News): void {
    // A link never reorders data.
    this.#lastDueAt = Math.max(this.#lastDueAt, this.#gate.clock.now() + this.#gate.delayMs());
    this.#waiting.push({ news, dueAt: this.#lastDueAt });
    if (news.type === 'bytes') this.#waitingBytes += news.bytes.length;
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.#from.pause();
    this.#deliver();
  }

  #deliver(): void {
    this.#timer?.cancel();
    const now = this.#gate.clock.now();
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (!this.#gate.isOpen || this.#to.destroyed || this.#to.writableNeedDrain) return;
      if (next.dueAt > now) {
        this.#timer = this.#gate.clock.after(next.dueAt - now, () => this.#deliver());
        return;
      }
      this.#waiting.shift();
      this.#hand(next.news);
    }
    if (this.#from.isPaused()) this.#from.resume();
  }

  #hand(news: News): void {
    // Node leaks a socket that is reset while it sends its FIN, and then spins instead of exiting.
    if (news.type === 'reset' && this.#to.writableEnded) this.#to.destroy();
    else if (news.type === 'reset') this.#to.resetAndDestroy();
    else if (news.type === 'end') this.#to.end();
    else {
      this.#waitingBytes -= news.bytes.length;
      this.#to.write(news.bytes);
    }
  }

  #end(): void {
    this.#timer?.cancel();
    this.#forget();
    this.#waiting.length = 0;
  }
}
