// What every backup command needs while it runs: the open location, the key, a progress display,
// and a signal for Ctrl-C.

import { stat } from 'node:fs/promises';
import type { ObjectStore } from '../../lib/backup/api/object-store.ts';
import { BackupError } from '../../lib/backup/backup-error.ts';
import type { BackupContext, ProgressEvent } from '../../lib/backup/context.ts';
import { MANIFESTS } from '../../lib/backup/format/object-names.ts';
import { DirectoryError, DirectoryStore } from '../../lib/backup/stores/directory-store.ts';
import { S3Error } from '../../lib/backup/stores/s3-errors.ts';
import { type Clock, SystemClock } from '../../lib/kernel/clock.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import type { CommandContext } from '../command-context.ts';
import { CliError, EXIT_CODES, usageError } from '../exit-codes.ts';
import { listenForInterrupts } from '../interrupts.ts';
import { Progress } from '../output/progress.ts';
import { readKeyFile } from './key-file.ts';
import { parseLocation } from './location.ts';
import { readS3Environment } from './s3-environment.ts';
import type { StorageOptions } from './storage-options.ts';

export interface StorageSession extends BackupContext {
  readonly signal: AbortSignal;
  /** Stop it before printing a result. */
  readonly progress: Progress;
}

export interface Invocation {
  readonly options: StorageOptions;
  readonly context: CommandContext;
  /** The activity that the progress display shows. Without a label, there is no display. */
  readonly label?: string;
  /** Whether the command creates a directory that is missing. */
  readonly creates?: boolean;
}

/** Retries and concurrent requests repeat a notice, and one line is enough for all. */
const SAME_NOTICE_INTERVAL_MS = 10_000;

/** The first interrupt aborts `session.signal`, so `work` cleans up. The second abandons it. */
export async function withStorage<Value>(
  invocation: Invocation,
  work: (session: StorageSession) => Promise<Value>,
): Promise<Value> {
  const { options, context, label } = invocation;
  const key = options.keyFile === undefined ? undefined : await readKeyFile(options.keyFile);
  const clock = new SystemClock();
  using interrupts = listenForInterrupts();
  const forced = Promise.withResolvers<never>();
  interrupts.force.addEventListener('abort', () => forced.reject(interrupts.force.reason));
  using progress = new Progress(context.terminal, { label: label ?? '', unit: 'bytes' });
  if (label === undefined) progress.stop();
  const onProgress = reportTo(progress, clock);
  const parts = { clock, random: context.random, signal: interrupts.stop, progress, onProgress };
  let store: ObjectStore | undefined;
  try {
    store = await openStore({ ...invocation, ...options, environment: context.environment }, parts);
    return await Promise.race([work({ ...parts, store, key }), forced.promise]);
  } catch (error) {
    throw toCliError(error, interrupts.stop);
  } finally {
    store?.close();
  }
}

/** Gives the failures of the storage their own codes, so that scripts can tell them apart. */
export function toCliError(error: unknown, signal: AbortSignal): CliError {
  if (error instanceof CliError) return error;
  if (signal.aborted) return new CliError('failed', 'Interrupted', 'CANCELLED');
  if (error instanceof BackupError) return toBackupFailure(error);
  const converted = CliError.from(error);
  const isOfStorage = error instanceof S3Error || error instanceof DirectoryError;
  if (isOfStorage && converted.exitCode === EXIT_CODES.denied) {
    return new CliError('denied', error.text, 'STORAGE_DENIED');
  }
  // Downgrade an unknown outcome, because only the caller knows whether anything has changed.
  if (converted.exitCode !== EXIT_CODES.outcomeUnknown) return converted;
  return new CliError('unavailable', converted.message, converted.code);
}

function toBackupFailure({ reason, object, text }: BackupError): CliError {
  if (reason === 'missing' && object.startsWith(MANIFESTS)) return new CliError('notFound', text);
  if (reason === 'corrupt' || reason === 'missing') {
    return new CliError('failed', text, 'BACKUP_CORRUPT');
  }
  if (reason === 'newer-format') return new CliError('failed', text, 'UNSUPPORTED');
  return new CliError('usage', text, 'WRONG_KEY');
}

/** Adapts an error for a command that has changed the cluster: exit code 3 means no change. */
export function afterChanges(error: CliError, state: string): CliError {
  const text = `${error.message.replace(/\.$/, '')}. ${state}`;
  if (error.exitCode === EXIT_CODES.unavailable)
    return new CliError('outcomeUnknown', text, error.code);
  return new CliError(error.exitCode === EXIT_CODES.denied ? 'denied' : 'failed', text, error.code);
}

function reportTo(progress: Progress, clock: Clock): (event: ProgressEvent) => void {
  let last = { message: '', at: 0 };
  return (event) => {
    if (event.type === 'progress') {
      const detail = counted(event.keys, 'key');
      progress.update({ done: event.doneBytes, total: event.totalBytes, detail });
    } else if (event.message !== last.message || clock.now() - last.at >= SAME_NOTICE_INTERVAL_MS) {
      last = { message: event.message, at: clock.now() };
      progress.note(event.message);
    }
  };
}

export async function openStore(
  options: Pick<StorageOptions, 'location' | 's3Endpoint'> &
    Pick<Invocation, 'creates'> &
    Pick<CommandContext, 'environment'>,
  { clock, random, signal, onProgress }: Omit<BackupContext, 'store'>,
): Promise<ObjectStore> {
  const location = parseLocation(options.location);
  if (location.type === 'directory') {
    if (options.s3Endpoint !== undefined) {
      throw usageError('--s3-endpoint needs a location of the form s3://BUCKET[/PREFIX]');
    }
    if (!options.creates) await requireDirectory(location.path);
    return new DirectoryStore({ path: location.path, random });
  }
  const { bucket, prefix } = location;
  const settings = {
    bucket,
    prefix,
    ...(await readS3Environment(options.environment, options.s3Endpoint)),
  };
  const onRetry = ({ text }: { readonly text: string }): void =>
    onProgress?.({ type: 'notice', message: `Warning: ${text}. Retrying` });
  const { S3Store } = await import('../../lib/backup/stores/s3-store.ts');
  return await S3Store.open({ settings, clock, random, onRetry }, signal);
}

/** A typo or an unmounted disk must not look like a location that has lost its backups. */
async function requireDirectory(path: string): Promise<void> {
  const stats = await stat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') throw new CliError('notFound', `${path} does not exist`);
    // The store explains other failures.
    return undefined;
  });
  if (stats?.isFile() !== true) return;
  const text = `${path} is a file, not a directory of backups. To load an export, use \`mkv import\``;
  throw usageError(text);
}
