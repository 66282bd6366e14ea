// Bugs of the client library.

import type { Mutant } from './mutant.ts';

export const CLIENTS: readonly Mutant[] = [
  {
    name: 'repeated-unstamped',
    text: 'A client repeats a write without saying that it is the same',
    edits: [
      {
        file: 'client/calls.ts',
        replace: 'session: this.#session }',
        by: 'session: this.#tried.size === 0 ? this.#session : undefined }',
      },
    ],
    scenario: 'programs',
    runsMax: 10,
  },
  {
    name: 'client-forgets-unknown',
    text: 'A client says of a write that may have happened that it has failed',
    edits: [
      {
        file: 'client/calls.ts',
        replace: 'this.isWrite = session !== undefined;',
        by: 'this.isWrite = false;',
      },
    ],
    scenario: 'programs',
    runsMax: 10,
  },
  {
    name: 'answers-mixed-up',
    text: 'Answers that come together go to the calls of each other',
    edits: [
      {
        file: 'client/node-stream.ts',
        replace: 'for (const answer of answers) this.#settle(answer);',
        by: 'answers.forEach((answer, at) => this.#settle({ ...answer, id: answers.at(-1 - at)?.id ?? 0 }));',
      },
    ],
    scenario: 'programs',
    runsMax: 10,
  },
];
