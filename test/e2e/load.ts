// The checks of every scenario. After a disruption under load, the cluster must become healthy,
// all responses must be linearizable, and every acknowledged key must exist.

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { Image } from './chart.ts';
import { assertNoOperatorCrash } from './crashes.ts';
import { isProtected, NAME, NAMESPACE, untilWhole, wholeDatabase } from './database.ts';
import { saveEvidence } from './evidence.ts';
import { LoadPod, type LoadPodOptions } from './load-pod.ts';
import type { MarkersReport } from './markers.ts';
import { readSession } from './session.ts';
import { attribute } from './timeline.ts';
import { ACCESS, authorizeLoad } from './tls-checks.ts';

const HEAL_MS = 240_000;

interface Verdict {
  readonly verdict: string;
  readonly answered: number;
  readonly longestSilenceSeconds: number;
}

export interface Surroundings {
  /** The Node that runs the load. Scenarios must not stop it. */
  readonly loadMachine: string;
  /** Adds a measurement to the test report. */
  readonly tell: (figure: string) => void;
}

export interface LoadOptions {
  readonly context: TestContext;
  /** The clients that must not see a failed operation. The HTTP client never retries. */
  readonly noFailuresAt?: readonly ('http' | 'library')[];
  /** Provides the cluster; by default the shared one. */
  readonly setUp?: () => Promise<void>;
  /** The image of the clients; by default the current one. */
  readonly image?: Image;
}

export async function underLoad(
  { context, noFailuresAt = [], setUp = wholeDatabase, image = readSession().image }: LoadOptions,
  act: (surroundings: Surroundings) => Promise<void>,
): Promise<void> {
  const tell = (figure: string): void => context.diagnostic(figure);
  await withEvidence(context, async () => {
    await setUp();
    const load = await startLoad((await isProtected()) ? 'https' : 'http', { image });
    const start = performance.now();
    await act({ loadMachine: load.machine, tell });
    await untilWhole(HEAL_MS);
    tell(`duration until healthy: ${seconds(performance.now() - start)}`);
    await finishLoad(load, { context, noFailuresAt });
  });
}

/** Starts a load on the shared cluster. Over HTTPS it authenticates as its service account. */
export async function startLoad(
  scheme: 'http' | 'https',
  options: Partial<Pick<LoadPodOptions, 'name' | 'image' | 'verifyOptions'>> = {},
): Promise<LoadPod> {
  if (scheme === 'https') await authorizeLoad();
  return await LoadPod.start({
    namespace: NAMESPACE,
    service: `${scheme}://${NAME}:8080`,
    image: readSession().image,
    ...(scheme === 'https' && { access: ACCESS }),
    ...options,
  });
}

/** Saves diagnostics if `act` fails, or the operator has crashed meanwhile. */
export async function withEvidence(
  context: TestContext,
  act: () => Promise<unknown>,
): Promise<void> {
  const start = Date.now();
  try {
    await act();
    await assertNoOperatorCrash(start);
  } catch (error) {
    await saveEvidence(`${readSession().evidence}/${context.name.replaceAll(/\W+/g, '-')}`);
    throw error;
  }
}

/** Stops the load and checks its reports. Resolves with the number of acknowledged keys. */
export async function finishLoad(
  load: LoadPod,
  { context, noFailuresAt = [] }: Pick<LoadOptions, 'context' | 'noFailuresAt'>,
): Promise<number> {
  const markers = await judge(load, (figure) => context.diagnostic(figure));
  for (const client of noFailuresAt) {
    const { failures, lastFailure } = markers[client];
    assert.equal(failures, 0, `Operations failed at the ${client} client, last: ${lastFailure}`);
  }
  await load.remove();
  return markers.http.acknowledged + markers.library.acknowledged;
}

async function judge(load: LoadPod, tell: Surroundings['tell']): Promise<MarkersReport> {
  const verify = await load.finish<Verdict>('verify');
  const markers = await load.finish<MarkersReport>('markers');
  const { http, library } = markers;
  const outages = [
    `${seconds(library.longestOutageMs)} at the library (${library.failures} failed)`,
    `${seconds(http.longestOutageMs)} over HTTP (${http.failures} failed)`,
    `${seconds(verify.longestSilenceSeconds * 1_000)} for all checking clients`,
  ];
  tell(`longest outage: ${outages.join(', ')}`);
  for (const outage of library.outages) tell(attribute('the library', outage));
  for (const outage of http.outages) tell(attribute('HTTP', outage));
  tell(`checked: ${verify.answered} responses, ${http.acknowledged + library.acknowledged} keys`);
  assert.equal(verify.verdict, 'linearizable', JSON.stringify(verify));
  assert.equal(markers.lost, 0, `Acknowledged and lost: ${markers.firstLost.join(', ')}`);
  assert.ok(http.acknowledged > 0, `No key was written over HTTP: ${http.lastFailure}`);
  assert.ok(library.isServed, `The client library did not recover: ${library.lastFailure}`);
  return markers;
}

export function seconds(milliseconds: number): string {
  return `${(milliseconds / 1_000).toFixed(1)} s`;
}
