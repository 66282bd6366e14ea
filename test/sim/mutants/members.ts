// Planted bugs in changes of Prophet's membership and of the cluster version.

import type { Mutant } from './mutant.ts';

export const MEMBERS: readonly Mutant[] = [
  {
    name: 'member-id-reused',
    text: 'A new Prophet member gets the lowest unused replica id',
    edits: [
      {
        file: 'node/prophet/members/member-changes.ts',
        replace: 'Math.max(nextId, ...members.map((member) => member.replicaId + 1))',
        by: '[1, 2, 3, 4, 5, 6, 7, 8].find((id) => !members.some((m) => m.replicaId === id))',
      },
    ],
    scenario: 'member-changes',
    check: /and now is on disk/,
    runsMax: 15,
  },
  {
    name: 'second-cluster',
    text: 'A founder with an empty disk starts a new cluster despite `--join`',
    edits: [
      {
        file: 'node/integrity/disk-identity/prophet-start.ts',
        replace: ' && options.isJoining !== true',
        by: '',
      },
    ],
    scenario: 'lone-founder',
    check: /and now is on disk/,
    runsMax: 24,
  },
  {
    name: 'empty-disk-joins',
    text: 'A node with an empty disk takes over the replica of the lost disk',
    edits: [
      {
        file: 'node/integrity/disk-identity/prophet-member.ts',
        replace: 'members.find(({ nonce }) => equalBytes(nonce, identity.nonce))',
        by: 'members.find((member) => member.name === name && isClaimed(member))',
      },
      {
        file: 'node/prophet/client/address-book.ts',
        replace: 'return this.#membership === undefined ||',
        by: 'return true ||',
      },
    ],
    scenario: 'member-changes',
    check: /and now is on disk/,
    runsMax: 15,
  },
  {
    name: 'member-leaves-early',
    text: 'A Prophet member deletes its replica before its removal is committed',
    edits: [
      {
        file: 'node/integrity/disk-identity/prophet-member.ts',
        replace: 'if (own !== undefined) await run(own, options);',
        by: 'if (own?.isLeaving) await group.leave(); else if (own) await run(own, options);',
      },
    ],
    scenario: 'member-changes',
    check: /which is still a member/,
    runsMax: 15,
  },
  {
    name: 'version-raised-early',
    text: 'The cluster version is raised while a member runs an older release',
    edits: [
      {
        file: 'node/prophet/members/version-upgrade.ts',
        replace: 'if (blockers.length > 0) return await this.#logOldestVersion(reports, deadline);',
        by: '',
      },
    ],
    scenario: 'reverted-upgrades',
    check: /supports only versions up to/,
    runsMax: 3,
  },
];
