// Reads the billing queries from the manual, so that the tests run them as they are written.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const page = readFileSync(join(import.meta.dirname, '../../../docs/operate/monitoring.md'), 'utf8');
const [stored = '', keys = '', bytesIn = '', bytesOut = ''] =
  /```promql\n(.+?)```/s.exec(page)?.[1]?.match(/^[^#\n].*/gm) ?? [];

export const BILLING = { stored, keys, bytesIn, bytesOut };
