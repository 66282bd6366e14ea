// The access control of a node without `--auth`, for tests of other parts of the servers.

import { AccessControl } from '../../../lib/auth/access-control.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';

export function openAccess(): AccessControl {
  return new AccessControl({ clock: new SystemClock(), observer: NOOP_OBSERVER });
}
