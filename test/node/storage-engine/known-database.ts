// A LevelDB with known contents, in the state that a killed process leaves: a key's old and new
// values are in different tables, and the newest are in the log. Tests corrupt and open copies of
// it.

import { cp, mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { generateBytes, type Random, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { checksummedRecord } from '../../../src/node/core/storage/checksum.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { identKey } from '../../../src/node/core/storage/keys.ts';

export type Damage = 'cut' | 'flip';

/** Opens a database with the code under test. */
export type OpenDatabase = (directory: string) => Promise<Engine>;

const KEYS = 1500;
const BATCH_KEYS = 50;

export class KnownDatabase {
  readonly #parent: string;
  readonly #open: OpenDatabase;
  readonly #values = new Map<string, string>();

  private constructor(parent: string, open: OpenDatabase) {
    this.#parent = parent;
    this.#open = open;
  }

  static async make(open: OpenDatabase): Promise<KnownDatabase> {
    const database = new KnownDatabase(await mkdtemp(join(tmpdir(), 'matrixkv-known-')), open);
    await database.#fill(new SeededRandom(1));
    return database;
  }

  /** Returns an intact copy. */
  async copy(): Promise<string> {
    const directory = await mkdtemp(join(this.#parent, 'copy-'));
    await cp(join(this.#parent, 'killed'), directory, { recursive: true });
    return directory;
  }

  /** Lists the data and metadata files, which excludes LevelDB's info log and lock file. */
  async files(pattern = /\.ldb$|\.log$|^MANIFEST|^CURRENT/): Promise<readonly string[]> {
    const names = await readdir(join(this.#parent, 'killed', 'db'));
    return names.filter((name) => pattern.test(name)).sort();
  }

  /** Lists the keys for which the engine does not return the written value. */
  mistakesOf(engine: Engine): readonly string[] {
    return [...this.#values].flatMap(([key, value]) => {
      const found = engine.get(utf8(key));
      const text = found === undefined ? 'nothing' : Buffer.from(found).toString();
      return text === value ? [] : [`${key} is ${text}, ${value} expected`];
    });
  }

  async remove(): Promise<void> {
    await rm(this.#parent, { recursive: true });
  }

  async #fill(random: Random): Promise<void> {
    const directory = join(this.#parent, 'killed');
    let engine = await this.#open(directory);
    const ident = checksummedRecord(1, identKey(), utf8('who this is'));
    await engine.write([{ type: 'put', key: identKey(), value: ident }]);
    await this.#write(engine, { random, every: 1 });
    await engine.compact({ start: EMPTY, end: EMPTY });
    await this.#write(engine, { random, every: 3 });
    await engine.close();
    engine = await this.#open(directory);
    await this.#write(engine, { random, every: 4 });
    // LevelDB leaves its last writes in the log on close, so the files look as they do after a
    // kill.
    await engine.close();
  }

  async #write(
    engine: Engine,
    { random, every }: { readonly random: Random; readonly every: number },
  ): Promise<void> {
    for (let first = 0; first < KEYS; first += BATCH_KEYS * every) {
      const keys = Array.from({ length: BATCH_KEYS }, (_, at) => `key-${first + at * every}`);
      const operations = keys.map((key) => {
        const value = `${key}: ${Buffer.from(generateBytes(random, 40)).toString('hex')}`;
        this.#values.set(key, value);
        return { type: 'put', key: utf8(key), value: utf8(value) } as const;
      });
      await engine.write(operations);
    }
  }
}

/** Truncates the file at offset `at`, or flips one bit there. */
export async function damageFile(
  path: string,
  { damage, at }: { readonly damage: Damage; readonly at: number },
): Promise<void> {
  if (damage === 'cut') {
    await truncate(path, at);
    return;
  }
  const bytes = await readFile(path);
  bytes[at] = (bytes[at] ?? 0) ^ (1 << (at & 7));
  await writeFile(path, bytes);
}
