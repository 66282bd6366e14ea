// The release that the upgrade scenario starts from. Its image and chart come from Git history,
// and its own script builds the image.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { extractSource } from '../harness/release-source.ts';
import { CHART_PATH, type Image, installChart, nameOf, purgeChart } from './chart.ts';
import { run, succeeds } from './command.ts';
import { createDatabase, deleteDatabase, untilTrue, type Variant } from './database.ts';
import { operatorPods } from './operator-pods.ts';
import { step } from './progress.ts';
import type { ScenarioName } from './scenarios.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const COMMIT = '208e9529bc068b133a2c8b0ccc30445d835a3c2f';
const SHORT_COMMIT = COMMIT.slice(0, 7);
const UPGRADE_MS = 120_000;

export const LAST_RELEASE: Image = {
  repository: 'localhost/matrixkv',
  version: `0.2.0-${SHORT_COMMIT}`,
};

/** For the options of a scenario. A shallow clone or a source archive lacks the commit. */
export async function needsHistory(): Promise<{ readonly skip?: string }> {
  if (await succeeds(['git', '-C', ROOT, 'cat-file', '-e', `${COMMIT}^{commit}`])) return {};
  return { skip: `This checkout lacks commit ${SHORT_COMMIT}: run git fetch --unshallow` };
}

/** Returns the names of the images that these scenarios need, and builds the missing ones. */
export async function buildReleaseImages(
  scenarios: readonly ScenarioName[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const isNeeded = scenarios.some((name) => name.startsWith('from-release'));
  if (!isNeeded || (await needsHistory()).skip !== undefined) return [];
  const name = nameOf(LAST_RELEASE);
  if (await succeeds(['docker', 'image', 'inspect', name])) return [name];
  await step(`Building ${name}`, async () => {
    await using source = await extractSource(COMMIT);
    const options = { directory: source.path, signal };
    await run(['npm', 'ci', '--prefer-offline', '--no-audit'], options);
    // The version becomes the tag, which must not replace that of the current image.
    await run(['npm', 'pkg', 'set', `version=${LAST_RELEASE.version}`], options);
    await run(['npm', 'run', 'image'], options);
  });
  return [name];
}

/** Replaces the chart, the CRDs and the shared cluster with those of the release. */
export async function installRelease(variant: Variant): Promise<void> {
  await deleteDatabase();
  await purgeChart();
  await using source = await extractSource(COMMIT);
  await installChart(LAST_RELEASE, { chart: join(source.path, CHART_PATH) });
  await createDatabase({ ...variant, image: LAST_RELEASE });
}

export async function upgradeOperator(image: Image): Promise<void> {
  const oldOperators = (await operatorPods()).map(({ metadata }) => metadata.name);
  await installChart(image);
  await untilTrue('the old operator is gone', {
    withinMs: UPGRADE_MS,
    problem: async () =>
      (await operatorPods())
        .map(({ metadata }) => metadata.name)
        .filter((name) => oldOperators.includes(name))
        .join(),
  });
}
