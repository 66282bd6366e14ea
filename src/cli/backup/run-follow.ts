// Runs `mkv backup follow`.

import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import type { ProgressEvent } from '../../lib/backup/context.ts';
import { ContinuousBackup } from '../../lib/backup/continuous/continuous-backup.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import type { HostPort } from '../../lib/kernel/quantity.ts';
import { type CommandContext, endpointsOf } from '../command-context.ts';
import { httpKeyspaceService } from '../keyspace/http-keyspaces.ts';
import { serveMetrics } from './follow-metrics.ts';
import { httpChangeService } from './http-changes.ts';
import { type StorageOptions, scheduleOf } from './storage-options.ts';
import { withStorage } from './storage-session.ts';

interface FollowOptions extends StorageOptions {
  readonly keyspace?: readonly string[];
  /** Milliseconds. */
  readonly fullEvery: number;
  readonly keep?: number;
  readonly schedule?: string;
  /** Bytes per second. */
  readonly rate: number;
  readonly metricsListen?: HostPort;
}

export async function runFollow(options: FollowOptions, context: CommandContext): Promise<void> {
  const only = options.keyspace?.map((name) => checkKeyspaceName(name));
  const target = await endpointsOf(options, context);
  context.terminal.neverBlock();
  await withStorage({ options, context, creates: true }, async (session) => {
    const { clock } = session;
    const log = (line: string): void =>
      context.terminal.note(`${formatTime(clock.wallNow())} ${line}`);
    const backup = new ContinuousBackup({
      ...session,
      onProgress: (event: ProgressEvent) => {
        if (event.type === 'notice') log(event.message);
      },
      keyspaces: httpKeyspaceService(target, clock),
      changes: httpChangeService(target, clock),
      only,
      fullEveryMs: options.fullEvery,
      keep: options.keep,
      schedule: scheduleOf(options, context),
      bytesPerSecondMax: options.rate,
    });
    const { metricsListen: address } = options;
    using _metrics =
      address &&
      (await serveMetrics(
        address,
        () => new Map(Array.from(backup.coverage(), ([name, { lagMs }]) => [name, lagMs])),
      ));
    await backup.run();
    log('Stopped');
  });
}
