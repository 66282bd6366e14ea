import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyspaceCoverage } from '../../../lib/api/follow-targets.ts';
import { must } from '../../../lib/kernel/assert.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import type { JsonObject } from '../../../lib/kernel/json-reader.ts';
import { type BackedUp, needsReconcile, settle } from '../../keyspace/backed-up.ts';
import { hasOnlyNewDetails, statusOf } from '../../keyspace/keyspace-status.ts';
import type { MatrixKVKeyspace } from '../../keyspace/resource.ts';
import { KINDS } from '../../kube/kube-client.ts';
import { conditionOf } from '../../model/world.ts';
import { withTimes } from '../../status/conditions.ts';
import { type Finding, no, yes } from '../../status/finding.ts';
import {
  at,
  backupOf,
  backupWorld,
  CONTINUOUS,
  mkvPodOf,
  objectOf,
  TLS,
  VOLUME,
  type World,
} from '../../testing/backup-worlds.ts';
import { clusterOf, MINUTE, NOW } from '../../testing/test-world.ts';
import { planBackup } from '../plan-backup.ts';
import { planContinuous } from '../plan-continuous.ts';
import type { BackupStatus, MatrixKVBackup, Success } from '../resources.ts';
import { keyspaceCoverageOf } from './keyspace-coverage.ts';
import { NOT_STARTED, type Report, readReports } from './read-report.ts';
import { Reports } from './reports.ts';
import { isKeyspaceMissing } from './saved-state.ts';

const FOLLOWER = backupOf('all', CONTINUOUS);
const DEPLOYMENT = must(planContinuous(backupWorld(FOLLOWER)).write, 'A Deployment');
const POD = mkvPodOf(DEPLOYMENT, { running: {} });
const READ_ONLY = { lagMs: 20_000, problem: 'EROFS: /mnt/backups is read-only' };
const TENANT = '6ns-team-a-app';

function saved(
  name: string,
  until: number,
  more: Partial<KeyspaceCoverage> = {},
): KeyspaceCoverage {
  const period = { from: NOW, gaplessFrom: NOW + MINUTE, until: NOW + until * MINUTE };
  return { name, lagMs: 3_000, period, ...more };
}

function following(...keyspaces: readonly KeyspaceCoverage[]): Report {
  return { state: 'following', keyspaces, hasPeriods: true };
}

function statusWith(report: Report, resource = FOLLOWER): BackupStatus {
  return planContinuous(backupWorld(resource, 60, { workload: DEPLOYMENT, pods: [POD], report }))
    .status;
}

const STATES: readonly (readonly [situation: string, Report, conditions: string])[] = [
  ['saves changes', following(saved('a', 9)), 'Following False'],
  ['has a read-only volume', following(saved('a', 9, READ_ONLY)), 'BackupFailed True'],
  ['never could write', following({ name: 'a', ...READ_ONLY, lagMs: 0 }), 'BackupFailed True'],
  ['meets an election', following(saved('a', 9, { problem: 'No leader' })), 'Following False'],
  ['hangs', following(saved('a', 9, { lagMs: 61_000 })), 'Lagging True'],
  ['takes its first backup', following({ name: 'a', lagMs: 9_000 }), 'Starting False'],
  ['cannot open its location', { state: 'failing', problem: 'Denied' }, 'BackupFailed True'],
  ['cannot be reached', { state: 'unreachable', problem: 'Timeout' }, 'NotReported Unknown'],
];

for (const [situation, report, expected] of STATES) {
  test(`a running pod that ${situation} has Ready and Stale ${expected}`, () => {
    const status = statusWith(report);
    const [ready, stale] = ['Ready', 'Stale'].map((type) => conditionOf({ status }, type));
    assert.equal(`${ready?.reason} ${stale?.status}`, expected);
  });
}

const GONE = { isMissing: true, lagMs: 0, problem: 'No such keyspace' };
const MISSING: readonly (readonly [string, Report, isDeleted: boolean, conditions: string])[] = [
  [
    'does not exist yet',
    { state: 'failing', problem: GONE.problem, isMissing: true },
    true,
    'KeyspaceNotFound True',
  ],
  ['was deleted', following(saved(TENANT, 9, GONE)), true, 'KeyspaceDeleted False'],
  ['was lost', following(saved(TENANT, 9, GONE)), false, 'KeyspaceNotFound True'],
];

