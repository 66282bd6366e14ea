// Runs the release's image for each architecture: in its own root file system and as its own user,
// under qemu-user where the machine's architecture differs. It builds the release from HEAD, unless
// MATRIXKV_ARTIFACTS names a folder that has one.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { copyFile, mkdir, readdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import {
  ARCHITECTURES,
  ARTIFACTS,
  type Architecture,
  SBOMS,
} from '../../scripts/release/artifacts.ts';
import {
  blobPath,
  type Index,
  type Manifest,
  readJson,
} from '../../scripts/release/image-index.ts';
import { run } from '../e2e/command.ts';
import { findDocker } from '../e2e/docker.ts';
import { findFreePorts } from '../harness/free-ports.ts';
import { ARE_PROGRAMS_REQUIRED, findProgram } from '../harness/programs.ts';
import { assertGracefulExit } from '../harness/server-process.ts';
import { type Started, startCommand } from '../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';

interface Config {
  readonly architecture: string;
  readonly rootfs: { readonly diff_ids: readonly string[] };
  readonly config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly Entrypoint: readonly string[];
    readonly WorkingDir: string;
  };
}

interface Container {
  /** The command that runs a program of the image. */
  readonly enter: readonly string[];
  readonly config: Config['config'];
}

const NAMES = {
  amd64: { node: 'x64', qemu: 'qemu-x86_64-static' },
  arm64: { node: 'arm64', qemu: 'qemu-aarch64-static' },
} as const;
const NODE = '/usr/local/bin/node';
const START_MS = 480_000;
const IS_ALLOWED = process.getuid?.() === 0 || ARE_PROGRAMS_REQUIRED;
const BUILT = process.env['MATRIXKV_ARTIFACTS'];
const TOOLS = BUILT === undefined ? ['apt-get', 'helm', 'skopeo', 'syft'] : ['apt-get'];
const skip = IS_ALLOWED
  ? TOOLS.map((name) => findProgram(name).skip).find(Boolean)
  : 'Only root can enter the image';

let folder: string;
let release: string;

describe('The image of a release', { skip }, () => {
  before(async () => {
    folder = await makeDirectory();
    release = resolve(BUILT ?? join(folder, 'release'));
    if (BUILT === undefined) await buildRelease();
    await inFolder('tar', '--extract', '--file', join(release, ARTIFACTS.image));
    // Installing the package would register its emulators with the kernel.
    await inFolder('apt-get', 'download', '-qq', 'qemu-user-static');
    await inFolder('sh', '-c', 'dpkg-deb --extract qemu-user-static_*.deb qemu');
  });
  after(() => removeDirectory(folder));

  for (const architecture of ARCHITECTURES) {
    test(`has an SBOM with the Debian packages for ${architecture}`, async () => {
      const text = await readFile(join(release, SBOMS[architecture]), 'utf8');
      assert.match(text, new RegExp(`pkg:deb/debian/libc6@[^"]*arch=${architecture}`));
      for (const name of ['generic/node', 'npm/bcrypt', 'npm/classic-level'])
        assert.ok(text.includes(`pkg:${name}@`), `${name} is missing`);
    });

    test(`keeps a keyspace's keys and users across a restart on ${architecture}`, async (context) => {
      const container = await unpack(architecture);
      const inImage = async (...command: readonly string[]): Promise<string> =>
        (await run([...container.enter, ...command])).trim();
      assert.equal(await inImage(NODE, '--print', 'process.arch'), NAMES[architecture].node);
      assert.equal(await inImage('/bin/sh', '-c', 'echo $MATRIXKV_DATA_DIR'), '/data');

      const port = await findFreePorts(2);
      const first = await startNode(context, container, port);
      const mkv = [NODE, '/usr/local/bin/mkv', '--endpoint', `127.0.0.1:${port}`];
      await inImage(...mkv, '--timeout', '1m', 'keyspace', 'create', 'shop');
      const [key, value] = [btoa('greeting'), btoa('hello')];
      const read = async (token?: string): Promise<unknown> =>
        (await call(port, 'kv/range', { key }, token)).kvs?.[0]?.value;
      await call(port, 'kv/put', { key, value });
      assert.equal(await read(), value);

      const root = { name: 'root', password: 'secret' };
      await call(port, 'auth/user/add', root);
      await call(port, 'auth/role/add', { name: 'root' });
      await call(port, 'auth/user/grant', { user: 'root', role: 'root' });
      await call(port, 'auth/enable', {});
      const checkLogin = async (): Promise<void> => {
        await assert.rejects(read(), /user name is empty/);
        const guess = { ...root, password: 'guess' };
        await assert.rejects(call(port, 'auth/authenticate', guess), /authentication failed/);
        assert.equal(await read((await call(port, 'auth/authenticate', root)).token), value);
      };
      await checkLogin();
      await stop(first);

      const second = await startNode(context, container, port);
      await checkLogin();
      await stop(second);
    });
  }
});

