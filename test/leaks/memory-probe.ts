// Preloaded into each node. It responds to every connection on its socket with a heap snapshot.

import { createServer } from 'node:net';
import { join } from 'node:path';
import { getHeapSnapshot } from 'node:v8';
import { must } from '../../src/lib/kernel/assert.ts';

const directory = must(process.env['MEMORY_PROBE_DIRECTORY'], 'The probe needs a directory');
createServer((socket) => getHeapSnapshot().pipe(socket))
  .listen(join(directory, `${process.pid}.sock`))
  .unref();
