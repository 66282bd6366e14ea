// The external dependencies of a node. `program.ts` passes real ones, and the simulator its own.

import type { AccessControlOptions } from '../../lib/auth/access-control.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import type { DiskSpace } from '../../lib/kernel/cluster/disk-level.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import type { Random } from '../../lib/kernel/random.ts';
import type { Engine } from '../core/storage/engine.ts';
import type { Transport } from '../core/transport/transport.ts';
import type { Ballast } from '../integrity/disk/disk-watch.ts';
import type { TlsHealth } from '../server/routes/probes.ts';

export interface NodePorts extends Pick<AccessControlOptions, 'auditLog' | 'verifiers'> {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly engine: Engine;
  readonly transport: Transport;
  /** Measures the volume that holds the data directory. */
  readonly diskSpace: () => Promise<DiskSpace>;
  readonly ballast?: Ballast;
  /** Absent with `--tls off`. */
  readonly tlsHealth?: (() => TlsHealth) | undefined;
  /** Lets the owner of the process collect the garbage of a restore early. */
  readonly onRestoredBytes?: (bytes: number) => void;
  /** Reports a fatal error. The process must exit. */
  readonly onFatal: (error: unknown) => void;
}