function inFolder(...command: readonly string[]): Promise<string> {
  return run(command, { directory: folder });
}

async function buildRelease(): Promise<void> {
  await using undo = new AsyncDisposableStack();
  undo.adopt(await findDocker(), (docker) => docker.stop());
  const options = ['--image-repository', 'localhost/matrixkv-release', '--output', release];
  await run(['npm', 'run', 'release', '--', ...options]);
}

/** Selects the image and checks its layers, as a container runtime does. */
async function unpack(architecture: Architecture): Promise<Container> {
  const top: Index = JSON.parse(await readFile(join(folder, 'index.json'), 'utf8'));
  const { manifests } = readJson<Index>(folder, top.manifests[0]);
  const chosen = manifests.find(({ platform }) => platform?.architecture === architecture);
  assert.ok(chosen?.platform?.os === 'linux');
  const manifest = readJson<Manifest>(folder, chosen);
  const image = readJson<Config>(folder, manifest.config);
  assert.equal(image.architecture, architecture);
  const root = join(folder, architecture);
  await mkdir(join(root, 'proc'), { recursive: true });
  for (const [at, layer] of manifest.layers.entries()) {
    const file = blobPath(folder, layer);
    const hash = createHash('sha256').update(gunzipSync(await readFile(file)));
    assert.equal(`sha256:${hash.digest('hex')}`, image.rootfs.diff_ids[at]);
    await inFolder('tar', '--extract', '--numeric-owner', '--file', file, '--directory', root);
  }
  assert.deepEqual(await readdir(join(root, 'data')), []);

  const { config } = image;
  const { node, qemu } = NAMES[architecture];
  await copyFile(join(folder, 'qemu/usr/bin', qemu), join(root, qemu));
  const [user, group] = config.User.split(':');
  const place = [`--root=${root}`, `--wd=${config.WorkingDir}`, '--mount-proc'];
  const unshare = ['unshare', ...place, `--setuid=${user}`, `--setgid=${group}`];
  const emulator = process.arch === node ? [] : [`/${qemu}`];
  return { enter: ['env', '--ignore-environment', ...config.Env, ...unshare, ...emulator], config };
}

async function startNode(
  context: TestContext,
  { enter, config }: Container,
  port: number,
): Promise<Started> {
  const peers = `127.0.0.1:${port + 1}`;
  const node = startCommand([
    ...enter,
    ...config.Entrypoint.with(0, NODE),
    ...['--name=solo', '--cluster-id=test', '--roles=prophet,data', '--max-replicas=1'],
    ...[`--http=127.0.0.1:${port}`, `--listen=${peers}`, `--initial-prophet=solo=${peers}`],
    '--ballast=0',
  ]);
  context.after(() => node.signal('SIGKILL'));
  await until({ what: 'the node is ready', withinMs: START_MS, pollMs: 500 }, async () => {
    if (!node.isRunning()) return '';
    const response = await fetch(`http://127.0.0.1:${port}/readyz`);
    const text = await response.text();
    return response.ok ? '' : text;
  });
  assert.ok(node.isRunning(), node.output());
  return node;
}

async function stop(node: Started): Promise<void> {
  node.signal('SIGTERM');
  await assertGracefulExit(node);
}

interface Reply {
  readonly token?: string;
  readonly kvs?: readonly { readonly value: string }[];
}

/** Calls etcd's JSON gateway. */
async function call(port: number, path: string, body: object, token?: string): Promise<Reply> {
  const response = await fetch(`http://127.0.0.1:${port}/v3/${path}?timeout=60000`, {
    method: 'POST',
    headers: { 'matrixkv-keyspace': 'shop', ...(token !== undefined && { authorization: token }) },
    body: JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
  return JSON.parse(text);
}
