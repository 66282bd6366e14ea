// `npm run image` builds the image on a machine that cannot pull images. Elsewhere, `docker build`
// is enough. The base image comes from Debian packages, /app is built on the host, where npm works,
// and the regular Dockerfile uses both as its base images. Unchanged parts are reused from the
// previous run. An optional argument replaces the name of the image.

import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { makeBase, run } from './build-image-base.ts';

const SOURCE = join(import.meta.dirname, '..');
const KEPT = join(SOURCE, 'node_modules/.cache/image');
const NODE_PROGRAM = join(SOURCE, 'node_modules/node/bin/node');
const APP_IMAGE = 'localhost/matrixkv-app';

const manifest: { version: string; devDependencies: { node: string } } = JSON.parse(
  readFileSync(join(SOURCE, 'package.json'), 'utf8'),
);
const { MATRIXKV_BUILDER: builder = 'docker' } = process.env;

function say(text: string): void {
  console.log(`${new Date().toISOString().slice(11, 19)} ${text}`);
}

function buildImage(tag: string, directory: string, options: readonly string[] = []): void {
  run(builder, ['build', '--quiet', '--tag', tag, ...options, '.'], { directory });
}

/**
 * The tag is derived from the Node version and the recipe. Debian updates are picked up with the
 * next Node version, or after the image is deleted.
 */
function baseImage(): string {
  const recipe = readFileSync(join(import.meta.dirname, 'build-image-base.ts'));
  const hash = createHash('sha256').update(recipe).digest('hex').slice(0, 8);
  const tag = `localhost/matrixkv-base:${manifest.devDependencies.node}-${hash}`;
  const isThere = spawnSync(builder, ['inspect', '--type', 'image', tag], { stdio: 'ignore' });
  if (isThere.status === 0) return tag;
  say(`Building the base image ${tag}`);
  const context = join(KEPT, 'base');
  makeBase(join(context, 'root'), { nodeProgram: NODE_PROGRAM });
  writeFileSync(join(context, 'Dockerfile'), 'FROM scratch\nCOPY root /\n');
  buildImage(tag, context);
  rmSync(context, { recursive: true });
  return tag;
}

function appImage(base: string): string {
  const context = join(KEPT, 'app');
  mkdirSync(context, { recursive: true });
  const program = join(import.meta.dirname, 'build-image-app.ts');
  run(process.execPath, [program, join(context, 'app')], { directory: SOURCE });
  writeFileSync(join(context, 'Dockerfile'), `FROM ${base}\nCOPY app /app\n`);
  buildImage(APP_IMAGE, context);
  return APP_IMAGE;
}

const LOCKED = '--locked';
if (!process.argv.includes(LOCKED)) {
  // Concurrent builds would write the same directories. The second waits and reuses the result.
  const command = [process.execPath, import.meta.filename, LOCKED, ...process.argv.slice(2)];
  const { status } = spawnSync('flock', [join(SOURCE, 'node_modules/.image-lock'), ...command], {
    stdio: 'inherit',
  });
  process.exit(status ?? 1);
}
/** Hashes every input file of the image, and the build scripts. */
function hashSources(): string {
  const ignored = readFileSync(join(SOURCE, '.dockerignore'), 'utf8');
  const kept = [...ignored.matchAll(/^!(.+)$/gm)].map(([, path = '']) => path);
  const recipes = ['Dockerfile', '.dockerignore', 'scripts'];
  const hash = createHash('sha256');
  for (const path of [...recipes, ...kept].flatMap(filesIn))
    hash.update(path).update(readFileSync(path));
  return hash.digest('hex');
}

function filesIn(name: string): readonly string[] {
  const path = join(SOURCE, name);
  if (statSync(path).isFile()) return [path];
  const entries = readdirSync(path, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return files.map((entry) => join(entry.parentPath, entry.name)).sort();
}

/** Returns an empty string if the image does not exist. */
function imageId(tag: string): string {
  return run(builder, ['images', '--quiet', '--no-trunc', tag], { directory: SOURCE }).trim();
}

const tag =
  process.argv[process.argv.indexOf(LOCKED) + 1] ?? `localhost/matrixkv:${manifest.version}`;
const stamp = join(KEPT, `${builder}.built`);
const sources = hashSources();
if (existsSync(stamp) && readFileSync(stamp, 'utf8') === `${sources} ${imageId(tag)}`) {
  say(`${tag} is up to date`);
  process.exit();
}
const base = baseImage();
say('Compiling');
const app = appImage(base);
say(`Building ${tag}`);
const images = { BUILD_IMAGE: app, RUNTIME_IMAGE: base };
const options = Object.entries(images).flatMap(([name, image]) => [
  '--build-arg',
  `${name}=${image}`,
]);
buildImage(tag, SOURCE, options);
writeFileSync(stamp, `${sources} ${imageId(tag)}`);
say(`${tag} is ready`);
