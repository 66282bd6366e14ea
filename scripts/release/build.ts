// Builds each artifact of a release.

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../build-image-base.ts';
import { ARTIFACTS, type Architecture, CHECKSUMS, SBOMS, VERSION } from './artifacts.ts';
import { addArchitectures } from './image-index.ts';
import { renderInstallManifest } from './install-manifest.ts';

export interface Build {
  /** A disposable copy of the repository, which the build changes. */
  readonly source: string;
  readonly output: string;
  readonly imageRepository: string;
  readonly sourceUrl?: string | undefined;
  readonly programs: Readonly<Record<'helm' | 'skopeo' | 'syft', string>>;
}

const CHART = 'deploy/helm/matrixkv-operator';
const DEFAULT_REPOSITORY = 'matrixkv/matrixkv';
const FILES_WITH_REPOSITORY = [
  `${CHART}/values.yaml`,
  'deploy/compose/docker-compose.yml',
  'deploy/examples/backup/verify.yaml',
  'docs/operate/kubernetes-security.md',
];
/** The manual, and the files that its commands use. */
const MANUAL = ['*.md', 'LICENSE', 'docs', 'deploy', 'examples', 'proto'];

export function buildArtifacts(build: Build): void {
  setImageRepository(build);
  setSourceUrl(build);
  for (const [file, step] of [
    [ARTIFACTS.chart, packChart],
    [ARTIFACTS.manifest, writeManifest],
    [ARTIFACTS.manual, packManual],
    [ARTIFACTS.package, packPackage],
    [ARTIFACTS.image, buildImage],
    [SBOMS.amd64, () => writeSbom(build, 'amd64')],
    [SBOMS.arm64, () => writeSbom(build, 'arm64')],
    [CHECKSUMS, writeChecksums],
  ] as const) {
    console.log(`Building ${file}`);
    step(build);
  }
}

function setImageRepository({ source, imageRepository }: Build): void {
  for (const file of FILES_WITH_REPOSITORY) {
    const text = readFileSync(join(source, file), 'utf8');
    if (!text.includes(DEFAULT_REPOSITORY)) throw new Error(`${file} lacks ${DEFAULT_REPOSITORY}`);
    writeFileSync(join(source, file), text.replaceAll(DEFAULT_REPOSITORY, imageRepository));
  }
}

/** npm accepts provenance only from the repository that the package names. */
export function setSourceUrl({ source, sourceUrl }: Pick<Build, 'source' | 'sourceUrl'>): void {
  if (sourceUrl === undefined) return;
  const file = join(source, 'package.json');
  const repository = { type: 'git', url: `git+${sourceUrl}.git` };
  const manifest = { ...JSON.parse(readFileSync(file, 'utf8')), repository };
  writeFileSync(file, `${JSON.stringify(manifest, undefined, 2)}\n`);
}

function packChart({ source, output, programs }: Build): void {
  const versions = ['--version', VERSION, '--app-version', VERSION];
  run(programs.helm, ['package', join(source, CHART), ...versions], { directory: output });
}

function writeManifest({ output, programs }: Build): void {
  const text = renderInstallManifest({ helm: programs.helm, chart: join(output, ARTIFACTS.chart) });
  writeFileSync(join(output, ARTIFACTS.manifest), text);
}

function packManual({ source, output }: Build): void {
  // In a clone, the examples belong to the root package, which is not in the archive.
  writeFileSync(join(source, 'examples/package.json'), '{ "type": "module" }\n');
  const options = ['--create', '--gzip', '--owner=0', '--group=0', '--mode=go-w'];
  const file = join(output, ARTIFACTS.manual);
  run('tar', [...options, '--file', file, ...globSync(MANUAL, { cwd: source })], {
    directory: source,
  });
}

function packPackage({ source, output }: Build): void {
  run('npm', ['ci', '--prefer-offline', '--loglevel=error'], { directory: source });
  run('npm', ['pack', '--loglevel=error', '--pack-destination', output], { directory: source });
}

/** Builds the image as the end-to-end tests do, so that users get what was tested. */
function buildImage({ source, output, imageRepository, programs }: Build): void {
  const image = `${imageRepository}:${VERSION}`;
  const saved = join(source, 'image.tar');
  run('npm', ['run', 'image', '--', image], { directory: source });
  run('docker', ['save', '--output', saved, image], { directory: source });
  const layout = join(source, 'image.oci');
  const copy = ['copy', `docker-archive:${saved}`, `oci:${layout}:${image}`];
  // A local build has no signature to verify.
  run(programs.skopeo, ['--insecure-policy', ...copy], { directory: output });
  addArchitectures(layout);
  const contents = ['oci-layout', 'index.json', 'blobs'];
  const options = ['--create', '--owner=0', '--group=0', '--file', join(output, ARTIFACTS.image)];
  run('tar', [...options, ...contents], { directory: layout });
}

/** The image contains the npm package's code and dependencies, so one list covers both. */
function writeSbom(build: Build, architecture: Architecture): void {
  const { source, output, imageRepository, programs } = build;
  // Syft scans one architecture at a time.
  const single = join(source, `image.${architecture}`);
  const copy = ['copy', '--preserve-digests', `oci-archive:${ARTIFACTS.image}`, `oci:${single}`];
  const choice = ['--insecure-policy', '--override-arch', architecture];
  run(programs.skopeo, [...choice, ...copy], { directory: output });
  const scan = ['scan', `oci-dir:${single}`, `--output=spdx-json=${SBOMS[architecture]}`];
  const subject = ['--source-name', imageRepository, '--source-version', VERSION];
  // Syft would list the test manifests of dependencies, and BusyBox's gzip, as packages.
  const ignored = ['benchmarks/**', 'test/fixtures/**', 'bin/gzip'];
  const excludes = ignored.map((path) => `--exclude=**/${path}`);
  const syft = ['SYFT_CHECK_FOR_APP_UPDATE=false', programs.syft];
  run('env', [...syft, ...scan, ...subject, ...excludes], { directory: output });
}

function writeChecksums({ output }: Build): void {
  const sums = run('sha256sum', Object.values(ARTIFACTS), { directory: output });
  writeFileSync(join(output, CHECKSUMS), sums);
}
