// Writes the dashboards and the alert rules into the chart. Part of `npm run gen`.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CHART, renderFiles } from './files.ts';

for (const [path, text] of renderFiles()) writeFileSync(join(CHART, path), text);