for (const [situation, report, lacksKeyspaceResource, expected] of MISSING) {
  test(`a pooled backup whose keyspace ${situation} has ${expected}, and is not stalled`, () => {
    const resource = backupOf('all', { ...CONTINUOUS, keyspace: 'team-a/app' });
    const facts = { report, lacksKeyspaceResource, poolProcess: yes('Following', '') };
    const plan = planContinuous(backupWorld(resource, 60, facts));
    const [ready, stale, stalled] = ['Ready', 'Stale', 'Stalled'].map((type) =>
      conditionOf(plan, type),
    );
    assert.deepEqual([`${ready?.reason} ${stale?.status}`, stalled], [expected, undefined]);
  });
}

test('a lost keyspace is named, and the period is that of the others', () => {
  const status = statusWith(following(saved('a', 9), saved('lost', 2, READ_ONLY), saved('b', 8)));
  assert.equal(conditionOf({ status }, 'Ready')?.status, 'True');
  assert.match(
    conditionOf({ status }, 'Incomplete')?.message ?? '',
    /of lost are not saved: EROFS/,
  );
  assert.deepEqual(status.restorable, { from: at(0), gaplessFrom: at(1), until: at(8) });
});

test('the period of a backup ignores small steps, outlives its pod, and ends with its location', () => {
  const status = statusWith(following(saved('a', 9)));
  const resource = { ...FOLLOWER, status };
  assert.deepEqual(statusWith(following(saved('a', 9.5)), resource), status);
  assert.equal(statusWith(following(saved('a', 10)), resource).restorable?.until, at(10));
  assert.deepEqual(statusWith(NOT_STARTED, resource).restorable, status.restorable);
  const moved = backupOf('all', { ...CONTINUOUS, ...VOLUME }, status);
  assert.equal(statusWith(NOT_STARTED, moved).restorable, undefined);
});

test('an mkv without /coverage is judged by its lag metric', async () => {
  const stateWith = async (seconds: number): Promise<unknown> => {
    const text = `matrixkv_backup_follow_lag_seconds{keyspace="a"} ${seconds}\n`;
    const reportOf = await readReports(POD, async (url) =>
      url === 'http://[::1]:9090/metrics' ? { status: 200, text } : { status: 404, text: '' },
    );
    const status = statusWith(reportOf(''));
    return [conditionOf({ status }, 'Ready')?.reason, status.restorable];
  };
  assert.deepEqual(await stateWith(4.2), ['Following', undefined]);
  assert.deepEqual(await stateWith(90), ['Lagging', undefined]);
});

test('a response with an impossible time counts as no report', async () => {
  const text = JSON.stringify({ targets: [{ name: '', keyspaces: [saved('a', 1e12)] }] });
  const reportOf = await readReports(POD, async () => ({ status: 200, text }));
  assert.equal(reportOf('').state, 'unreachable');
});

test('a report outlasts a restart of its pod for two minutes, but no failure', (t) => {
  const clock = new SystemClock();
  const now = t.mock.method(clock, 'now', () => 0);
  const [reports, good] = [new Reports(clock), following(saved('a', 9))];
  reports.record(FOLLOWER, good);
  assert.equal(reports.record(FOLLOWER, NOT_STARTED), good);
  assert.equal(reports.record(FOLLOWER, following({ name: 'a', lagMs: 0 })), good);
  assert.equal(reports.get(backupOf('all', { ...CONTINUOUS, ...VOLUME })), undefined);
  now.mock.mockImplementation(() => 2 * MINUTE);
  assert.equal(reports.record(FOLLOWER, NOT_STARTED), NOT_STARTED);
  reports.record(FOLLOWER, good);
  assert.equal(reports.record(FOLLOWER, { state: 'failing', problem: 'Denied' }).state, 'failing');
});

test('a report that the operator cannot refresh stops counting after five minutes', (t) => {
  const clock = new SystemClock();
  const now = t.mock.method(clock, 'now', () => 0);
  const reports = new Reports(clock);
  reports.record(FOLLOWER, following(saved('a', 9)));
  const stateAt = (minutes: number): string | undefined => {
    now.mock.mockImplementation(() => minutes * MINUTE);
    return reports.get(FOLLOWER)?.state;
  };
  assert.deepEqual([stateAt(4), stateAt(5)], ['following', 'unreachable']);
});

