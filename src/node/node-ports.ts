// What a node takes from outside. `program.ts` passes the real things, and the simulator its own.

import type { AccessControlOptions } from '../auth/access-control.ts';
import type { Clock } from '../kernel/clock.ts';
import type { DiskSpace } from '../kernel/cluster/disk-level.ts';
import type { Observer } from '../kernel/observer.ts';
import type { Random } from '../kernel/random.ts';
import type { TlsHealth } from './admin/admin-service.ts';
import type { Ballast } from './disk/disk-watch.ts';
import type { Engine } from './storage/engine.ts';
import type { Transport } from './transport/transport.ts';

export interface NodePorts extends Pick<AccessControlOptions, 'auditLog' | 'verifiers'> {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly engine: Engine;
  readonly transport: Transport;
  /** Measures the volume that holds the data directory. */
  readonly diskSpace: () => Promise<DiskSpace>;
  /** The total time for which the event loop has not been idle. Without it, no shard is hot. */
  readonly busyMs?: (() => number) | undefined;
  /** An optional ballast file on the same volume. */
  readonly ballast?: Ballast;
  /** Absent with `--tls off`. */
  readonly tlsHealth?: (() => TlsHealth) | undefined;
  /** Lets the owner of the process collect the garbage of a restore early. */
  readonly onRestoredBytes?: (bytes: number) => void;
  /** Reports a fatal error. The process must exit. */
  readonly onFatal: (error: unknown) => void;
}
