// The operator's entry point. By default two replicas run: the leader holds the Lease and
// reconciles, and the standby keeps its informer caches warm. A leader that loses the Lease exits,
// because work in flight could otherwise overlap with that of its successor.

import { type Clock, SystemClock } from '../lib/kernel/clock.ts';
import { SystemRandom } from '../lib/kernel/random.ts';
import { observeProgram, type ProgramObserver } from '../lib/telemetry/program-observer.ts';
import { ignoreStraySignals, STOP_SIGNALS } from '../lib/telemetry/signals.ts';
import { openStandardStreams } from '../lib/telemetry/standard-streams.ts';
import { readVersion } from '../lib/telemetry/version.ts';
import { BackupOperator } from './backup/backup-operator.ts';
import { type OperatorConfig, operatorHelp, parseOperatorConfig } from './config.ts';
import { Controller } from './controller.ts';
import { DatabaseClient } from './database/database-client.ts';
import { httpFetch } from './database/http-fetch.ts';
import { KeyspaceOperator } from './keyspace/keyspace-operator.ts';
import { connectApiServer } from './kube/api-server.ts';
import { findCredentials } from './kube/credentials.ts';
import { KINDS } from './kube/kube-client.ts';
import { formatKey, keyOf, parseKey } from './kube/object-key.ts';
import { DROPPED_LOG_LINES, LOOP_DELAY, OPERATOR_METRICS } from './metrics.ts';
import { advanceMove } from './move/advance-move.ts';
import { Watches } from './observe/watches.ts';
import { EventRecorder } from './runtime/event-recorder.ts';
import { Health, startHealthServer } from './runtime/health.ts';
import { LeaderLease } from './runtime/leader-lease.ts';
import { WorkQueue } from './runtime/work-queue.ts';
import { StatusGauges } from './status/status-gauges.ts';

const CALL_MS = 10_000;
/** A signal can arrive several times, such as from the terminal and from npm. */
const DUPLICATE_SIGNAL_MS = 1_000;

async function run(config: OperatorConfig, program: ProgramObserver): Promise<void> {
  const clock = new SystemClock();
  const random = new SystemRandom();
  const { observer } = program;
  const stopped = stopRequested(clock);
  observer.metrics.gauge('matrixkv_operator_build_info', 1, { version: await readVersion() });
  const api = connectApiServer({ clock, timeoutMs: CALL_MS, credentials: findCredentials() });
  const common = { clock, random, observer };
  const { mayReadNodes, watchNamespaces: namespaces } = config;

  const lease = new LeaderLease({
    ...common,
    api,
    lease: config.lease,
    identity: config.lease.identity,
    onLost: (why) => die(`Lost the leader Lease: ${why}`),
  });
  const gauges = new StatusGauges(program.observer.metrics);
  const queue: WorkQueue = new WorkQueue({
    ...common,
    work: async (text) => {
      const key = parseKey(text);
      const { status, requeueAfterMs, node } = await controller.reconcile(key);
      gauges.update(key, status);
      if (node !== undefined) keyspaces.checkCluster(key, node);
      if (requeueAfterMs !== undefined) queue.addAfter(text, requeueAfterMs);
    },
  });
  const watches = new Watches({
    ...common,
    api,
    namespaces,
    mayReadNodes,
    // The standby watches too, so that it can take over immediately.
    onChange: (key) => {
      if (lease.isLeader) queue.add(formatKey(key));
    },
    onClusterChange: (cluster, _change, previous) => {
      backups.clusterChanged(keyOf(cluster));
      keyspaces.clusterChanged({ cluster, previous });
    },
  });
  const events = new EventRecorder({ ...common, api, identity: config.lease.identity });
  const fetch = httpFetch(clock);
  const database = new DatabaseClient(fetch);
  const controller = new Controller({
    ...common,
    ...config,
    kube: api,
    caches: watches,
    events,
    database,
  });
  const backups: BackupOperator = new BackupOperator({
    ...common,
    ...config,
    api,
    namespaces,
    events,
    gauges,
    fetch,
    onChange: (cluster, keyspace) => keyspaces.backupsChanged(cluster, keyspace),
  });
  const keyspaces = new KeyspaceOperator({
    ...common,
    api,
    namespaces,
    events,
    database,
    gauges,
    readCluster: (key) => watches.get(KINDS.cluster, key),
    observeCluster: (key) => controller.observe(key),
    requeueCluster: (key) => queue.add(formatKey(key)),
    backedUpOf: (resource) => backups.backedUpOf(resource),
    advanceMove: (input) => advanceMove(input, { ...config, kube: api, database }),
  });
  const health = new Health({ clock, observer, caches: watches.caches, lease });
  const server = await startHealthServer({
    ...config.http,
    isLive: () => health.isLive(),
    isReady: () => health.isReady(),
    metricsText: () => {
      queue.publishGauges();
      return program.metricsText();
    },
  });

  const working = watches.start().then(async () => {
    observer.log.info({ namespaces }, 'Informer caches are synced; waiting for the leader Lease');
    if (!(await lease.acquire())) return;
    for (const key of watches.clusters()) queue.add(formatKey(key));
    backups.start();
    keyspaces.start();
  });
  await Promise.race([stopped, working.then(() => stopped)]);
  observer.log.info({}, 'Shutting down');
  // Release the Lease only after the queue has stopped, so that no two replicas act at once.
  await Promise.all([queue.close(), backups.close(), keyspaces.close()]);
  await lease.close();
  await Promise.all([events.close(), watches.close(), server.close()]);
  health.close();
  api.close();
  program.close();
}

/** Resolves on a stop signal. Without a handler, PID 1 would ignore it. */
function stopRequested(clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const onSignal = (signal: NodeJS.Signals): void => {
      clock.after(DUPLICATE_SIGNAL_MS, () => process.off(signal, onSignal));
      resolve();
    };
    for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  });
}

/** Prints the reason as the last line of output and exits. */
function die(reason: unknown, code = 1): never {
  const text = reason instanceof Error ? (reason.stack ?? reason.message) : String(reason);
  return streams.exit(code, text);
}

ignoreStraySignals();
const streams = openStandardStreams();
const argv = process.argv.slice(2);
if (argv.includes('--help') || argv.includes('-h')) {
  process.stdout.write(operatorHelp());
  process.exit(0);
}
let config: OperatorConfig;
try {
  config = parseOperatorConfig(argv, process.env);
} catch (error) {
  die(error instanceof Error ? error.message : error, 2);
}
const program = observeProgram({
  level: config.logLevel,
  format: 'auto',
  fields: { operator: config.lease.identity },
  metrics: OPERATOR_METRICS,
  loopDelayMetric: LOOP_DELAY,
  droppedLinesMetric: DROPPED_LOG_LINES,
  output: streams.stdout,
});
process.on('uncaughtException', (error) => die(error));
process.on('unhandledRejection', (error) => die(error));
run(config, program).then(
  () => streams.exit(0),
  (error: unknown) => die(error),
);
