// The entry point of the `mkv recover` process: connects the standard streams and sets the exit
// code. The CLI starts it (src/cli/commands/recover-command.ts).

import { createInterface } from 'node:readline/promises';
import { ProcessOutput } from '../cli/output/process-output.ts';
import { ignoreStraySignals } from '../lib/telemetry/signals.ts';
import { runRecover } from './program.ts';

ignoreStraySignals();
const terminal = new ProcessOutput();

process.exitCode = await runRecover(process.argv.slice(2), {
  terminal,
  ask: async (question) => {
    // Do not prompt without a terminal, or if the plan could not be printed.
    if (process.stdin.isTTY !== true || (await terminal.flush()) !== undefined) return undefined;
    const reader = createInterface({ input: process.stdin, output: process.stdout });
    try {
      return await reader.question(question);
    } finally {
      reader.close();
    }
  },
});