/** A keyspace of another namespace, which has been ready since minute 30. */
function keyspaceOf(shown?: BackedUp, ready: Finding = yes('Available', '')): MatrixKVKeyspace {
  const metadata = { name: 'app', namespace: 'team-a' };
  const findings = { Ready: ready, ...(shown && { BackedUp: shown.finding }) };
  const conditions = withTimes(findings, { resource: FOLLOWER, now: NOW + 30 * MINUTE });
  const status = { conditions, ...(shown?.period && { restorable: shown.period }) };
  return { apiVersion: '', kind: '', metadata, spec: { cluster: 'kv/demo' }, status };
}

function coverageOf(
  backups: readonly MatrixKVBackup[],
  {
    report,
    shown,
    minutes = 60,
  }: { report?: Report; shown?: BackedUp | undefined; minutes?: number } = {},
): BackedUp | undefined {
  const [keyspace, now] = [keyspaceOf(shown), NOW + minutes * MINUTE];
  return keyspaceCoverageOf({ keyspace, backups, reportOf: () => report, now });
}

function scheduleOf(
  [from, until]: readonly [number, number],
  last: Partial<Success> = {},
  spec: JsonObject = {},
): MatrixKVBackup {
  const times = { completedAt: at(until), takenAt: at(until), oldestTakenAt: at(from) };
  const backup = backupOf('hourly', spec, {
    lastBackup: { job: 'run', name: 'b', ...times, ...last },
  });
  return { ...backup, status: planBackup(backupWorld(backup, until)).status };
}

function summary(coverage: BackedUp | undefined): unknown {
  return [coverage?.finding.reason, coverage?.period];
}

test('a keyspace says that no backup covers it, once the backups have been asked', () => {
  const other = backupOf('other', { ...CONTINUOUS, keyspace: 'app' });
  assert.deepEqual(summary(coverageOf([other])), ['NoBackup', undefined]);
  assert.equal(coverageOf([FOLLOWER]), undefined);
});

test('a keyspace shows its own period, and nothing of the location or of others', () => {
  const report = following(saved('neighbor', 59), saved(TENANT, 40, READ_ONLY));
  const coverage = coverageOf([FOLLOWER], { report });
  const period = { from: at(0), gaplessFrom: at(1), until: at(40) };
  assert.deepEqual(summary(coverage), ['BackupStale', period]);
  assert.doesNotMatch(JSON.stringify(coverage), /neighbor|mnt|EROFS/);
});

test('the period of a deleted keyspace expires with the window', () => {
  const shown = coverageOf([FOLLOWER], { report: following(saved(TENANT, 40)) });
  const after = (minutes: number) =>
    coverageOf([FOLLOWER], { report: following(), shown, minutes });
  assert.equal(after(7 * 60 + 20)?.period?.from, at(20));
  assert.equal(after(7 * 60 + 41)?.period, undefined);
});

test('a schedule covers a keyspace from the first backup that can hold it', () => {
  assert.deepEqual(summary(coverageOf([scheduleOf([0, 20])])), ['AwaitingFirstBackup', undefined]);
  const first = coverageOf([scheduleOf([0, 60])]);
  assert.deepEqual(summary(first), ['ScheduledBackup', { from: at(60), until: at(60) }]);
  const periodOf = (backup: MatrixKVBackup) => coverageOf([backup], { shown: first })?.period;
  assert.deepEqual(periodOf(scheduleOf([0, 120])), { from: at(60), until: at(120) });
  assert.deepEqual(periodOf(scheduleOf([120, 180])), { from: at(120), until: at(180) });
  const own = scheduleOf([0, 20], {}, { keyspace: 'team-a/app' });
  assert.deepEqual(coverageOf([own])?.period, { from: at(0), until: at(20) });
});

test('a schedule covers a read-only keyspace, but not with backups from before it was seen', () => {
  const waiting = keyspaceOf(undefined, no('ClusterNotFound', ''));
  const ready = no('ReadOnly', '');
  const found = {
    ready,
    full: no('SpaceAvailable', ''),
    backedUp: undefined,
    cluster: undefined,
    move: { place: {} },
  };
  const status = statusOf(found, { resource: waiting, now: NOW + 90 * MINUTE });
  const reasonWith = (until: number): string | undefined => {
    const [keyspace, backups] = [{ ...waiting, status }, [scheduleOf([0, until])]];
    return keyspaceCoverageOf({ keyspace, backups, reportOf: () => undefined, now: NOW })?.finding
      .reason;
  };
  assert.deepEqual([reasonWith(60), reasonWith(120)], ['AwaitingFirstBackup', 'ScheduledBackup']);
});

