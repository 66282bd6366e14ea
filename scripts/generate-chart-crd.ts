// Copies the CRD into the Helm chart. Part of `npm run gen`. A chart cannot read files outside its
// folder, and Helm warns about symbolic links.

import { copyFileSync } from 'node:fs';

copyFileSync(
  new URL('../deploy/crds/matrixkvclusters.yaml', import.meta.url),
  new URL('../deploy/helm/matrixkv-operator/files/matrixkvclusters.yaml', import.meta.url),
);
