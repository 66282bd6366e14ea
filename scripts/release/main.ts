// `npm run release`: checks its input, and builds the artifacts from a fresh copy of HEAD.

import { cpSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { findProgram } from '../../test/harness/programs.ts';
import { extractSource } from '../../test/harness/release-source.ts';
import { run } from '../build-image-base.ts';
import { VERSION } from './artifacts.ts';
import { buildArtifacts } from './build.ts';

interface Options {
  readonly imageRepository: string;
  readonly sourceUrl?: string;
  readonly output: string;
}

const IN_CHECKOUT = { directory: join(import.meta.dirname, '../..') };
/** containerd imports an archive under its literal name, so the registry cannot be implicit. */
const REPOSITORY =
  /^(?:localhost|[a-z\d-]+(?:\.[a-z\d-]+)+|[a-z\d-]+(?=:))(?::\d+)?(?:\/[a-z\d]+(?:(?:\.|__?|-+)[a-z\d]+)*)+$/;

const program = new Command('npm run release --')
  .description('Builds the artifacts of the current commit into one folder. It publishes nothing.')
  .requiredOption(
    '--image-repository <REGISTRY/NAME>',
    'where Kubernetes will find the image; localhost/matrixkv for a trial on kind',
    parseRepository,
  )
  .option('--source-url <https://github.com/OWNER/NAME>', 'the repository that the package names')
  .option('--output <folder>', 'a new or empty folder', 'release')
  .parse();

// Ctrl-C fails the running step. This process stays to remove its temporary files.
process.on('SIGINT', () => {});
try {
  await release(program.opts<Options>());
} catch (error) {
  program.error(`error: ${error instanceof Error ? error.message : error}`);
}

async function release({ output, ...names }: Options): Promise<void> {
  // npm runs scripts in the package's root, and keeps the user's directory in INIT_CWD.
  const folder = resolve(process.env['INIT_CWD'] ?? '', output);
  if (existsSync(folder) && readdirSync(folder).length > 0)
    throw new Error(`${folder} is not empty: choose another folder with --output`);
  const programs = { helm: pathOf('helm'), skopeo: pathOf('skopeo'), syft: pathOf('syft') };
  run('docker', ['version'], IN_CHECKOUT);
  checkCommit();
  mkdirSync(folder, { recursive: true });

  await using source = await extractSource('HEAD');
  // A failed build must not leave a part of a release in the folder.
  const staging = join(source.path, 'release');
  mkdirSync(staging);
  buildArtifacts({ source: source.path, output: staging, ...names, programs });
  cpSync(staging, folder, { recursive: true });
  console.log([`MatrixKV ${VERSION} is in ${folder}:`, ...readdirSync(folder)].join('\n  '));
}

function parseRepository(text: string): string {
  if (REPOSITORY.test(text)) return text;
  throw new InvalidArgumentError('Expected a registry and a name, in lowercase and without a tag.');
}

function pathOf(name: string): string {
  const { path, skip } = findProgram(name);
  if (path === undefined) throw new Error(String(skip));
  return path;
}

function checkCommit(): void {
  const { version } = JSON.parse(run('git', ['show', 'HEAD:package.json'], IN_CHECKOUT));
  if (version !== VERSION) throw new Error(`HEAD has version ${version}: commit ${VERSION} first`);
  if (run('git', ['status', '--porcelain'], IN_CHECKOUT) !== '')
    console.warn('warning: The release does not include your uncommitted changes');
}
