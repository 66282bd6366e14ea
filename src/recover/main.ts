// The process behind `mkv recover`: real streams, exit code. The command line starts it
// (src/cli/commands/recover-command.ts).

import { createInterface } from 'node:readline/promises';
import { ProcessOutput } from '../cli/output/process-output.ts';
import { runRecover } from './program.ts';

const terminal = new ProcessOutput();

process.exitCode = await runRecover(process.argv.slice(2), {
  terminal,
  ask: async (question) => {
    // Nobody can confirm a plan that was not shown.
    if (process.stdin.isTTY !== true || (await terminal.flush()) !== undefined) return undefined;
    const reader = createInterface({ input: process.stdin, output: process.stdout });
    try {
      return await reader.question(question);
    } finally {
      reader.close();
    }
  },
});
