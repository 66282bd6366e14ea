// Compiles `src` into `dist/`, which is what users install. npm runs this when it packs the package
// (including `npm install` from a git URL) and after `npm ci`. It is plain JavaScript because it
// must run on any Node version.

import { spawnSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const HOME = fileURLToPath(new URL('..', import.meta.url));
const LAST_OUTPUT = join(HOME, 'dist', 'commonjs', 'package.json');

/** Returns undefined if devDependencies are not installed, as after `npm ci --omit=dev`. */
function findCompiler() {
  try {
    const manifest = createRequire(import.meta.url).resolve('typescript/package.json');
    return join(dirname(manifest), 'bin', 'tsc');
  } catch {
    return undefined;
  }
}

function compile(compiler) {
  rmSync(join(HOME, 'dist'), { recursive: true, force: true });
  for (const args of [
    [compiler, '--project', join(HOME, 'tsconfig.build.json')],
    [compiler, '--project', join(HOME, 'tsconfig.commonjs.json')],
    [join(HOME, 'scripts', 'build-console.js')],
  ]) {
    const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
    if (status !== 0) return status ?? 1;
  }
  writeFileSync(LAST_OUTPUT, '{ "type": "commonjs" }\n');
  return 0;
}

const { npm_command: command, npm_lifecycle_event: event } = process.env;
const compiler = findCompiler();
if (event === 'prepare' && (command === 'pack' || command === 'publish')) {
  // `prepack` has just compiled the package.
} else if (command === 'exec' && existsSync(LAST_OUTPUT)) {
  // The first `npx mkv` in a clone prepares it again, with hidden output, but runs its sources.
} else if (compiler !== undefined && existsSync(join(HOME, 'src'))) {
  process.exitCode = compile(compiler);
} else if (event === 'prepack') {
  console.error('Building the package requires devDependencies: run `npm ci` first');
  process.exitCode = 1;
}
