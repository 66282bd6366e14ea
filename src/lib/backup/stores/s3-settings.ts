// What an S3Store needs to reach its bucket.

export interface S3Settings {
  readonly bucket: string;
  /** Empty, or ends in `/`. */
  readonly prefix: string;
  /** The URL of S3-compatible storage. It implies path-style addressing. */
  readonly endpoint?: string | undefined;
  /** By default, the SDK reads it from the AWS profile or the instance metadata. */
  readonly region?: string | undefined;
  /** By default, the SDK searches the AWS profile, web identity, container and instance roles. */
  readonly credentials?: S3Credentials | undefined;
  /** TLS options that replace the default certificate authorities. */
  readonly trust?: { readonly ca: string; readonly allowPartialTrustChain?: true } | undefined;
}

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export function formatS3Location({ bucket, prefix }: S3Settings): string {
  return `s3://${bucket}/${prefix}`.slice(0, -1);
}
