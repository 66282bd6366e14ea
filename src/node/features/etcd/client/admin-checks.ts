// Validates the settings and the content that an administrator sends.

import type { KeyspaceOwner } from '../../../../lib/api/admin/keyspace-owner.ts';
import {
  KEYSPACE_LOAD_BYTES_MAX,
  KEYSPACE_LOAD_ITEMS_MAX,
  type KeyspaceChanges,
  type KeyspaceContent,
  type KeyspaceCreation,
  QUOTA_BYTES_MAX,
  QUOTA_BYTES_MIN,
} from '../../../../lib/api/keyspace/keyspace-service.ts';
import {
  AUTH_BYTES_MAX,
  CLIENT_AUTHORITIES_BYTES_MAX,
  USERS_BYTES_MAX,
} from '../../../../lib/api/keyspace/keyspace-users.ts';
import {
  DEFAULT_REQUEST_LIMITS,
  HIGHEST_REQUEST_LIMITS,
  type RequestLimits,
  raisedLimitsOf,
} from '../../../../lib/api/keyspace/request-limits.ts';
import { checkRestoreId } from '../../../../lib/api/keyspace/restore-ids.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { formatSize } from '../../../../lib/kernel/quantity.ts';
import { certificateError, certificatesIn } from '../../../../lib/tls/pem.ts';
import {
  KeyspaceAuth,
  KeyspaceAuthSettings,
  type KeyspaceInheritance,
  type KeyspaceSettings as StoredSettings,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { KEY_BYTES_MAX, TTL_SECONDS_MAX } from '../etcd-limits.ts';

const RETENTION_MS_MIN = 1000;
const NO_AUTH_SETTINGS = KeyspaceAuthSettings.decode(EMPTY);
const NO_OWNER: KeyspaceOwner = { uid: '', firstUid: '', released: false };

/** A default limit is stored as 0, as in the keyspaces that are older than the limits. */
export function storedSettingsOf(changes: KeyspaceChanges): StoredSettings {
  const { quotaBytes, retentionMs, readOnly, maxRequestBytes, maxTxnOps } = changes;
  const raised = raisedLimitsOf(changes);
  return {
    quotaBytes,
    retentionMs,
    readOnly,
    maxRequestBytes: maxRequestBytes && (raised.maxRequestBytes ?? 0),
    maxTxnOps: maxTxnOps && (raised.maxTxnOps ?? 0),
  };
}

export function checkSettings(settings: KeyspaceChanges): KeyspaceChanges {
  const { quotaBytes = QUOTA_BYTES_MIN, retentionMs = 0 } = settings;
  if (!isWithin(quotaBytes, QUOTA_BYTES_MIN, QUOTA_BYTES_MAX)) {
    const [min, max] = [QUOTA_BYTES_MIN, QUOTA_BYTES_MAX].map((bytes) => formatSize(bytes));
    throw invalid(`The quota must be between ${min} and ${max}`);
  }
  if (retentionMs !== 0 && !isWithin(retentionMs, RETENTION_MS_MIN, Number.MAX_SAFE_INTEGER))
    throw invalid('The retention must be at least 1s, or 0 to disable automatic compaction');
  checkLimits(settings);
  return settings;
}

function checkLimits(limits: Partial<RequestLimits>): void {
  const [low, high] = [DEFAULT_REQUEST_LIMITS, HIGHEST_REQUEST_LIMITS];
  const { maxRequestBytes, maxTxnOps } = { ...low, ...limits };
  if (!isWithin(maxRequestBytes, low.maxRequestBytes, high.maxRequestBytes)) {
    const [min, max] = [low, high].map((one) => formatSize(one.maxRequestBytes));
    throw invalid(`The limit on a request must be between ${min} and ${max}`);
  }
  if (!isWithin(maxTxnOps, low.maxTxnOps, high.maxTxnOps))
    throw invalid(`The limit on operations must be between ${low.maxTxnOps} and ${high.maxTxnOps}`);
}

/** Returns undefined if the changes contain no authentication settings. */
export function authSettingsOf(changes: KeyspaceChanges): KeyspaceAuthSettings | undefined {
  const { authEnabled: enabled, clientAuthorities: pem } = changes;
  if (enabled === undefined && pem === undefined) return undefined;
  if (!pem) return { ...NO_AUTH_SETTINGS, enabled, clientAuthorities: pem };
  if (enabled === false) throw invalid("A client authority needs the keyspace's authentication");
  return { ...NO_AUTH_SETTINGS, enabled: true, clientAuthorities: checkAuthorities(pem) };
}

/** Returns undefined if the changes concern neither the owner nor its logins. */
export function ownerSettingsOf(changes: KeyspaceChanges): KeyspaceAuthSettings | undefined {
  const { owner, revokeLogins: revokesLogins = false } = changes;
  if (owner === undefined && !revokesLogins) return undefined;
  const stored = owner === null ? NO_OWNER : owner && checkOwner(owner);
  return { ...NO_AUTH_SETTINGS, owner: stored, revokesLogins };
}

function checkOwner(owner: KeyspaceOwner): KeyspaceOwner {
  if ([owner.uid, owner.firstUid].every((uid) => /^[!-~]{1,64}$/.test(uid))) return owner;
  throw invalid('The uid of an owner must have 1 to 64 printable ASCII characters, and no space');
}

export function inheritanceOf(request: KeyspaceCreation): Omit<KeyspaceInheritance, 'source'> {
  const { from, restores = [], clientAuthorities: pem = '', readOnly = false } = request;
  if (from === undefined && (restores.length + pem.length > 0 || readOnly))
    throw invalid('Only an import can begin with restores, client authorities or readOnly');
  for (const id of restores) checkRestoreId(id);
  const owner = from && request.owner && { ...checkOwner(request.owner), released: true };
  return {
    restores: [...restores],
    clientAuthorities: pem && checkAuthorities(pem),
    readOnly,
    owner,
  };
}

/** Keeps only the certificates, in case the text also contains a private key. */
function checkAuthorities(pem: string): string {
  if (pem.length > CLIENT_AUTHORITIES_BYTES_MAX)
    throw invalid(`The client authorities exceed ${formatSize(CLIENT_AUTHORITIES_BYTES_MAX)}`);
  const certificates = certificatesIn(pem);
  if (certificates.length === 0)
    throw invalid(`The client authorities are not certificates in PEM${certificateError(pem)}`);
  if (!certificates.every(({ ca }) => ca))
    throw invalid('A client authority must be the certificate of a CA, with CA:TRUE');
  return certificates.join('');
}

export function decodeUsers(bytes: Uint8Array): KeyspaceAuth {
  if (bytes.length > USERS_BYTES_MAX)
    throw new MatrixError('TOO_LARGE', `The users and roles exceed ${formatSize(AUTH_BYTES_MAX)}`);
  return KeyspaceAuth.decodeRequest(bytes);
}

export function checkSource(source: string): string {
  if (/^[ -~]{1,256}$/.test(source)) return source;
  throw invalid('The source must have 1 to 256 printable ASCII characters');
}

export function checkContent({ leases, keys }: KeyspaceContent, ttlMin = 1): void {
  const bytes = keys.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  const { maxRequestBytes } = HIGHEST_REQUEST_LIMITS;
  const bytesMax = keys.length === 1 ? maxRequestBytes : KEYSPACE_LOAD_BYTES_MAX;
  if (bytes > bytesMax || leases.length + keys.length > KEYSPACE_LOAD_ITEMS_MAX) {
    const text = `A load can have at most ${KEYSPACE_LOAD_ITEMS_MAX} keys and leases, of ${formatSize(KEYSPACE_LOAD_BYTES_MAX)}, or one key of ${formatSize(maxRequestBytes)}`;
    throw new MatrixError('TOO_LARGE', text);
  }
  if (!keys.every(({ key }) => isWithin(key.length, 1, KEY_BYTES_MAX)))
    throw invalid(`A key must have 1 to ${KEY_BYTES_MAX} bytes`);
  if (
    !leases.every(
      ({ id, ttlSeconds }) => id !== 0n && isWithin(ttlSeconds, ttlMin, TTL_SECONDS_MAX),
    )
  )
    throw invalid('A lease needs an id and a valid TTL');
}

export function isWithin(value: number, min: number, max: number): boolean {
  return Number.isInteger(value) && value >= min && value <= max;
}