test('a backup that lacks a keyspace extends only the periods of the others', () => {
  const shown = coverageOf([scheduleOf([40, 60])]);
  const lacking = (...names: string[]): unknown => {
    const missing = { missingKeyspaces: names.slice(0, 10), missingKeyspaceCount: names.length };
    return summary(
      coverageOf([scheduleOf([40, 120], { incomplete: true, ...missing })], { shown }),
    );
  };
  assert.deepEqual(lacking(TENANT), ['BackupIncomplete', { from: at(40), until: at(60) }]);
  assert.deepEqual(lacking(...'abcdefghijk'), lacking(TENANT));
  assert.deepEqual(lacking(...'abcdefghij'), lacking('other'));
  assert.deepEqual(lacking('other'), ['ScheduledBackup', { from: at(40), until: at(120) }]);
});

for (const reason of ['KeyspaceLost', 'KeyspaceNotOpen']) {
  test(`later backups of the cluster do not cover a keyspace with the reason ${reason}`, () => {
    const keyspace = keyspaceOf(coverageOf([scheduleOf([40, 60])]), no(reason, ''));
    const after = (from: number, until: number): unknown => {
      const backups = [scheduleOf([from, until])];
      return summary(
        keyspaceCoverageOf({ keyspace, backups, reportOf: () => undefined, now: NOW }),
      );
    };
    assert.deepEqual(after(40, 60), ['ScheduledBackup', { from: at(40), until: at(60) }]);
    assert.deepEqual(after(60, 120), ['BackupIncomplete', { from: at(60), until: at(60) }]);
    assert.deepEqual(after(120, 180), ['BackupIncomplete', undefined]);
  });
}

test('a damaged backup covers only the keyspaces that are known to be intact', () => {
  const reasonWith = (...names: string[]): string | undefined => {
    const damaged = names.length > 0 && {
      damagedKeyspaces: names.slice(0, 10),
      damagedKeyspaceCount: names.length,
    };
    const lastVerification = { completedAt: at(50), damage: 'Corrupt', ...damaged };
    const backup = { ...FOLLOWER, status: { lastVerification } };
    return coverageOf([backup], { report: following(saved(TENANT, 59)) })?.finding.reason;
  };
  assert.deepEqual(
    [reasonWith(TENANT), reasonWith(), reasonWith('other')],
    ['BackupDamaged', 'BackupDamaged', 'ContinuousBackup'],
  );
  assert.deepEqual(
    [reasonWith(...'abcdefghij'), reasonWith(...'abcdefghijk')],
    ['ContinuousBackup', 'BackupDamaged'],
  );
});

test('damage no longer counts once verification is off, because nothing could clear it', () => {
  const lastVerification = { completedAt: at(50), damage: 'Corrupt' };
  const backup = backupOf('all', { ...CONTINUOUS, verifyEvery: '0s' }, { lastVerification });
  const coverage = coverageOf([backup], { report: following(saved(TENANT, 59)) });
  assert.equal(coverage?.finding.reason, 'ContinuousBackup');
});

test('several backups add up to one period', () => {
  const monthly = scheduleOf([-900, 20], {}, { keyspace: 'team-a/app' });
  const coverage = coverageOf([monthly, FOLLOWER], { report: following(saved(TENANT, 59)) });
  const period = { from: at(-900), gaplessFrom: at(1), until: at(59) };
  assert.deepEqual(summary(coverage), ['ContinuousBackup', period]);
});

