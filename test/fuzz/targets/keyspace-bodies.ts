// Fuzzes the binary bodies under /v1/keyspaces.

import {
  decodeChangePage,
  encodeChangePage,
} from '../../../src/lib/api/keyspace/change-service.ts';
import {
  decodeKeyspaceContent,
  decodeKeyspaceLeases,
  decodeKeyspacePage,
  encodeKeyspaceContent,
  encodeKeyspaceLeases,
  encodeKeyspacePage,
} from '../../../src/lib/api/keyspace/keyspace-codec.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { KeyspaceAuth } from '../../../src/lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { decodeUsers } from '../../../src/node/features/etcd/client/admin-checks.ts';
import { AuthState } from '../../../src/node/features/etcd/state/auth/auth-state.ts';
import { bytesDecoder, isDecodeError } from '../decoder.ts';
import type { Target } from '../target.ts';

const leases = [{ id: -7n, ttlSeconds: 60 }];
const keys = [
  { key: utf8('a'), value: utf8('v'), createRevision: 2, modRevision: 5, version: 3, lease: -7n },
];
const users = KeyspaceAuth.encode({
  enabled: true,
  users: [{ name: 'app', password: utf8('hash'), roles: ['app'], options: {} }],
  roles: [{ name: 'app', keyPermission: [{ key: utf8('a'), rangeEnd: utf8('b') }] }],
});

export const KEYSPACE_BODIES: readonly Target[] = [
  bytesDecoder('keyspace-page', {
    samples: [encodeKeyspacePage({ revision: 5, isLast: true, keys })],
    decode: decodeKeyspacePage,
    encode: encodeKeyspacePage,
    isRejection: isDecodeError,
  }),
  bytesDecoder('keyspace-changes', {
    samples: [encodeChangePage({ next: { revision: 5, subRevision: 1 }, leases, keys })],
    decode: decodeChangePage,
    encode: encodeChangePage,
    isRejection: isDecodeError,
  }),
  bytesDecoder('keyspace-users', {
    samples: [users],
    // A replica must be able to use whatever an administrator imports.
    decode: (bytes) => new AuthState(KeyspaceAuth.encode(decodeUsers(bytes))).permissionsOf('app'),
    isRejection: (error) => error instanceof MatrixError && error.code === 'INVALID_ARGUMENT',
  }),
  bytesDecoder('keyspace-leases', {
    samples: [encodeKeyspaceLeases(leases)],
    decode: decodeKeyspaceLeases,
    encode: encodeKeyspaceLeases,
    isRejection: isDecodeError,
  }),
  bytesDecoder('keyspace-content', {
    samples: [encodeKeyspaceContent({ leases, keys })],
    decode: decodeKeyspaceContent,
    encode: encodeKeyspaceContent,
    isRejection: isDecodeError,
  }),
];
