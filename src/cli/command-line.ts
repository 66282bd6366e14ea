// Turns the outcome of a command of `mkv` or `mkv recover` into an exit code.

import { type Command, CommanderError } from 'commander';
import { CliError, EXIT_CODES, type ExitCode, ProgramEnded } from './exit-codes.ts';
import type { Output } from './output/terminal.ts';

/**
 * Runs a command and returns its exit code. A failed write to standard output is reported, but it
 * only replaces the exit code of a success. A closed pipe (`| head`) is not a failure.
 */
export async function runCommandLine(
  program: Command,
  { argv, terminal, report }: CommandLine,
): Promise<number> {
  let exitCode: number = EXIT_CODES.ok;
  try {
    await program.parseAsync([...argv], { from: 'user' });
  } catch (error) {
    // Commander has already printed its error message or the requested help.
    if (error instanceof CommanderError)
      exitCode = error.exitCode === 0 ? EXIT_CODES.ok : EXIT_CODES.usage;
    else if (error instanceof ProgramEnded) exitCode = error.exitCode;
    else exitCode = report(CliError.from(error));
  }
  const failure: NodeJS.ErrnoException | undefined = await terminal.flush();
  if (failure === undefined || failure.code === 'EPIPE' || failure.code === 'ECONNRESET')
    return exitCode;
  const isOk = exitCode === EXIT_CODES.ok;
  const text = `Cannot write to standard output (${failure.message})`;
  const rest = isOk ? ': the output is incomplete, but nothing else failed' : '';
  report(new CliError('failed', `${text}${rest}`, 'OUTPUT_FAILED'));
  return isOk ? EXIT_CODES.failed : exitCode;
}

interface CommandLine {
  readonly argv: readonly string[];
  readonly terminal: Pick<Output, 'flush'>;
  /** Prints a failure and returns its exit code. */
  readonly report: (error: CliError) => ExitCode;
}
