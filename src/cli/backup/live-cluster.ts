// Identifies the live cluster, whose newest backup is the default of a partial restore.

import { apiOf, type CommandContext } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import type { StorageOptions } from './storage-options.ts';

/** Undefined without the permission `monitor`, which the restore itself does not need. */
export async function liveClusterId(
  options: StorageOptions,
  context: CommandContext,
): Promise<string | undefined> {
  try {
    return (await (await apiOf(options, context)).cluster()).clusterId;
  } catch (error) {
    if (CliError.from(error).code === 'PERMISSION_DENIED') return undefined;
    throw error;
  }
}
