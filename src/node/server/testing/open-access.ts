// The access control of a node without `--auth`, for tests of other parts of the servers.

import { AccessControl } from '../../../auth/access-control.ts';
import { SystemClock } from '../../../kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../kernel/observer.ts';

export function openAccess(): AccessControl {
  return new AccessControl({ clock: new SystemClock(), observer: NOOP_OBSERVER });
}
