// The programs of a release, as processes.

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Started, startProgram } from '../../harness/started-processes.ts';
import { installRelease } from '../formats/release-modules.ts';

export const PATIENCE_MS = 120_000;

/** The checkouts of release 0.2.0 and of this one. */
export const OLD = (await installRelease('208e9529')).path;
export const NEW = join(import.meta.dirname, '../../..');

// An `after` hook would run between two tests that are awaited.
process.once('exit', () => rmSync(OLD, { recursive: true }));

export function nodeOf(release: string): string {
  return join(release, 'src/node/main.ts');
}

/** Takes a command line as a user would type it, but without quotes. */
export class Mkv {
  readonly path: string;
  readonly directory: string;
  readonly environment: Readonly<Record<string, string>>;

  constructor(release: string, directory: string, environment: Readonly<Record<string, string>>) {
    this.path = join(release, 'bin/mkv.js');
    this.directory = directory;
    this.environment = environment;
  }

  start(line: string): Started {
    return startProgram([this.path, '--timeout=60s', ...line.split(' ')], {
      environment: this.environment,
      launcher: ['env', '-C', this.directory],
    });
  }

  /** Returns both outputs. */
  async ok(line: string): Promise<string> {
    const command = this.start(line);
    assert.equal((await command.ended).code, 0, `mkv ${line}: ${command.output()}`);
    return command.output();
  }

  async fails(line: string, remedy: RegExp): Promise<void> {
    const command = this.start(line);
    assert.notEqual((await command.ended).code, 0, `mkv ${line}: ${command.output()}`);
    assert.match(command.output(), remedy);
  }

  /** Skips the notes, which follow or precede the document. */
  // biome-ignore lint/suspicious/noExplicitAny: the output of either release.
  async json(line: string): Promise<any> {
    const output = await this.ok(`${line} -o json`);
    return JSON.parse(/^\{$.*^\}$|^\{[^\n]*\}$/ms.exec(output)?.[0] ?? output);
  }
}
