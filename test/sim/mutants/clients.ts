// Planted bugs in the client library.

import type { Mutant } from './mutant.ts';

export const CLIENTS: readonly Mutant[] = [
  {
    name: 'repeated-unstamped',
    text: 'A client retries a write without its session',
    edits: [
      {
        file: 'client/calls.ts',
        replace: 'session: this.#session }',
        by: 'session: this.#tried.size === 0 ? this.#session : undefined }',
      },
    ],
    scenario: 'programs',
    check: /^not-linearizable/,
    runsMax: 10,
  },
  {
    name: 'client-forgets-unknown',
    text: 'A client reports a write with an unknown outcome as not applied',
    edits: [
      {
        file: 'client/calls.ts',
        replace: 'this.isWrite = session !== undefined;',
        by: 'this.isWrite = false;',
      },
    ],
    scenario: 'programs',
    check: /^not-linearizable/,
    runsMax: 10,
  },
  {
    name: 'answers-mixed-up',
    text: 'Responses in one frame are delivered to the wrong requests',
    edits: [
      {
        file: 'client/node-stream.ts',
        replace: 'for (const answer of answers) this.#settle(answer);',
        by: 'answers.forEach((answer, at) => this.#settle({ ...answer, id: answers.at(-1 - at)?.id ?? 0 }));',
      },
    ],
    scenario: 'programs',
    check: /^not-linearizable/,
    runsMax: 10,
  },
];
