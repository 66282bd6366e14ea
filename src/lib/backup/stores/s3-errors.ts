// Translates the errors of the AWS SDK into messages with the server's own words and a remedy, and
// decides which are worth a retry. It does not import the SDK, so the CLI can always load it.

import { type ErrorCode, MatrixError } from '../../kernel/errors.ts';
import { formatS3Location, type S3Settings } from './s3-settings.ts';

/** Distinguishes a failure of the storage from a failure of the cluster with the same code. */
export class S3Error extends MatrixError {}

export type S3Action = 'ListBucket' | 'GetObject' | 'PutObject' | 'DeleteObject';

export interface S3Request {
  readonly settings: S3Settings;
  /** The action, as an IAM policy names it. */
  readonly action: S3Action;
}

/** The result has the code UNAVAILABLE if, and only if, a retry may succeed. */
export function translateS3Error(error: unknown, request: S3Request): MatrixError {
  if (error instanceof MatrixError) return error;
  const failure = toFailure(error);
  const [code, reason] =
    explainRejection(failure, request) ??
    explainSetup(failure) ??
    explainConnection(failure, request) ??
    explainStatus(failure, request);
  return s3Error(code, { settings: request.settings, reason, cause: error });
}

/** Like `translateS3Error`, for a failure to get credentials, such as from STS. */
export function translateCredentialsError(error: unknown, settings: S3Settings): MatrixError {
  const failure = toFailure(error);
  const [code, reason] = explainSetup(failure) ?? explainCredentialSource(failure);
  return s3Error(code, { settings, reason, cause: error });
}

export function isExpiredToken(error: unknown): boolean {
  return ['ExpiredToken', 'TokenRefreshRequired'].includes(toFailure(error).name);
}

/** Whether the server would refuse the request again. No one code means a missing feature. */
export function isRefusal(error: unknown): boolean {
  const failure = toFailure(error);
  const status = statusOf(failure) ?? 0;
  if (isExpiredToken(failure) || /^RequestTime/.test(failure.name)) return false;
  return status === 501 || (status >= 400 && status < 500 && status !== 429);
}

export function s3Error(
  code: ErrorCode,
  { settings, reason, cause }: { settings: S3Settings; reason: string; cause?: unknown },
): S3Error {
  return new S3Error(code, `Cannot use ${formatS3Location(settings)}: ${reason}`, { cause });
}

export const CHECK_ENDPOINT = 'Check --s3-endpoint, AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL';
export const UNDO_ARCHIVING =
  'Remove the lifecycle rule or archive tier, restore the archived objects, and copy them onto themselves with the storage class STANDARD';

/** The optional fields that the SDK and Node add to an error. */
interface SdkFailure extends Error {
  readonly code?: unknown;
  readonly Region?: unknown;
  readonly $responseBodyText?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
  readonly $response?: {
    readonly statusCode?: number;
    readonly headers?: Readonly<Record<string, string>>;
  };
}

type Explanation = readonly [code: ErrorCode, reason: string];

const CONNECTION_CODE = /^(E[A-Z_]+|HPE_\w+|ERR_STREAM_PREMATURE_CLOSE)$/;
/** Matches a denial in which Amazon S3 names the cause, so that our own advice could mislead. */
const NAMES_CAUSE = /not authorized|explicit deny|kms|policy|lock|retention/i;
/** Enough for a message with several ARNs. */
const PRINTABLE_LENGTH_MAX = 800;

function toFailure(error: unknown): SdkFailure {
  return error instanceof Error ? error : new Error(String(error));
}

/** The error codes of the S3 API. */
function explainRejection(failure: SdkFailure, request: S3Request): Explanation | undefined {
  const said = `(${describe(failure)})`;
  switch (failure.name) {
    case 'NoSuchBucket':
    case 'InvalidBucketName':
      return [
        'INVALID_ARGUMENT',
        `the bucket ${request.settings.bucket} does not exist at ${serverOf(request)} ${said}. Check its name, or create it`,
      ];
    case 'InvalidAccessKeyId':
      return [
        'UNAUTHENTICATED',
        `${serverOf(request)} does not know the access key ${said}. Check AWS_ACCESS_KEY_ID and the endpoint`,
      ];
    case 'SignatureDoesNotMatch':
      return ['UNAUTHENTICATED', `the signature was rejected ${said}. Check AWS_SECRET_ACCESS_KEY`];
    case 'ExpiredToken':
    case 'TokenRefreshRequired':
    case 'InvalidToken':
      return ['UNAUTHENTICATED', `the session token was rejected ${said}. ${renewAdvice(request)}`];
    case 'AccessDenied':
    case 'AllAccessDisabled':
      return ['PERMISSION_DENIED', explainDenial(failure, request)];
    case 'PermanentRedirect':
    case 'AuthorizationHeaderMalformed':
    case 'IllegalLocationConstraintException':
    case 'InvalidRegion':
      return ['INVALID_ARGUMENT', explainRegion(failure)];
    case 'InvalidObjectState':
      return ['UNSUPPORTED', `an object is archived ${said}. ${UNDO_ARCHIVING}`];
    // Ceph and MinIO report these.
    case 'QuotaExceeded':
    case 'XMinioAdminBucketQuotaExceeded':
    case 'XMinioStorageFull':
      return ['DISK_FULL', `the storage is full ${said}`];
    case 'RequestTimeTooSkewed':
      // The SDK has adopted the server's time for the next attempt.
      return [
        'UNAVAILABLE',
        `this machine's clock differs from the server's ${said}. Synchronize it`,
      ];
    case 'RequestTimeout':
    case 'IncompleteBody':
    case 'BadDigest':
    case 'OperationAborted':
      return ['UNAVAILABLE', `${serverOf(request)} responded with ${describe(failure)}`];
    default:
      return undefined;
  }
}

