// The errors of the etcd API. Clients compare etcd's texts exactly.

import { LockedOutError } from '../../../lib/kernel/cluster/protection.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';

/** The status codes of gRPC. */
export const CODE = {
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;

/** Write sessions store the keys of this table on disk, so a key must never be renamed. */
const FAILURES = {
  emptyKey: [CODE.invalidArgument, 'etcdserver: key is not provided'],
  keyNotFound: [CODE.invalidArgument, 'etcdserver: key not found'],
  valueProvided: [CODE.invalidArgument, 'etcdserver: value is provided'],
  leaseProvided: [CODE.invalidArgument, 'etcdserver: lease is provided'],
  tooManyOperations: [CODE.invalidArgument, 'etcdserver: too many operations in txn request'],
  duplicateKey: [CODE.invalidArgument, 'etcdserver: duplicate key given in txn request'],
  invalidSort: [CODE.invalidArgument, 'etcdserver: invalid sort option'],
  requestTooLarge: [CODE.invalidArgument, 'etcdserver: request is too large'],
  compacted: [CODE.outOfRange, 'etcdserver: mvcc: required revision has been compacted'],
  futureRevision: [CODE.outOfRange, 'etcdserver: mvcc: required revision is a future revision'],
  noSpace: [CODE.resourceExhausted, 'etcdserver: mvcc: database space exceeded'],
  tooManyRequests: [CODE.resourceExhausted, 'etcdserver: too many requests'],
  leaseNotFound: [CODE.notFound, 'etcdserver: requested lease not found'],
  leaseExists: [CODE.failedPrecondition, 'etcdserver: lease already exists'],
  ttlTooLarge: [CODE.outOfRange, 'etcdserver: too large lease TTL'],
  authFailed: [
    CODE.invalidArgument,
    'etcdserver: authentication failed, invalid user ID or password',
  ],
  authNotEnabled: [CODE.failedPrecondition, 'etcdserver: authentication is not enabled'],
  invalidToken: [CODE.unauthenticated, 'etcdserver: invalid auth token'],
  permissionDenied: [CODE.permissionDenied, 'etcdserver: permission denied'],
  userEmpty: [CODE.invalidArgument, 'etcdserver: user name is empty'],
  userExists: [CODE.failedPrecondition, 'etcdserver: user name already exists'],
  userNotFound: [CODE.failedPrecondition, 'etcdserver: user name not found'],
  roleEmpty: [CODE.invalidArgument, 'etcdserver: role name is empty'],
  roleExists: [CODE.failedPrecondition, 'etcdserver: role name already exists'],
  roleNotFound: [CODE.failedPrecondition, 'etcdserver: role name not found'],
  roleNotGranted: [CODE.failedPrecondition, 'etcdserver: role is not granted to the user'],
  permissionNotGiven: [CODE.invalidArgument, 'etcdserver: permission not given'],
  permissionNotGranted: [
    CODE.failedPrecondition,
    'etcdserver: permission is not granted to the role',
  ],
  rootUserMissing: [CODE.failedPrecondition, 'etcdserver: root user does not exist'],
  rootRoleMissing: [CODE.failedPrecondition, 'etcdserver: root user does not have root role'],
  invalidAuthManagement: [CODE.invalidArgument, 'etcdserver: invalid auth management'],
  noPasswordUser: [
    CODE.unknown,
    'auth: authentication failed, password was given for no password user',
  ],
  // The routing node retries the call, so no client gets it.
  authOutdated: [CODE.invalidArgument, 'etcdserver: revision of auth store is old'],
  noLeader: [CODE.unavailable, 'etcdserver: no leader'],
  timeout: [CODE.unavailable, 'etcdserver: request timed out'],
  stopped: [CODE.unavailable, 'etcdserver: server stopped'],
  sessionExpired: [CODE.unknown, 'mutex: session is expired'],
  notElected: [CODE.unknown, 'election: not leader'],
  noneElected: [CODE.unknown, 'election: no leader'],
  leaderMissing: [CODE.unknown, '"leader" field must be provided'],
  // etcd has no counterpart of these.
  badCommand: [CODE.invalidArgument, 'The keyspace has rejected a malformed request'],
  tooManyKeys: [
    CODE.resourceExhausted,
    'A request can compare, copy or sort by value at most 100,000 keys or KiB: use smaller ranges',
  ],
  authTooLarge: [
    CODE.resourceExhausted,
    'The users and roles of keyspace {name} would exceed 1 MiB: delete some, or use more keyspaces',
  ],
  leaseFull: [CODE.resourceExhausted, 'A lease can have at most 100,000 keys: use more leases'],
  responseTooLarge: [
    CODE.resourceExhausted,
    'The response would be too large: set a limit, or use a smaller range',
  ],
  keyspaceNotFound: [
    CODE.notFound,
    'Keyspace {name} does not exist: see `mkv keyspace list` and `mkv keyspace create`',
  ],
  keyspaceExists: [CODE.failedPrecondition, 'Keyspace {name} exists already'],
  keyspaceLoading: [
    CODE.failedPrecondition,
    'Keyspace {name} is closed until its restore or copy has finished',
  ],
  keyspaceNotLoading: [CODE.failedPrecondition, 'Keyspace {name} is not loading from this source'],
  amendmentLost: [CODE.failedPrecondition, 'Keyspace {name} has lost an earlier part of its copy'],
  keyspaceDeleting: [CODE.failedPrecondition, 'Keyspace {name} is being deleted'],
  // etcd's clients do not retry this code, and take it for a request that had no effect.
  keyspaceReadOnly: [CODE.failedPrecondition, 'Keyspace {name} is read-only'],
  keyspacePurging: [CODE.unavailable, 'Keyspace {name} is still deleting an earlier content'],
  replacementTooLarge: [
    CODE.resourceExhausted,
    'The replacement exceeds the quota or the index limit of keyspace {name}: use a larger quota',
  ],
  replacementNoMemory: [
    CODE.resourceExhausted,
    'A node lacks the index memory for both keyspace {name} and its replacement: add memory or nodes',
  ],
} as const;

export type Failure = keyof typeof FAILURES;

export class EtcdError extends Error {
  override readonly name = 'EtcdError';
  /** A status code of gRPC. */
  readonly code: number;
  readonly failure: Failure | undefined;

  constructor(code: number, text: string, failure?: Failure) {
    super(text);
    this.code = code;
    this.failure = failure;
  }
}

export function etcdError(failure: Failure, keyspace = ''): EtcdError {
  const [code, text] = FAILURES[failure];
  return new EtcdError(code, text.replaceAll('{name}', keyspace), failure);
}

/** Builds the error for a failure from another node, whose newer release may have more of them. */
export function reportedError(failure: string, keyspace: string): EtcdError {
  // The check narrows the string to a key of the table.
  if (Object.hasOwn(FAILURES, failure)) return etcdError(failure as Failure, keyspace);
  return new EtcdError(CODE.unknown, `The keyspace has rejected the request: ${failure}`);
}

export function failureOf(error: unknown): Failure | undefined {
  return error instanceof EtcdError ? error.failure : undefined;
}

export function ignoreNotFound(error: unknown): undefined {
  if (failureOf(error) === 'keyspaceNotFound') return undefined;
  throw error;
}

/** The client's error. `no leader` and `too many requests` promise that nothing was applied. */
export function toEtcdError(error: EtcdError | MatrixError): EtcdError {
  if (!(error instanceof MatrixError)) return error;
  if (error.code === 'INTERNAL') return new EtcdError(CODE.internal, error.text);
  if (error.outcome === 'unknown') return etcdError('timeout');
  switch (error.code) {
    case 'INVALID_ARGUMENT':
      return new EtcdError(CODE.invalidArgument, error.text);
    case 'UNSUPPORTED':
      return new EtcdError(CODE.unimplemented, error.text);
    case 'TOO_LARGE':
      return etcdError('requestTooLarge');
    case 'OVERLOADED':
      return etcdError('tooManyRequests');
    case 'DISK_FULL':
      return etcdError('noSpace');
    case 'UNAUTHENTICATED':
      return etcdError('invalidToken');
    case 'PERMISSION_DENIED':
      return etcdError('permissionDenied');
    case 'TIMEOUT':
      return etcdError(reasonOfTimeout(error.cause));
    default:
      if (error instanceof LockedOutError) return new EtcdError(CODE.unavailable, error.text);
      return etcdError('noLeader');
  }
}

/** A slow leader, or one that a follower names, is not a missing one. */
function reasonOfTimeout(cause: unknown): Failure {
  if (!(cause instanceof MatrixError) || cause.code === 'TIMEOUT') return 'timeout';
  if (cause.code === 'OVERLOADED') return 'tooManyRequests';
  return cause.hint?.leader === undefined ? 'noLeader' : 'timeout';
}
