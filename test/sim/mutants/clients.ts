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
    name: 'reused-stamp-accepted',
    text: 'A shorter batch under a reused stamp gets the stored result',
    edits: [{ file: 'lib/api/kv/reused-stamps.ts', replace: '!isPossible', by: 'false' }],
    scenario: 'invalid-calls',
    check: /result of another batch/,
    runsMax: 2,
  },
  {
    name: 'negative-limit-accepted',
    text: 'A scan with a negative limit returns nothing',
    edits: [{ file: 'client/item.ts', replace: "toNumber('limit', limit) >= 0", by: 'true' }],
    scenario: 'invalid-calls',
    check: /negative limit/,
    runsMax: 2,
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
