// Writes docs/reference/crd*.md from the CRDs. Part of `npm run gen`.

import { writeFileSync } from 'node:fs';
import {
  BACKUP_REFERENCE_PATH,
  CRD_REFERENCE_PATH,
  KEYSPACE_REFERENCE_PATH,
  readCrdSchema,
  renderBackupReference,
  renderCrdReference,
  renderKeyspaceReference,
} from './crd-reference.ts';

writeFileSync(CRD_REFERENCE_PATH, renderCrdReference(readCrdSchema()));
writeFileSync(BACKUP_REFERENCE_PATH, renderBackupReference());
writeFileSync(KEYSPACE_REFERENCE_PATH, renderKeyspaceReference());
