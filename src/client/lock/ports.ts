// The parts of a client that its locks use.

import type { Precondition, WriteResult } from '../../lib/api/kv/kv-types.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import type { Bytes, CallOptions, Item, LifetimeOptions, Range } from '../item.ts';
import type { GrantOptions, Lease, LeasePorts } from '../lease.ts';
import type { Task } from '../task.ts';
import type { Watch, WatchedRange, WatchOptions } from '../watch.ts';

export interface LockPorts {
  readonly clock: Clock;
  readonly limits: LeasePorts['limits'];
  readonly startTask: () => Task;
  readonly send: LeasePorts['send'];
  readonly kv: {
    get(key: Bytes, options: CallOptions): Promise<Item | undefined>;
    put(
      key: Bytes,
      value: Bytes,
      options: CallOptions & LifetimeOptions & { readonly onlyIf?: Precondition },
    ): Promise<WriteResult>;
    delete(
      key: Bytes,
      options: CallOptions & { readonly onlyIf?: Precondition },
    ): Promise<WriteResult>;
    scan(
      options: Range & CallOptions & { readonly limit: number; readonly reverse: boolean },
    ): AsyncIterable<Item>;
    grant(name: Bytes, options: GrantOptions): Promise<Lease>;
    watch(options: WatchedRange & WatchOptions): Watch;
  };
}
