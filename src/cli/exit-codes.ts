// How `mkv` reports a result: an exit code for scripts and one sentence for people.

import { messageOf } from '../lib/kernel/error-text.ts';
import { MatrixError } from '../lib/kernel/errors.ts';

export const EXIT_CODES = {
  ok: 0,
  notFound: 1,
  usage: 2,
  unavailable: 3,
  outcomeUnknown: 4,
  failed: 5,
  notLinearizable: 6,
  undecided: 7,
  denied: 8,
  historyGone: 9,
  lockLost: 10,
  incomplete: 11,
} as const;

export type ExitCode = (typeof EXIT_CODES)[keyof typeof EXIT_CODES];

export type FailureKind = Exclude<keyof typeof EXIT_CODES, 'ok'>;

export const EXIT_CODE_HELP = `Exit codes:
  0  success
  1  the key, lease, keyspace, store, shard, member, user, role or token does not exist, or a
     precondition failed
  2  invalid usage, or the cluster rejected the key or value
  3  the cluster or a node is unreachable or unhealthy; nothing was changed
  4  outcome unknown: the write may have been applied, or may be later; read before you retry
  5  any other failure, such as a full disk, a port in use, or an unwritable directory or output
  6  verify: the history violates a guarantee
  7  verify: undecided, because the checker reached its search limit
  8  the credentials are missing or invalid, or lack a permission
  9  watch: the cluster no longer has the changes after the token; scan, export: the keyspace
     has compacted the revision that was being read, or the snapshot was lost
 10  lock: the lock was lost while the command ran; lease keep-alive: the lease was lost
 11  backup create: the backup was written, but lacks data that could not be read`;

/** A command failure. The message states the problem and then the remedy. */
export class CliError extends Error {
  override readonly name = 'CliError';
  readonly kind: FailureKind;
  /** The error code for scripts, printed next to the message in JSON output. */
  readonly code: string;

  constructor(kind: FailureKind, text: string, code?: string) {
    super(text);
    this.kind = kind;
    this.code = code ?? DEFAULT_CODES[kind];
  }

  get exitCode(): ExitCode {
    return EXIT_CODES[this.kind];
  }

  /** Converts any thrown value. */
  static from(error: unknown): CliError {
    if (error instanceof CliError) return error;
    if (error instanceof MatrixError) {
      return new CliError(kindOf(error), error.text, error.code);
    }
    return new CliError('failed', messageOf(error));
  }
}

export function usageError(text: string): CliError {
  return new CliError('usage', text);
}

/** A child process did the work and printed its own messages. `mkv` exits with its code. */
export class ProgramEnded extends Error {
  override readonly name = 'ProgramEnded';
  readonly exitCode: number;

  constructor(exitCode: number) {
    super(`The program exited with code ${exitCode}`);
    this.exitCode = exitCode;
  }
}

const DEFAULT_CODES = {
  notFound: 'NOT_FOUND',
  usage: 'INVALID_ARGUMENT',
  unavailable: 'UNAVAILABLE',
  outcomeUnknown: 'OUTCOME_UNKNOWN',
  failed: 'FAILED',
  notLinearizable: 'NOT_LINEARIZABLE',
  undecided: 'UNDECIDED',
  denied: 'PERMISSION_DENIED',
  historyGone: 'HISTORY_GONE',
  lockLost: 'LOCK_LOST',
  incomplete: 'BACKUP_INCOMPLETE',
} as const;

function kindOf(error: MatrixError): FailureKind {
  if (error.outcome === 'unknown' && error.code !== 'INTERNAL') return 'outcomeUnknown';
  switch (error.code) {
    case 'NOT_FOUND':
    case 'PRECONDITION_FAILED':
      return 'notFound';
    case 'INVALID_ARGUMENT':
    case 'TOO_LARGE':
      return 'usage';
    case 'UNAUTHENTICATED':
    case 'PERMISSION_DENIED':
      return 'denied';
    case 'HISTORY_GONE':
    case 'SNAPSHOT_GONE':
      return 'historyGone';
    case 'INTERNAL':
    case 'UNSUPPORTED':
    case 'DISK_FULL':
      return 'failed';
    default:
      return 'unavailable';
  }
}
