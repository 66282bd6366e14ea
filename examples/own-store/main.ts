// Runs four nodes. Three hold a replica, and the fourth takes over from one that is lost. A node
// has no shutdown: whatever it has acknowledged is on disk, so it can simply be killed.

import { fork } from 'node:child_process';

for (const index of ['0', '1', '2', '3']) fork(new URL('node.ts', import.meta.url), [index]);
