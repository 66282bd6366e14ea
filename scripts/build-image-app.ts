// Builds the image's /app in the given directory: the compiled JavaScript, the bundled operator and
// console, and the runtime dependencies. The Dockerfile calls it, and so does build-image.ts where
// containers cannot reach a package registry.

import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Metafile } from 'esbuild';

const SOURCE = join(import.meta.dirname, '..');
/** Files that are needed at run time, such as the OpenAPI description and the version. */
const COPIED = ['LICENSE', 'bin', 'docs/openapi.yaml', 'package.json', 'proto'];
/** Bundled CommonJS packages call `require`, which an ES module does not define. */
const REQUIRE =
  "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);";
const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/;

function run(program: string, args: readonly string[], directory = SOURCE): void {
  const { status, error } = spawnSync(program, args, { cwd: directory, stdio: 'inherit' });
  if (error !== undefined) throw new Error(`Cannot start ${program}: ${error.message}`);
  if (status !== 0) throw new Error(`${program} ${args[0]} exited with code ${status}`);
}

async function compile(target: string): Promise<void> {
  const output = join(target, 'dist');
  rmSync(output, { recursive: true, force: true });
  const options = ['--project', 'tsconfig.build.json', '--declaration', 'false'];
  run(join(SOURCE, 'node_modules/.bin/tsc'), [...options, '--outDir', output]);
  rmSync(join(output, 'operator'), { recursive: true, force: true });
  const operator = await bundleOperator(join(output, 'operator'));
  run(process.execPath, ['scripts/build-console.js', join(output, 'console')]);
  recordPackages([operator, await analyzeConsole()], join(output, 'bundled'));
}

/** Bundles each operator program into one file, because its packages are only devDependencies. */
async function bundleOperator(directory: string): Promise<Metafile> {
  const manifest: { dependencies: Readonly<Record<string, string>> } = JSON.parse(
    readFileSync(join(SOURCE, 'package.json'), 'utf8'),
  );
  const { metafile } = await build({
    entryPoints: ['main', 'install-check'].map((name) => join(SOURCE, `src/operator/${name}.ts`)),
    outdir: directory,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    banner: { js: REQUIRE },
    external: Object.keys(manifest.dependencies),
    legalComments: 'eof',
    logLevel: 'warning',
    metafile: true,
  });
  return metafile;
}

async function analyzeConsole(): Promise<Metafile> {
  const entryPoints = [join(SOURCE, 'src/console/main.tsx')];
  return (await build({ entryPoints, bundle: true, write: false, metafile: true })).metafile;
}

/** Copies the manifest and license of each bundled package, so that scanners find it. */
function recordPackages(bundles: readonly Metafile[], directory: string): void {
  const inputs = bundles.flatMap((bundle) => Object.keys(bundle.inputs));
  for (const folder of new Set(inputs.flatMap((path) => PACKAGE_FOLDER.exec(path) ?? []))) {
    const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    for (const file of globSync('{package.json,LICEN*,[Ll]icen*,NOTICE*}', { cwd: folder })) {
      cpSync(join(folder, file), join(directory, `${name}@${version}`, file));
    }
  }
}

/** Keeps the packages of an earlier run if the lock file is unchanged. */
function installPackages(target: string): void {
  const lock = 'package-lock.json';
  const packages = join(target, 'node_modules');
  const isSame = existsSync(join(target, lock)) && isEqual(join(target, lock), join(SOURCE, lock));
  // npm writes the hidden lock file last, so it marks a complete installation.
  if (isSame && existsSync(join(packages, '.package-lock.json'))) return;
  rmSync(packages, { recursive: true, force: true });
  for (const name of [lock, '.npmrc']) cpSync(join(SOURCE, name), join(target, name));
  run('npm', ['ci', '--omit=dev', '--ignore-scripts', '--prefer-offline'], target);
}

function isEqual(file: string, other: string): boolean {
  return readFileSync(file).equals(readFileSync(other));
}

const [target] = process.argv.slice(2);
if (target === undefined)
  throw new Error('Missing the target directory: build-image-app.ts DIRECTORY');
mkdirSync(target, { recursive: true });
for (const name of COPIED) cpSync(join(SOURCE, name), join(target, name), { recursive: true });
await compile(target);
installPackages(target);
