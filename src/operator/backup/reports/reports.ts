// The last report of each continuous backup, from which its status and those of its keyspaces are
// derived. It is kept in memory, because a status with every keyspace would change all the time.

import type { Clock } from '../../../lib/kernel/clock.ts';
import type { ObjectKey } from '../../kube/kube-client.ts';
import { formatKey, keyOf } from '../../kube/object-key.ts';
import { locationOf, type MatrixKVBackup } from '../resources.ts';
import type { Report } from './read-report.ts';

/** A report outlasts a restart of its pod, which would otherwise rewrite every keyspace twice. */
const GRACE_MS = 120_000;
/** A reconcile that keeps failing must not leave every keyspace reported as saved. */
const AGE_MS_MAX = 300_000;
const OUTDATED: Report = {
  state: 'unreachable',
  problem: 'the operator has not been able to ask the pod',
};

interface Entry {
  readonly subject: string;
  readonly report: Report;
  readonly at: number;
}

export class Reports {
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined if this operator has not asked the backup's pod yet. */
  get(backup: MatrixKVBackup): Report | undefined {
    const entry = this.#entryOf(backup);
    return entry && (this.#clock.now() - entry.at < AGE_MS_MAX ? entry.report : OUTDATED);
  }

  /** Returns the report that counts from now on. */
  record(backup: MatrixKVBackup, report: Report): Report {
    const [last, at] = [this.#entryOf(backup), this.#clock.now()];
    const isRecent = last?.report.state === 'following' && at - last.at < GRACE_MS;
    if (isRecent && isPreliminary(report, last.report)) return last.report;
    this.#entries.set(formatKey(keyOf(backup)), { subject: subjectOf(backup), report, at });
    return report;
  }

  forget(key: ObjectKey): void {
    this.#entries.delete(formatKey(key));
  }

  #entryOf(backup: MatrixKVBackup): Entry | undefined {
    const entry = this.#entries.get(formatKey(keyOf(backup)));
    return entry?.subject === subjectOf(backup) ? entry : undefined;
  }
}

/** A process that has just started has not read the periods from the location yet. */
function isPreliminary(report: Report, last: Report & { readonly state: 'following' }): boolean {
  if (report.state !== 'following') return report.state !== 'failing';
  const known = new Set(last.keyspaces.flatMap(({ name, period }) => (period ? [name] : [])));
  return report.keyspaces.some(
    ({ name, period, problem }) => known.has(name) && !period && problem === undefined,
  );
}

function subjectOf(backup: MatrixKVBackup): string {
  return `${backup.metadata.uid} ${locationOf(backup)}`;
}
