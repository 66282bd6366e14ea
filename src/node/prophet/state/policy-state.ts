// The access policy in Prophet's state machine.
//
// Calls to Prophet are retried, so a change can arrive twice or late. A late grant must not undo a
// revocation. Each change therefore names its base revision, and takes effect only on that one. The
// ids of the latest changes tell the retry of an applied change from a conflict with another.
//
// Invariants: the policy in memory equals the records on disk; the revision never decreases.

import { withoutCutoffs } from '../../../lib/auth/certificate-cutoffs.ts';
import { EMPTY_POLICY, type Policy } from '../../../lib/auth/policy.ts';
import { applyChange } from '../../../lib/auth/policy-change.ts';
import { equalBytes } from '../../../lib/kernel/bytes.ts';
import { CUTOFF_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ApplyBatch } from '../../core/shard/model/state-machine.ts';
import { CHANGE_ID_BYTES, type ChangePolicyRequest, CONFLICT } from '../protocol.ts';
import type { CommandResult } from './commands.ts';
import {
  CUTOFF_RECORD,
  REVISION_RECORD,
  type RecordCodec,
  ROLE_RECORD,
  TOKEN_RECORD,
  USER_RECORD,
} from './policy-records.ts';
import { RECORD_KINDS } from './records.ts';

/** A retry that arrives after more changes than this has an unknown outcome. */
const CHANGE_IDS_MAX = 256;

const KINDS: readonly (number | undefined)[] = [
  RECORD_KINDS.policyRevision,
  RECORD_KINDS.role,
  RECORD_KINDS.user,
  RECORD_KINDS.token,
  RECORD_KINDS.cutoff,
];

export function isPolicyKey(key: Uint8Array): boolean {
  return KINDS.includes(key[1]);
}

export class PolicyState {
  #policy: Policy = EMPTY_POLICY;
  #changeIds: readonly Uint8Array[] = [];

  /** Immutable: a change replaces the object. */
  get policy(): Policy {
    return this.#policy;
  }

  /** Replaces the state with Prophet's records, which are in key order. */
  load(entries: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]): void {
    const list = <Item>(kind: number, codec: RecordCodec<Item>): readonly Item[] =>
      entries
        .filter(({ key }) => key[1] === kind)
        .map(({ key, value }) => codec.decode(key, value));
    const [latest] = list(RECORD_KINDS.policyRevision, REVISION_RECORD);
    this.#changeIds = latest?.changeIds ?? [];
    const cutoffs = list(RECORD_KINDS.cutoff, CUTOFF_RECORD);
    this.#policy = {
      revision: latest?.revision ?? 0,
      roles: list(RECORD_KINDS.role, ROLE_RECORD),
      users: list(RECORD_KINDS.user, USER_RECORD),
      tokens: list(RECORD_KINDS.token, TOKEN_RECORD),
      ...(cutoffs.length > 0 && { cutoffs }),
    };
  }

  /** The value of the result is a revision that includes the change, or CONFLICT. */
  apply(request: ChangePolicyRequest, batch: ApplyBatch, clusterVersion: number): CommandResult {
    if (request.changeId.length !== CHANGE_ID_BYTES) {
      return { type: 'rejected', code: 'INVALID_ARGUMENT', text: 'The change has no valid id' };
    }
    if (request.baseRevision !== this.#policy.revision) return this.#resultOfStale(request);
    let next: Policy;
    try {
      next = applyChange(this.#policy, request);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      return { type: 'rejected', code: error.code, text: error.text };
    }
    // A member of an older release deletes a user without a cutoff.
    if (clusterVersion < CUTOFF_VERSION && next.cutoffs) next = withoutCutoffs(next);
    if (next !== this.#policy) this.#store(next, { changeId: request.changeId, batch });
    return { type: 'done', value: next.revision };
  }

  #resultOfStale({ baseRevision, changeId }: ChangePolicyRequest): CommandResult {
    const { revision } = this.#policy;
    const winner = this.#changeIds[revision - baseRevision - 1];
    if (winner === undefined) {
      const text = `Cannot tell whether the change of revision ${baseRevision} was applied: the policy has revision ${revision}`;
      return { type: 'rejected', code: 'OUTCOME_UNKNOWN', text };
    }
    return { type: 'done', value: equalBytes(winner, changeId) ? baseRevision + 1 : CONFLICT };
  }

  #store(
    next: Policy,
    { changeId, batch }: { readonly changeId: Uint8Array; readonly batch: ApplyBatch },
  ): void {
    const { roles, users, tokens, cutoffs = [] } = this.#policy;
    writeDifference(batch, { codec: ROLE_RECORD, before: roles, after: next.roles });
    writeDifference(batch, { codec: USER_RECORD, before: users, after: next.users });
    writeDifference(batch, { codec: TOKEN_RECORD, before: tokens, after: next.tokens });
    writeDifference(batch, { codec: CUTOFF_RECORD, before: cutoffs, after: next.cutoffs ?? [] });
    this.#policy = next;
    this.#changeIds = [changeId, ...this.#changeIds].slice(0, CHANGE_IDS_MAX);
    const record = { revision: next.revision, changeIds: this.#changeIds };
    batch.put(REVISION_RECORD.key(record), REVISION_RECORD.encode(record));
  }
}

/** Writes the items that differ by identity. A changed item is deleted and then written again. */
function writeDifference<Item>(
  batch: ApplyBatch,
  lists: {
    readonly codec: RecordCodec<Item>;
    readonly before: readonly Item[];
    readonly after: readonly Item[];
  },
): void {
  const { codec } = lists;
  const removed = new Set(lists.before);
  const added = lists.after.filter((item) => !removed.delete(item));
  for (const item of removed) batch.delete(codec.key(item));
  for (const item of added) batch.put(codec.key(item), codec.encode(item));
}
