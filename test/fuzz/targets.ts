// The list of all fuzz targets.

import type { Target } from './target.ts';
import { BACKUPS } from './targets/backups.ts';
import { CLI } from './targets/cli.ts';
import { DISK_RECORDS } from './targets/disk-records.ts';
import { ETCD_GRPC } from './targets/etcd-grpc.ts';
import { ETCD_JSON } from './targets/etcd-json.ts';
import { ETCD_SNAPSHOTS } from './targets/etcd-snapshots.ts';
import { EXPIRY_AND_WATCH } from './targets/expiry-and-watch.ts';
import { FILES } from './targets/files.ts';
import { FRAMES_OF_STRANGERS } from './targets/frames.ts';
import { GRPC } from './targets/grpc.ts';
import { HTTP } from './targets/http.ts';
import { HTTP2 } from './targets/http2.ts';
import { IMPORTS } from './targets/imports.ts';
import { KEYSPACE_BODIES } from './targets/keyspace-bodies.ts';
import { KEYSPACES } from './targets/keyspaces.ts';
import { LOG_ENTRIES } from './targets/log-entries.ts';
import { LOG_FILES } from './targets/log-files.ts';
import { MAINTENANCE } from './targets/maintenance.ts';
import { MESSAGES } from './targets/messages.ts';
import { NONSENSE } from './targets/nonsense.ts';
import { PEERS } from './targets/peers.ts';
import { READS } from './targets/reads.ts';
import { SNAPSHOTS } from './targets/snapshots.ts';
import { TEXTS } from './targets/texts.ts';
import { UPDATES } from './targets/updates.ts';

export const TARGETS: readonly Target[] = [
  ...LOG_ENTRIES,
  ...EXPIRY_AND_WATCH,
  ...UPDATES,
  ...READS,
  ...MAINTENANCE,
  ...KEYSPACES,
  ...LOG_FILES,
  ...DISK_RECORDS,
  ...SNAPSHOTS,
  ...KEYSPACE_BODIES,
  ...TEXTS,
  ...IMPORTS,
  ...ETCD_JSON,
  ...ETCD_GRPC,
  ...ETCD_SNAPSHOTS,
  ...FILES,
  ...BACKUPS,
  ...MESSAGES,
  ...PEERS,
  ...NONSENSE,
  ...HTTP,
  ...HTTP2,
  ...CLI,
  ...GRPC,
  ...FRAMES_OF_STRANGERS,
];
