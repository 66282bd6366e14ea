// Fuzzes the responses from which `mkv backup` reads a cluster snapshot.

import {
  decodePage,
  encodePage,
  parseSnapshot,
  snapshotToJson,
} from '../../../src/lib/backup/api/snapshot-codec.ts';
import { MemoryClusterSnapshots } from '../../../src/node/server/testing/memory-cluster-snapshots.ts';
import { bytesDecoder, isDecodeError, textDecoder } from '../decoder.ts';
import type { Target } from '../target.ts';

const service = new MemoryClusterSnapshots();

export const SNAPSHOTS: readonly Target[] = [
  textDecoder('cluster-snapshot', {
    samples: [JSON.stringify(snapshotToJson(await service.create()))],
    decode: parseSnapshot,
    encode: (snapshot) => JSON.stringify(snapshotToJson(snapshot)),
    isRejection: (error) => error instanceof SyntaxError || error?.constructor === Error,
  }),
  bytesDecoder('snapshot-page', {
    samples: [encodePage(await service.read())],
    decode: decodePage,
    encode: encodePage,
    isRejection: isDecodeError,
  }),
];