test('a period that advances is written once in five minutes, and a failure at once', () => {
  const after = (minutes: number, more = {}): BackedUp | undefined =>
    coverageOf([FOLLOWER], { report: following(saved(TENANT, 40 + minutes, more)) });
  const keyspace = keyspaceOf(after(0));
  assert.deepEqual(settle(keyspace, after(3)), after(0));
  assert.deepEqual(settle(keyspace, undefined), after(0));
  assert.deepEqual(settle(keyspace, after(5)), after(5));
  assert.equal(needsReconcile(keyspace, after(5)), false);
  assert.equal(hasOnlyNewDetails(keyspaceOf(after(5)), keyspace), true);
  assert.equal(needsReconcile(keyspace, after(0, READ_ONLY)), true);
  assert.equal(hasOnlyNewDetails(keyspaceOf(after(5, READ_ONLY)), keyspace), false);
});

test('backups of one location prune only their own, or nothing while mkv cannot tell them apart', () => {
  const [hourly, monthly] = [backupOf('hourly', VOLUME), backupOf('monthly', VOLUME)];
  const planWith = (clusterVersion: number, other: MatrixKVBackup): unknown => {
    const facts = { cluster: clusterOf({}, { clusterVersion }), siblings: [hourly, other] };
    const plan = planBackup(backupWorld(hourly, 0, facts));
    const [{ args, env }] = Object(plan.write).spec.jobTemplate.spec.template.spec.containers;
    assert.deepEqual(env.at(-1), { name: 'MKV_SCHEDULE', value: 'hourly' });
    return [args.includes('--keep=7'), conditionOf(plan, 'PruningPaused')?.reason];
  };
  assert.deepEqual(planWith(18, monthly), [true, undefined]);
  assert.deepEqual(planWith(17, monthly), [false, 'SharedLocation']);
  assert.deepEqual(planWith(17, backupOf('monthly', {})), [true, undefined]);
  assert.deepEqual(planWith(17, backupOf('all', { ...VOLUME, ...CONTINUOUS })), [true, undefined]);
});

test('a continuous backup goes on without a lag alert after its MatrixKVKeyspace is deleted', () => {
  const resource = backupOf('all', { ...CONTINUOUS, keyspace: 'app' });
  const cluster = clusterOf({}, { clusterVersion: 18, tls: TLS });
  const planWith = (facts: Partial<World>) =>
    planContinuous(backupWorld(resource, 60, { cluster, ...facts }));
  assert.equal(planWith({}).write, undefined);
  const older = clusterOf({}, { clusterVersion: 17, tls: TLS });
  assert.equal(planWith({ cluster: older, workload: DEPLOYMENT }).write, undefined);

  const { write: workload } = planWith({ workload: DEPLOYMENT });
  const { selector, template } = Object(workload).spec;
  assert.deepEqual(selector, Object(DEPLOYMENT).spec.selector);
  const { targets } = JSON.parse(template.metadata.annotations['matrixkv.io/targets']);
  assert.partialDeepStrictEqual(targets, [{ keyspaces: ['app'], allowMissing: true, keep: 7 }]);
  const reasonsWith = (report: Report): unknown => {
    const plan = planWith({
      workload,
      pods: [POD],
      report,
      lacksKeyspaceResource: isKeyspaceMissing(report),
    });
    return ['Ready', 'Stale', 'Orphaned'].map((type) => conditionOf(plan, type)?.reason).join(' ');
  };
  assert.equal(reasonsWith(following(saved('app', 9))), 'Following Following AdminCertificate');
  assert.equal(
    reasonsWith(following(saved('app', 9, GONE))),
    'KeyspaceDeleted KeyspaceDeleted AdminCertificate',
  );

  const tenant = { ...objectOf(KINDS.keyspace, 'app'), spec: { cluster: 'demo' } };
  const returned = JSON.stringify(planWith({ workload, tenant }).write);
  assert.deepEqual([/"app-etcd"/.test(returned), /demo-operator/.test(returned)], [true, false]);
});

test('the period of a deleted keyspace outlives a restart of the pod, and ends with its backups', () => {
  const resource = { ...FOLLOWER, status: statusWith(following(saved('a', 9))) };
  const periodAt = (minutes: number, report: Report) =>
    planContinuous(backupWorld(resource, minutes, { workload: DEPLOYMENT, pods: [POD], report }))
      .status.restorable;
  const restarted = following({ name: 'a', ...GONE });
  assert.deepEqual(periodAt(60, restarted), resource.status.restorable);
  assert.equal(periodAt(7 * 60 + 10, restarted), undefined);
  assert.equal(
    periodAt(60, { state: 'failing', problem: GONE.problem, isMissing: true }),
    undefined,
  );
});
