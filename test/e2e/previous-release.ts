// The releases that upgrade scenarios start from. Their images and charts come from Git history,
// and their own scripts build the images.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { extractSource } from '../harness/release-source.ts';
import { CHART_PATH, type Image, installChart, nameOf, purgeChart } from './chart.ts';
import { run, succeeds } from './command.ts';
import { createDatabase, deleteDatabase, type Variant } from './database.ts';
import { step } from './progress.ts';
import type { ScenarioName } from './scenarios.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

export interface Release {
  readonly commit: string;
  readonly image: Image;
  readonly scenarios: readonly ScenarioName[];
}

/** The first release with an operator. */
export const FIRST_RELEASE = releaseAt('0.1.0', 'eb52e34b6a12456be265a3c7f473d3790b999574', [
  'from-first-release',
]);
/** The last release that merged a pod template as src/operator/objects/legacy-merge.ts does. */
export const LEGACY_MERGE_RELEASE = releaseAt('0.1.0', 'c3fd86d82db2f5761d99049a495b771ffd91612e', [
  'off-volume',
]);
export const LAST_RELEASE = releaseAt('0.2.0', '208e9529bc068b133a2c8b0ccc30445d835a3c2f', [
  'from-release',
]);

function releaseAt(version: string, commit: string, scenarios: readonly ScenarioName[]): Release {
  const image = { repository: 'localhost/matrixkv', version: `${version}-${commit.slice(0, 7)}` };
  return { commit, image, scenarios };
}

/** For the options of a scenario. A shallow clone or a source archive lacks the commit. */
export async function needsHistory({ commit }: Release): Promise<{ readonly skip?: string }> {
  if (await succeeds(['git', '-C', ROOT, 'cat-file', '-e', `${commit}^{commit}`])) return {};
  return { skip: `This checkout lacks commit ${commit.slice(0, 7)}: run git fetch --unshallow` };
}

/** Returns the names of the images that these scenarios need, and builds the missing ones. */
export async function buildReleaseImages(
  scenarios: readonly ScenarioName[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const names: string[] = [];
  for (const release of [FIRST_RELEASE, LEGACY_MERGE_RELEASE, LAST_RELEASE]) {
    const isNeeded = release.scenarios.some((name) => scenarios.includes(name));
    if (!isNeeded || (await needsHistory(release)).skip !== undefined) continue;
    await buildImage(release, signal);
    names.push(nameOf(release.image));
  }
  return names;
}

async function buildImage(release: Release, signal: AbortSignal): Promise<void> {
  const name = nameOf(release.image);
  if (await succeeds(['docker', 'image', 'inspect', name])) return;
  await step(`Building ${name}`, async () => {
    await using source = await extractSource(release.commit);
    const options = { directory: source.path, signal };
    await run(['npm', 'ci', '--prefer-offline', '--no-audit'], options);
    // The version becomes the tag, which must not replace that of the current image.
    await run(['npm', 'pkg', 'set', `version=${release.image.version}`], options);
    await run(['npm', 'run', 'image'], options);
  });
}

/** Replaces the chart, the CRDs and the shared cluster with those of a release. */
export async function installRelease(release: Release, variant: Variant): Promise<void> {
  await deleteDatabase();
  await purgeChart();
  await using source = await extractSource(release.commit);
  await installChart(release.image, { chart: join(source.path, CHART_PATH) });
  await createDatabase({ ...variant, image: release.image });
}
