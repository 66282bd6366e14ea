// `npm run e2e`: gets a Kubernetes cluster, installs MatrixKV from its chart, and runs each
// scenario in a separate process. It removes what it created, however the run ends.

import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { until } from '../harness/until.ts';
import { UsageError } from '../harness/usage-error.ts';
import { installChart } from './chart.ts';
import { succeeds } from './command.ts';
import { saveEvidence } from './evidence.ts';
import { type EndToEndOptions, HELP, readOptions } from './options.ts';
import { buildReleaseImages } from './previous-release.ts';
import { say, step } from './progress.ts';
import { CORE, fileOf } from './scenarios.ts';
import { type Session, sessionVariable } from './session.ts';
import { findPlace, prepare } from './set-up.ts';

const EXIT = { good: 0, bad: 1, usage: 2, interrupted: 130 } as const;
/** Ends a scenario that hangs. On two slow cores, twenty control planes start in 15 minutes. */
const SCENARIO_MS = 1_800_000;
const PROXY_MS = 10_000;

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    say(stop.signal.aborted ? 'Already stopping; cleaning up ...' : 'Stopping ...');
    stop.abort();
  });
}

try {
  const options = readOptions(process.argv.slice(2));
  if (options === 'help') process.stdout.write(HELP);
  else process.exitCode = await runEndToEnd(options);
} catch (error) {
  if (stop.signal.aborted) process.exitCode = EXIT.interrupted;
  else {
    console.error(`e2e: ${error instanceof Error ? error.message : error}`);
    process.exitCode = error instanceof UsageError ? EXIT.usage : EXIT.bad;
  }
}

async function runEndToEnd(options: EndToEndOptions): Promise<number> {
  await using undo = new AsyncDisposableStack();
  const { signal } = stop;
  if (options.isPreparation) {
    await prepare({ undo, signal });
    await buildReleaseImages(CORE, signal);
    return EXIT.good;
  }
  const place = await findPlace({ options, undo, signal });
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-e2e-'));
  try {
    await step('Installing the chart', () => installChart(place.image, { signal }));
    const api = join(directory, 'api');
    undo.defer(await serveApi(api));
    const session = { ...place, api, evidence: directory, enduranceMs: options.enduranceMs };
    const hasPassed = await runScenarios(options, session);
    signal.throwIfAborted();
    if (!hasPassed) return EXIT.bad;
    await rm(directory, { recursive: true }); // It contains no diagnostics.
    return EXIT.good;
  } catch (error) {
    await saveEvidence(join(directory, 'end'));
    throw error;
  }
}

/** Runs `kubectl proxy` on a Unix socket that only this user can open. */
async function serveApi(socket: string): Promise<() => void> {
  const proxy = spawn('kubectl', ['proxy', '--unix-socket', socket], {
    stdio: 'ignore',
    detached: true,
  });
  proxy.on('error', () => {}); // The wait below reports the failure.
  const what = 'kubectl proxy listens';
  await until({ what, withinMs: PROXY_MS }, async () =>
    (await succeeds(['test', '-S', socket])) ? '' : socket,
  );
  return () => {
    proxy.kill();
  };
}

/** Returns whether all scenarios passed. */
async function runScenarios(options: EndToEndOptions, session: Session): Promise<boolean> {
  say(`Testing ${options.scenarios.join(', ')}`);
  let failures = 0;
  const results = run({
    files: options.scenarios.map(fileOf),
    concurrency: 1,
    timeout: options.scenarios.includes('endurance')
      ? options.enduranceMs + 3 * SCENARIO_MS
      : SCENARIO_MS,
    signal: stop.signal,
    env: { ...process.env, ...sessionVariable(session) },
  });
  results.on('test:fail', () => {
    failures += 1;
  });
  for await (const text of results.compose(spec)) process.stdout.write(text);
  return failures === 0;
}
