// Tells whether a signal was sent to `mkv` alone or to its process group, as by Ctrl-C or
// `timeout`. The command is in that group, and must not get the signal twice. Node does not reveal
// the sender, so a `cat` in the group serves as a probe: it either dies of the signal or echoes.

import { type ChildProcess, spawn } from 'node:child_process';
import { SAME_PRESS_MS } from '../interrupts.ts';

export class GroupSignals {
  /** When each signal last killed a probe. */
  readonly #seenAt = new Map<NodeJS.Signals, number>();
  readonly #waiting: (() => void)[] = [];
  #probe: ChildProcess | undefined;

  static start(): GroupSignals {
    const signals = new GroupSignals();
    signals.#startProbe();
    return signals;
  }

  /** Also true for the duplicates of a group signal that npm and bin/mkv.js forward. */
  async wasSentToGroup(signal: NodeJS.Signals): Promise<boolean> {
    const receivedAt = performance.now();
    const input = this.#probe?.stdin;
    if (input) {
      input.write('?');
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    return (this.#seenAt.get(signal) ?? Number.NEGATIVE_INFINITY) > receivedAt - SAME_PRESS_MS;
  }

  close(): void {
    this.#probe?.kill('SIGKILL');
    this.#probe = undefined;
  }

  #startProbe(): void {
    // `ulimit -c 0` keeps SIGQUIT from leaving a core file.
    const probe = spawn('/bin/sh', ['-c', 'ulimit -c 0; exec cat'], {
      stdio: ['pipe', 'pipe', 'ignore'],
      env: {},
    });
    this.#probe = probe;
    const onEnd = (signal: NodeJS.Signals | null): void => {
      const isWanted = this.#probe === probe;
      this.#probe = undefined;
      if (signal !== null) this.#seenAt.set(signal, performance.now());
      // On a system without `sh` or `cat`, every signal is forwarded.
      if (signal !== null && isWanted) this.#startProbe();
      for (const resolve of this.#waiting.splice(0)) resolve();
    };
    probe.on('error', () => onEnd(null)).on('exit', (_code, signal) => onEnd(signal));
    // A write fails if the probe has died, and its exit reports that.
    probe.stdin?.on('error', () => {});
    probe.stdout?.on('data', ({ length }: Buffer) => {
      for (const resolve of this.#waiting.splice(0, length)) resolve();
    });
  }
}
