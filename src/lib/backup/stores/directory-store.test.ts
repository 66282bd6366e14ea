import assert from 'node:assert/strict';
import {
  chmod,
  mkdir,
  mkdtemp,
  open as openFile,
  readdir,
  rm,
  stat,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { utf8 } from '../../kernel/bytes.ts';
import { SystemRandom } from '../../kernel/random.ts';
import { MemoryStore } from '../testing/memory-store.ts';
import { describeObjectStore } from '../testing/object-store-suite.ts';
import { DirectoryStore } from './directory-store.ts';

async function open(t: TestContext): Promise<{ parent: string; store: DirectoryStore }> {
  const parent = await mkdtemp(join(tmpdir(), 'matrixkv-directory-store-'));
  t.after(() => rm(parent, { recursive: true }));
  const path = join(parent, 'location');
  return { parent, store: new DirectoryStore({ path, random: new SystemRandom() }) };
}

describeObjectStore('MemoryStore as an ObjectStore', async () => new MemoryStore());
describeObjectStore('DirectoryStore as an ObjectStore', async (t) => (await open(t)).store);

describe('DirectoryStore', () => {
  for (const [title, parentMode, modes] of [
    ['are private', 0o1777, [0o700, 0o700, 0o600]],
    ['are shared with the group on a shared volume', 0o2775, [0o2770, 0o2770, 0o660]],
  ] as const) {
    it(`files and directories ${title}`, async (t) => {
      const { parent, store } = await open(t);
      await chmod(parent, parentMode);
      await store.put('a/b', utf8('1'));
      const modeOf = async (name: string) => (await stat(join(store.location, name))).mode & 0o7777;
      assert.deepEqual(await Promise.all(['', 'a', 'a/b'].map(modeOf)), modes);
    });
  }

  it('reports a file that the disk cannot read as corrupt', async (t) => {
    const { store } = await open(t);
    await store.put('a', utf8('1'));
    await using file = await openFile(join(store.location, 'a'));
    const failure = Object.assign(new Error('i/o error'), { code: 'EIO' });
    t.mock.method(Object.getPrototypeOf(file), 'read', () => Promise.reject(failure));
    await assert.rejects(store.get('a', 1), { reason: 'corrupt', object: 'a' });
  });

  it('rejects names that leave the directory', async (t) => {
    const { parent, store } = await open(t);
    for (const name of ['../x', 'a/../../x', '/x', '', 'a//b', '..\\x', 'a\0']) {
      await assert.rejects(store.put(name, utf8('1')), { code: 'INVALID_ARGUMENT' });
      await assert.rejects(store.get(name, 1), { code: 'INVALID_ARGUMENT' });
      await assert.rejects(store.delete(name), { code: 'INVALID_ARGUMENT' });
    }
    assert.deepEqual(await readdir(parent), []);
  });

  it('names the path of a failed write, and leaves no temporary file', async (t) => {
    const { store } = await open(t);
    await mkdir(join(store.location, 'a', 'b'), { recursive: true });
    await assert.rejects(store.put('a/b', utf8('1')), { message: /Cannot write .*location\/a\/b/ });
    assert.deepEqual(await readdir(join(store.location, 'a')), ['b']);
  });

  it('reports a location that is a file', async (t) => {
    const { store } = await open(t);
    await writeFile(store.location, '');
    const rejection = { code: 'INVALID_ARGUMENT', message: /not a directory \(ENOTDIR: / };
    await assert.rejects(store.put('a/b', utf8('1')), rejection);
    await assert.rejects(store.list('a/')[Symbol.asyncIterator]().next(), rejection);
  });

  it('reports a directory that it may not write', { skip: process.getuid?.() === 0 }, async (t) => {
    const { parent, store } = await open(t);
    await chmod(parent, 0o500);
    await assert.rejects(store.put('a/b', utf8('1')), { code: 'PERMISSION_DENIED' });
  });
});
