// Planted bugs in authentication, permissions and the distribution of the access policy.

import type { Mutant } from './mutant.ts';

export const AUTH: readonly Mutant[] = [
  {
    name: 'open-stream-keeps-access',
    text: 'An open stream keeps the permissions that it started with',
    edits: [
      {
        file: 'lib/auth/credential.ts',
        replace: 'if (index !== this.#index) {',
        by: 'if (this.#index === undefined) {',
      },
    ],
    scenario: 'revocations',
    check: /after the revocation/,
    runsMax: 9,
  },
  {
    name: 'policy-never-expires',
    text: 'A node that cannot reach Prophet uses its access policy forever',
    edits: [
      {
        file: 'node/access/policy-cache.ts',
        replace: 'if (this.#expiryTimer !== undefined) return undefined;',
        by: 'if (this.#policy !== undefined) return undefined;',
      },
    ],
    scenario: 'revocations',
    check: /after the revocation/,
    runsMax: 21,
  },
  {
    name: 'revocation-not-awaited',
    text: 'A revocation returns before the nodes have loaded it, without naming them',
    edits: [
      {
        file: 'node/features/auth/policy-admin.ts',
        replace: 'const query = { minRevision: revision,',
        by: 'if (change.type !== "create-token") return { revision, pendingNodes: [] };\nconst query = { minRevision: revision,',
      },
    ],
    scenario: 'revocations',
    check: /after the revocation/,
    runsMax: 9,
  },
  {
    name: 'scan-past-prefix',
    text: 'Only the start of a range is checked against the granted prefix',
    edits: [
      { file: 'lib/auth/grants.ts', replace: ': rangeCovers(granted, range);', by: ': true;' },
    ],
    scenario: 'revocations',
    check: /leaves the granted prefix/,
    runsMax: 9,
  },
  {
    name: 'batch-first-key-checked',
    text: 'Only the first key of a batch is checked against the permissions',
    edits: [
      {
        file: 'node/features/kv/server/authorized-kv.ts',
        replace: 'for (const write of writes) {',
        by: 'for (const write of writes.slice(0, 1)) {',
      },
    ],
    scenario: 'revocations',
    check: /leaves the granted prefix/,
    runsMax: 9,
  },
  {
    name: 'foreign-peer-accepted',
    text: 'A peer of another cluster is accepted',
    edits: [
      {
        file: 'node/core/transport/handshake.ts',
        replace: 'if (hello.clusterId !== this.#clusterId) throw',
        by: 'if (false) throw',
      },
    ],
    scenario: 'revocations',
    check: /a peer of another cluster/,
    runsMax: 9,
  },
];
