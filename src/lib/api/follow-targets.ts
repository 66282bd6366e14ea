// The JSON that `mkv backup follow` exchanges with the operator: the file of `--targets`, and the
// response of /coverage.

import {
  booleanIn,
  fractionIn,
  type JsonObject,
  numberIn,
  stringIn,
  stringsIn,
} from '../kernel/json-reader.ts';
import { type JsonOf, listOf, objectOf, optional } from '../kernel/json-shape.ts';

export const COVERAGE_PATH = '/coverage';

/** The last one is optional. */
export const CREDENTIALS = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'];

export const S3_TARGET = {
  endpoint: optional(stringIn),
  region: optional(stringIn),
  caBundle: optional(stringIn),
  /** Has a file for each of `CREDENTIALS`. */
  credentialsDirectory: optional(stringIn),
};

export const TARGET = {
  name: stringIn,
  location: stringIn,
  keyspaces: stringsIn,
  firstOwner: optional(stringIn),
  /** A keyspace that does not exist has no lag, because the reader of /coverage judges it. */
  allowMissing: optional(booleanIn),
  keyFile: optional(stringIn),
  schedule: optional(stringIn),
  keep: optional(numberIn),
  fullEvery: optional(stringIn),
  rate: optional(stringIn),
  s3: optional(objectOf(S3_TARGET)),
};

const KEYSPACE_COVERAGE = {
  name: stringIn,
  lagMs: fractionIn,
  period: optional(objectOf({ from: timeIn, gaplessFrom: timeIn, until: timeIn })),
  problem: optional(stringIn),
  isMissing: optional(booleanIn),
};

const TARGET_COVERAGE = {
  /** Empty for the location of the command line. */
  name: stringIn,
  /** Absent until the process has opened the location and found its keyspaces. */
  keyspaces: optional(listOf(KEYSPACE_COVERAGE)),
  /** Why `keyspaces` is absent, unless the target is only starting. */
  problem: optional(stringIn),
  /** The problem is that the target's keyspace does not exist, and has no backups. */
  isMissing: optional(booleanIn),
};

export const COVERAGE = { targets: listOf(TARGET_COVERAGE) };

export type FollowTarget = JsonOf<typeof TARGET>;
export type KeyspaceCoverage = JsonOf<typeof KEYSPACE_COVERAGE>;
export type TargetCoverage = JsonOf<typeof TARGET_COVERAGE>;

/** The year 10000, which RFC 3339 cannot express. */
const TIME_MS_MAX = 253_402_300_800_000;

/** Milliseconds since 1970. */
function timeIn(object: JsonObject, name: string): number {
  const time = fractionIn(object, name);
  if (time >= 0 && time < TIME_MS_MAX) return time;
  throw new Error(`The field ${name} is not a time: ${time}`);
}
