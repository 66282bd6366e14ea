// Streams the history of a run to a file. Without a path, it discards the history.

import { createWriteStream, type WriteStream } from 'node:fs';
import { finished } from 'node:stream/promises';
import type { Operation } from '../../../src/lib/verify/history.ts';
import { headerLine, operationLine } from '../../../src/lib/verify/history-file.ts';

export class HistoryFile {
  readonly #file: WriteStream | undefined;

  constructor(path: string | undefined) {
    this.#file = path === undefined ? undefined : createWriteStream(path);
    this.#file?.write(`${headerLine()}\n`);
  }

  write(operation: Operation): void {
    this.#file?.write(`${operationLine(operation)}\n`);
  }

  async close(): Promise<void> {
    if (this.#file === undefined) return;
    this.#file.end();
    await finished(this.#file);
  }
}
