// Writes docs/reference/crd.md from the CRD. Part of `npm run gen`.

import { writeFileSync } from 'node:fs';
import { CRD_REFERENCE_PATH, readCrdSchema, renderCrdReference } from './crd-reference.ts';

writeFileSync(CRD_REFERENCE_PATH, renderCrdReference(readCrdSchema()));
