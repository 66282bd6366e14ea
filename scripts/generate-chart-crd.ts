// Copies the CRDs into the Helm chart. Part of `npm run gen`. A chart cannot read files outside its
// folder, and Helm warns about symbolic links.

import { cpSync } from 'node:fs';

cpSync(
  new URL('../deploy/crds', import.meta.url),
  new URL('../deploy/helm/matrixkv-operator/files', import.meta.url),
  { recursive: true },
);
