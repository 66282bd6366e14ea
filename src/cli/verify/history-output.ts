// The file that records a history. It is opened before the run, so that an unwritable path is
// rejected before any request is sent. A later failure is kept in `failure` and not thrown, because
// it must not prevent the verdict.

import { type FileHandle, open } from 'node:fs/promises';
import { messageOf } from '../../lib/kernel/error-text.ts';
import type { Operation } from '../../lib/verify/history.ts';
import { headerLine, operationLine } from '../../lib/verify/history-file.ts';
import { CliError } from '../exit-codes.ts';

const LINES_PER_WRITE = 5_000;

export class HistoryOutput {
  readonly path: string;
  readonly #file: FileHandle;
  #failure: CliError | undefined;

  private constructor(path: string, file: FileHandle) {
    this.path = path;
    this.#file = file;
  }

  static async open(path: string): Promise<HistoryOutput> {
    const file = await open(path, 'w').catch((error: unknown) => {
      throw cannotWrite(path, error);
    });
    const output = new HistoryOutput(path, file);
    await output.#append([headerLine()]);
    if (output.failure === undefined) return output;
    await output.close();
    throw output.failure;
  }

  /** Why the file is incomplete. */
  get failure(): CliError | undefined {
    return this.#failure;
  }

  async write(operations: readonly Operation[]): Promise<void> {
    for (let at = 0; at < operations.length; at += LINES_PER_WRITE) {
      await this.#append(operations.slice(at, at + LINES_PER_WRITE).map(operationLine));
    }
  }

  async close(): Promise<void> {
    await this.#file.close().catch((error: unknown) => this.#fail(error));
  }

  async #append(lines: readonly string[]): Promise<void> {
    if (this.#failure !== undefined) return;
    // Unlike write(), writeFile() continues after a partial write.
    await this.#file
      .writeFile(`${lines.join('\n')}\n`)
      .catch((error: unknown) => this.#fail(error));
  }

  #fail(error: unknown): void {
    this.#failure ??= cannotWrite(this.path, error);
  }
}

function cannotWrite(path: string, cause: unknown): CliError {
  return new CliError('failed', `Cannot write ${path}: ${messageOf(cause)}`);
}
