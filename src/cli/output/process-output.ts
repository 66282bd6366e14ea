// Standard output and standard error of a command. A failed write never throws and never ends the
// process, so the command always finishes its work and its cleanup.

import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { openStandardStreams, type StandardStreams } from '../../lib/telemetry/standard-streams.ts';
import type { Output } from './terminal.ts';

const STANDARD_OUTPUT = 1;

export class ProcessOutput implements Output {
  #failure: Error | undefined;
  #lastWrite: Promise<void> = Promise.resolve();
  #logs: StandardStreams | undefined;

  constructor() {
    process.stdout.on('error', (error: Error) => {
      this.#failure ??= error;
    });
    // There is no place left to report an error of standard error.
    process.stderr.on('error', () => {});
  }

  out(data: string | Uint8Array): void {
    if (this.#logs !== undefined) {
      this.#log(this.#logs, data);
    } else if (this.#failure === undefined) {
      if (process.stdout instanceof Socket) this.#writeToStream(data);
      else this.#writeToFile(data);
    }
  }

  note(line: string): void {
    (this.#logs?.stderr ?? process.stderr).write(`${line}\n`);
  }

  async flush(): Promise<Error | undefined> {
    await this.#lastWrite;
    return this.#failure;
  }

  neverBlock(): void {
    if (this.#logs !== undefined) return;
    const logs = openStandardStreams();
    this.#logs = logs;
    process.once('exit', () => {
      logs.stdout.flushBeforeExit();
      logs.stderr.flushBeforeExit();
    });
  }

  #writeToStream(data: string | Uint8Array): void {
    this.#lastWrite = new Promise((resolve) => {
      process.stdout.write(data, (error) => {
        this.#failure ??= error ?? undefined;
        resolve();
      });
    });
  }

  /** Writes directly, because `process.stdout` treats a partial write to a file as complete. */
  #writeToFile(data: string | Uint8Array): void {
    try {
      writeFileSync(STANDARD_OUTPUT, typeof data === 'string' ? Buffer.from(data) : data);
    } catch (error) {
      this.#failure = error instanceof Error ? error : new Error(String(error));
    }
  }

  #log({ stdout }: StandardStreams, data: string | Uint8Array): void {
    stdout.write(Buffer.from(data).toString());
    const { failure } = stdout;
    if (failure !== undefined) this.note(`Cannot write to standard output: ${failure.message}`);
  }
}
