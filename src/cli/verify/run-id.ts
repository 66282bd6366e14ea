// The ids of verification runs and the prefixes of their keys.

import { toHex } from '../../lib/kernel/bytes.ts';
import { generateBytes, type Random } from '../../lib/kernel/random.ts';

/** The keys of every run start with this prefix, followed by the run id. */
const RESERVED_PREFIX = 'mkv-verify/';
const RUN_ID_BYTES = 6;
export const RUN_ID_PATTERN = /^[0-9a-f]{12}$/;

export function generateRunId(random: Random): string {
  return toHex(generateBytes(random, RUN_ID_BYTES));
}

export function prefixOf(runId: string): string {
  return `${RESERVED_PREFIX}${runId}/`;
}

/**
 * The invariant workloads need keys in several shards. Splits outlast a run, so all runs use these
 * two borders. They sort after every run id.
 */
export const SHARD_BORDERS = [`${RESERVED_PREFIX}x/`, `${RESERVED_PREFIX}y/`] as const;

/** All prefixes that a run may use: one before the first border, and one after each. */
export function prefixesOf(runId: string): readonly string[] {
  return [prefixOf(runId), ...SHARD_BORDERS.map((border) => `${border}${runId}/`)];
}
