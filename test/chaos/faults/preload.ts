// Compiles `preload.c` with any available compiler, and controls the library through one file per
// node. Reports the reason if there is no compiler or the library has no effect.

import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { fileURLToPath } from 'node:url';
import { must } from '../../../src/lib/kernel/assert.ts';
import { runTool } from '../tools.ts';
import type { ClockError } from './fault.ts';

const SOURCE = fileURLToPath(new URL('preload.c', import.meta.url));
const COMPILERS = ['cc', 'gcc', 'clang'] as const;
const MILLISECOND = 1_000_000n;
/** Byte offsets of the fields in `struct control`. */
const CLOCK_AT = 0;
const SYNC_AT = 24;
const CONTROL_BYTES = 32;
const PROBE_JUMP_MS = 3_600_000;
const PROBE_ERROR_MS_MAX = 60_000;

/** The library, or the reason why it is unavailable. */
export type PreloadOrReason =
  { readonly preload: Preload } | { readonly preload: undefined; readonly reason: string };

interface Control {
  readonly path: string;
  readonly file: FileHandle;
}

export class Preload {
  readonly #library: string;
  readonly #controls: readonly Control[];

  private constructor(library: string, controls: readonly Control[]) {
    this.#library = library;
    this.#controls = controls;
  }

  /** Creates the library and the control files in `directory`. */
  static async make(directory: string, nodes: number): Promise<PreloadOrReason> {
    const library = join(directory, 'preload.so');
    const reason = await compile(library);
    if (reason !== '') return { preload: undefined, reason };
    const controls = await Promise.all(
      Array.from({ length: nodes }, async (_, node) => {
        const path = join(directory, `node${node}.control`);
        const file = await open(path, 'w+');
        await file.write(Buffer.alloc(CONTROL_BYTES));
        return { path, file };
      }),
    );
    const preload = new Preload(library, controls);
    if (nodes === 0 || (await preload.#works())) return { preload };
    await preload.close();
    return { preload: undefined, reason: 'the preloaded library has no effect on this Node' };
  }

  environment(node: number): Readonly<Record<string, string>> {
    return { LD_PRELOAD: this.#library, CHAOS_CONTROL: this.#control(node).path };
  }

  /** Sets the minimum duration of each fsync on the node. */
  async slowSyncs(node: number, milliseconds: number): Promise<void> {
    await this.#write(node, SYNC_AT, [BigInt(milliseconds) * MILLISECOND]);
  }

  /** Replaces any previous clock error, starting now. */
  async setClock(node: number, { jumpMs, driftPpm }: ClockError): Promise<void> {
    // This is CLOCK_MONOTONIC, the clock that the C code uses.
    const from = process.hrtime.bigint();
    await this.#write(node, CLOCK_AT, [
      BigInt(jumpMs) * MILLISECOND,
      BigInt(driftPpm) * 1_000n,
      from,
    ]);
  }

  async close(): Promise<void> {
    await Promise.all(this.#controls.map(({ file }) => file.close()));
  }

  /** Checks that a Node.js process actually sees a clock jump. */
  async #works(): Promise<boolean> {
    await this.setClock(0, { jumpMs: PROBE_JUMP_MS, driftPpm: 0 });
    const environment = this.environment(0);
    const print = [process.execPath, '--print', 'Date.now()'];
    const { code, output } = await runTool(print, { environment });
    await this.setClock(0, { jumpMs: 0, driftPpm: 0 });
    const now = performance.timeOrigin + performance.now();
    const error = Number(output.trim()) - now - PROBE_JUMP_MS;
    return code === 0 && Math.abs(error) < PROBE_ERROR_MS_MAX;
  }

  async #write(node: number, at: number, values: readonly bigint[]): Promise<void> {
    const bytes = Buffer.alloc(8 * values.length);
    for (const [index, value] of values.entries()) bytes.writeBigInt64LE(value, 8 * index);
    await this.#control(node).file.write(bytes, 0, bytes.length, at);
  }

  #control(node: number): Control {
    return must(this.#controls[node], `node${node} has a control file`);
  }
}

/** Returns '' on success, or the reason for the failure. */
async function compile(library: string): Promise<string> {
  if (process.platform !== 'linux') return `LD_PRELOAD is not supported on ${process.platform}`;
  let problem = '';
  for (const compiler of COMPILERS) {
    const options = ['-O2', '-Wall', '-Werror', '-shared', '-fPIC'];
    const { code, output } = await runTool([compiler, ...options, '-o', library, SOURCE, '-ldl']);
    if (code === 0) return '';
    // A failure of an installed compiler is more informative than a missing compiler.
    if (code !== undefined) problem = `${compiler} fails: ${output.trim()}`;
  }
  return problem === '' ? `no C compiler (${COMPILERS.join(', ')})` : problem;
}
