// Commits policy changes in Prophet with a compare-and-swap on the revision (see
// `prophet/state/policy-state.ts`). A change moves to a newer base revision only after Prophet has
// reported a conflict, when no copy of the earlier request can take effect any more.

import type { PolicyChange, PolicyContext } from '../../../lib/auth/policy-service.ts';
import { type ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import { generateBytes, type Random } from '../../../lib/kernel/random.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import { CHANGE_ID_BYTES, type ChangePolicyResponse, CONFLICT } from '../../prophet/protocol.ts';
import { failWithoutQuorum, type MajorityWatch } from '../admin/prophet-majority.ts';

export interface PolicyWriterOptions extends MajorityWatch {
  /** Must be unpredictable, because change ids and token secrets come from it. */
  readonly random: Random;
  readonly prophet: Pick<ProphetService, 'preparePolicyChange' | 'changePolicy'>;
}

/** The state machine gives every copy of a request the same rejection, so none was applied. */
const REJECTIONS: readonly ErrorCode[] = ['INVALID_ARGUMENT', 'NOT_FOUND', 'PRECONDITION_FAILED'];
/** Further changes are rejected with OVERLOADED. */
const QUEUED_MAX = 1024;

export class PolicyWriter {
  readonly #options: PolicyWriterOptions;
  /** The end of the queue of changes. */
  #last: Promise<unknown> = Promise.resolve();
  #queued = 0;

  constructor(options: PolicyWriterOptions) {
    this.#options = options;
  }

  /** Commits one change at a time, because concurrent ones would only conflict with each other. */
  async commit(change: PolicyChange, context: PolicyContext): Promise<ChangePolicyResponse> {
    if (this.#queued >= QUEUED_MAX) {
      throw new MatrixError('OVERLOADED', `${QUEUED_MAX} policy changes are already waiting`);
    }
    this.#queued += 1;
    const result = this.#last.then(() => this.#commit(change, context));
    this.#last = Promise.allSettled([result]);
    return result.finally(() => {
      this.#queued -= 1;
    });
  }

  async #commit(change: PolicyChange, context: PolicyContext): Promise<ChangePolicyResponse> {
    const { clock, random, prophet } = this.#options;
    const { deadline, signal } = context;
    const changeId = generateBytes(random, CHANGE_ID_BYTES);
    for (;;) {
      const prepared = prophet.preparePolicyChange({}, deadline);
      const base = await failWithoutQuorum(prepared, this.#options);
      if (signal?.aborted === true) {
        const text = 'The caller cancelled the request';
        throw new MatrixError('CANCELLED', text, { outcome: 'not-applied' });
      }
      // One clock that is far ahead must not prune valid tokens.
      const wallMs = Math.min(base.wallMs, Math.floor(clock.wallNow()));
      const request = { change, changeId, wallMs, baseRevision: base.revision };
      const response = await prophet.changePolicy(request, deadline).catch(withOutcome);
      if (response.revision !== CONFLICT) return response;
    }
  }
}

function withOutcome(error: unknown): never {
  if (!(error instanceof MatrixError) || REJECTIONS.includes(error.code)) throw error;
  throw error.withUnknownOutcome();
}
