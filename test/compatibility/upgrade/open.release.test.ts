// The upgrade of a cluster without TLS and authentication. `formats/rolling-upgrade.ts` does that
// under load.

import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { BACKUP_STEPS } from './backup-steps.ts';
import { Cluster, NODES } from './cluster.ts';
import { PROGRAM_STEPS } from './program-steps.ts';
import { NEW } from './release.ts';
import { TENANT_STEPS } from './tenant-steps.ts';
import { testUpgrade } from './upgrade.ts';

await using cluster = await Cluster.prepare({ isProtected: false });
await testUpgrade(cluster, { ...TENANT_STEPS, ...BACKUP_STEPS, ...PROGRAM_STEPS }, async () => {
  for (const index of NODES) await cluster.restart(index, NEW);
  await cluster.untilVersion(SUPPORTED_CLUSTER_VERSION);
});
