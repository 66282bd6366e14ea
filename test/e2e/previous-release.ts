// The release that the upgrade scenario starts from. Its image and chart come from Git history,
// and its own scripts build the image.

import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CHART_PATH, type Image, installChart, nameOf } from './chart.ts';
import { run, succeeds } from './command.ts';
import { step } from './progress.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const COMMIT = 'eb52e34b6a12456be265a3c7f473d3790b999574';

export const PREVIOUS_IMAGE: Image = {
  repository: 'localhost/matrixkv',
  version: `0.1.0-${COMMIT.slice(0, 7)}`,
};

/** For the options of the scenario. A shallow clone or a source archive lacks the commit. */
export async function needsHistory(): Promise<{ readonly skip?: string }> {
  if (await succeeds(['git', '-C', ROOT, 'cat-file', '-e', `${COMMIT}^{commit}`])) return {};
  return { skip: `This checkout lacks commit ${COMMIT.slice(0, 7)}: run git fetch --unshallow` };
}

/** False if the checkout lacks the release. Builds nothing if the image exists. */
export async function buildPreviousImage(signal: AbortSignal): Promise<boolean> {
  if ((await needsHistory()).skip !== undefined) return false;
  const name = nameOf(PREVIOUS_IMAGE);
  if (await succeeds(['docker', 'image', 'inspect', name])) return true;
  await step(`Building ${name}`, async () => {
    await using source = await extractSource();
    const options = { directory: source.path, signal };
    await run(['npm', 'ci', '--prefer-offline', '--no-audit'], options);
    // The version becomes the tag, which must not replace that of the current image.
    await run(['npm', 'pkg', 'set', `version=${PREVIOUS_IMAGE.version}`], options);
    await run(['npm', 'run', 'image'], options);
  });
  return true;
}

export async function installPreviousChart(): Promise<void> {
  await using source = await extractSource();
  await installChart(PREVIOUS_IMAGE, { chart: join(source.path, CHART_PATH) });
}

async function extractSource(): Promise<AsyncDisposable & { readonly path: string }> {
  const source = await mkdtempDisposable(join(tmpdir(), 'matrixkv-release-'));
  const archive = join(source.path, 'source.tar');
  await run(['git', '-C', ROOT, 'archive', '--output', archive, COMMIT]);
  await run(['tar', '--extract', '--file', archive, '--directory', source.path]);
  return source;
}