function renewAdvice({ settings }: S3Request): string {
  return settings.credentials === undefined
    ? 'Renew AWS_SESSION_TOKEN or the credentials of the profile or role'
    : 'Renew AWS_SESSION_TOKEN';
}

function explainDenial(failure: SdkFailure, { action }: S3Request): string {
  const denied = `access is denied for ${action} (${describe(failure)})`;
  if (NAMES_CAUSE.test(failure.message)) return denied;
  return `${denied}. Check the credentials, the bucket's name and any KMS key, and allow s3:${action}`;
}

function explainRegion(failure: SdkFailure): string {
  const region = failure.$response?.headers?.['x-amz-bucket-region'] ?? failure.Region;
  return typeof region === 'string'
    ? `the bucket is in another region (${describe(failure)}). Set AWS_REGION=${printable(region)}`
    : `the server responded with ${describe(failure)}. Set AWS_REGION to the bucket's region`;
}

function explainCredentialSource(failure: SdkFailure): Explanation {
  const reason = `getting credentials for the AWS role or profile failed (${describe(failure)})`;
  const status = statusOf(failure) ?? 0;
  const isUnreachable = CONNECTION_CODE.test(String(failure.code)) && !('path' in failure);
  const isTransient = /^(Timeout|Throttling|IDPCommunication)/.test(failure.name);
  if (isUnreachable || isTransient || status >= 500 || status === 429)
    return ['UNAVAILABLE', reason];
  if (failure.name !== 'AccessDenied') return ['UNAUTHENTICATED', reason];
  return ['PERMISSION_DENIED', `${reason}. Check the role's name and its trust policy`];
}

/** Failures before a request is sent. */
function explainSetup({ name, message }: SdkFailure): Explanation | undefined {
  if (name === 'CredentialsProviderError') {
    return [
      'UNAUTHENTICATED',
      `no credentials were found (${printable(message)}). Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE`,
    ];
  }
  if (!/^Region (is missing|not accepted)/.test(message)) return undefined;
  return [
    'INVALID_ARGUMENT',
    `the region is missing or invalid (${printable(message)}). Set AWS_REGION to the bucket's region, such as eu-west-1`,
  ];
}

function explainConnection(failure: SdkFailure, request: S3Request): Explanation | undefined {
  const server = serverOf(request);
  const code = typeof failure.code === 'string' ? failure.code : '';
  // The failure to connect to all addresses of a host has only a code.
  const said = `(${printable(failure.message.includes(code) ? failure.message : `${code} ${failure.message}`)})`;
  const invalid = `the certificate of ${server} is not valid ${said}`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return ['INVALID_ARGUMENT', `${invalid}. Use a host name that the certificate lists`];
  }
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID') {
    return ['INVALID_ARGUMENT', `${invalid}. Renew it, or correct this machine's clock`];
  }
  if (/CERT|^UNABLE_TO_VERIFY/.test(code)) {
    return ['INVALID_ARGUMENT', `${invalid}. Set AWS_CA_BUNDLE to the file of its authority`];
  }
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_')) {
    const remedy = 'If the server does not use TLS, start the endpoint with http://';
    return ['INVALID_ARGUMENT', `the TLS handshake with ${server} failed ${said}. ${remedy}`];
  }
  if (CONNECTION_CODE.test(code)) {
    return ['UNAVAILABLE', `the connection to ${server} failed ${said}. ${CHECK_ENDPOINT}`];
  }
  if (failure.name !== 'TimeoutError') return undefined;
  return ['UNAVAILABLE', `${server} does not respond ${said}. ${CHECK_ENDPOINT}`];
}

function explainStatus(failure: SdkFailure, request: S3Request): Explanation {
  const status = statusOf(failure);
  if (status === undefined) return ['INTERNAL', describe(failure)];
  const responded = `${serverOf(request)} responded to ${request.action} with HTTP ${status}`;
  if (status >= 500 || status === 429) return ['UNAVAILABLE', `${responded}, ${describe(failure)}`];
  // Only an S3 error document has a code. A proxy may send other pages while the server restarts.
  if ('Code' in failure) return ['INTERNAL', `${responded}, ${describe(failure)}`];
  return [
    'UNAVAILABLE',
    `${responded}, but not as S3 does (${describe(failure)}). ${CHECK_ENDPOINT}`,
  ];
}

function statusOf({ $metadata, $response }: SdkFailure): number | undefined {
  return $metadata?.httpStatusCode ?? $response?.statusCode;
}

function serverOf({ settings }: S3Request): string {
  return settings.endpoint ?? 'Amazon S3';
}

function describe(failure: SdkFailure): string {
  const { name, message, $responseBodyText: unparsed } = failure;
  // A proxy's page says more than the SDK's complaint about it.
  if (unparsed !== undefined) return printable(unparsed.replaceAll(/<[^<>]*>/g, ' '));
  // The SDK copies the elements of a well-formed page into the error.
  if ('body' in failure) return printable(JSON.stringify(failure.body));
  return printable(`${name}: ${message}`);
}

/** Sanitizes and truncates text from the server, because it ends up in a terminal. */
export function printable(text: string): string {
  return text
    .replaceAll(/[\p{Cc}\s]+/gu, ' ')
    .trim()
    .slice(0, PRINTABLE_LENGTH_MAX);
}
