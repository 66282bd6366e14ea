// Translates the errors of the AWS SDK into messages that name the remedy, and decides which of
// them are worth a retry. It does not import the SDK, so the CLI can always load it.

import { type ErrorCode, MatrixError } from '../../kernel/errors.ts';
import { formatS3Location, type S3Settings } from './s3-settings.ts';

/** Distinguishes a failure of the storage from a failure of the cluster with the same code. */
export class S3Error extends MatrixError {}

export type S3Action = 'ListBucket' | 'GetObject' | 'PutObject' | 'DeleteObject';

export interface S3Request {
  readonly settings: S3Settings;
  /** As an IAM policy names it. */
  readonly action: S3Action;
}

/** The result has the code UNAVAILABLE if, and only if, a retry may succeed. */
export function translateS3Error(error: unknown, request: S3Request): MatrixError {
  if (error instanceof MatrixError) return error;
  const failure: SdkFailure = error instanceof Error ? error : new Error(String(error));
  const [code, reason] =
    explainRejection(failure, request) ??
    explainSetup(failure) ??
    explainConnection(failure, request) ??
    explainStatus(failure, request);
  return s3Error(code, { settings: request.settings, reason, cause: error });
}

export function s3Error(
  code: ErrorCode,
  { settings, reason, cause }: { settings: S3Settings; reason: string; cause?: unknown },
): S3Error {
  return new S3Error(code, `Cannot use ${formatS3Location(settings)}: ${reason}`, { cause });
}

export const CHECK_ENDPOINT = 'Check --s3-endpoint or AWS_ENDPOINT_URL';
export const UNDO_ARCHIVING =
  'Remove the lifecycle rule or archive tier, restore the archived objects, and copy them onto themselves with the storage class STANDARD';

/** The optional fields that the SDK and Node add to an error. */
interface SdkFailure extends Error {
  readonly code?: unknown;
  readonly Region?: unknown;
  readonly $metadata?: { readonly httpStatusCode?: number };
  readonly $response?: {
    readonly statusCode?: number;
    readonly headers?: Readonly<Record<string, string>>;
  };
}

type Explanation = readonly [code: ErrorCode, reason: string];

/** The error codes of the S3 API. */
function explainRejection(failure: SdkFailure, request: S3Request): Explanation | undefined {
  switch (failure.name) {
    case 'NoSuchBucket':
    case 'InvalidBucketName':
      return [
        'INVALID_ARGUMENT',
        `the bucket ${request.settings.bucket} does not exist at ${serverOf(request)}. Check its name, or create it`,
      ];
    case 'InvalidAccessKeyId':
      return [
        'UNAUTHENTICATED',
        `${serverOf(request)} does not know the access key. Check AWS_ACCESS_KEY_ID and the endpoint`,
      ];
    case 'SignatureDoesNotMatch':
      return ['UNAUTHENTICATED', 'the signature was rejected. Check AWS_SECRET_ACCESS_KEY'];
    case 'ExpiredToken':
    case 'InvalidToken':
      return [
        'UNAUTHENTICATED',
        'the session token is expired or invalid. Renew AWS_SESSION_TOKEN',
      ];
    case 'AccessDenied':
    case 'AllAccessDisabled':
      return [
        'PERMISSION_DENIED',
        `access is denied. Check the credentials and the bucket name, and allow s3:${request.action}`,
      ];
    case 'PermanentRedirect':
    case 'AuthorizationHeaderMalformed':
    case 'IllegalLocationConstraintException':
    case 'InvalidRegion':
      return ['INVALID_ARGUMENT', explainRegion(failure)];
    case 'InvalidObjectState':
      return ['UNSUPPORTED', `an object is archived. ${UNDO_ARCHIVING}`];
    case 'RequestTimeTooSkewed':
      // The SDK has adopted the server's time for the next attempt.
      return ['UNAVAILABLE', "this machine's clock differs from the server's. Synchronize it"];
    case 'RequestTimeout':
    case 'IncompleteBody':
    case 'OperationAborted':
      return ['UNAVAILABLE', `${serverOf(request)} responded with ${describe(failure)}`];
    default:
      return undefined;
  }
}

function explainRegion(failure: SdkFailure): string {
  const region = failure.$response?.headers?.['x-amz-bucket-region'] ?? failure.Region;
  return typeof region === 'string'
    ? `the bucket is in another region. Set AWS_REGION=${printable(region)}`
    : `the server responded with ${describe(failure)}. Set AWS_REGION to the bucket's region`;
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
    "the region is missing or invalid. Set AWS_REGION to the bucket's region, such as eu-west-1",
  ];
}

function explainConnection(failure: SdkFailure, request: S3Request): Explanation | undefined {
  const server = serverOf(request);
  const code = typeof failure.code === 'string' ? failure.code : '';
  const invalid = `the certificate of ${server} is not valid (${printable(failure.message)})`;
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
    return ['INVALID_ARGUMENT', `the TLS handshake with ${server} failed. ${remedy}`];
  }
  if (/^(E[A-Z_]+|HPE_\w+|ERR_STREAM_PREMATURE_CLOSE)$/.test(code)) {
    return ['UNAVAILABLE', `the connection to ${server} failed (${code}). ${CHECK_ENDPOINT}`];
  }
  if (failure.name !== 'TimeoutError') return undefined;
  return ['UNAVAILABLE', `${server} does not respond. ${CHECK_ENDPOINT}`];
}

function explainStatus(failure: SdkFailure, request: S3Request): Explanation {
  const status = failure.$metadata?.httpStatusCode ?? failure.$response?.statusCode;
  if (status === undefined) return ['INTERNAL', describe(failure)];
  const responded = `${serverOf(request)} responded to ${request.action} with HTTP ${status}`;
  if (status >= 500 || status === 429) return ['UNAVAILABLE', `${responded}, ${describe(failure)}`];
  // Only an S3 error document has a code. A proxy may send other pages while the server restarts.
  if ('Code' in failure) return ['INTERNAL', `${responded}, ${describe(failure)}`];
  return ['UNAVAILABLE', `${responded}, but not as S3 does. ${CHECK_ENDPOINT}`];
}

function serverOf({ settings }: S3Request): string {
  return settings.endpoint ?? 'Amazon S3';
}

function describe({ name, message }: Error): string {
  return printable(`${name}: ${message}`);
}

/** The server chooses the text, and it ends up in a terminal. */
export function printable(text: string): string {
  const [line = ''] = text.split('\n');
  return line.replaceAll(/\p{Cc}/gu, ' ').slice(0, 200);
}
