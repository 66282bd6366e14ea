// Finds Prophet's leader and sends it requests. The client remembers the last leader, follows
// leader hints, and tries each member in turn until the deadline. It calls the local member
// directly, without the network.
//
// Invariant: the terms of the returned responses never decrease. Responses from a stale leader are
// dropped.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID, type ReplicaId } from '../../../lib/kernel/ids.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { Attempt } from '../../../lib/retry/attempt.ts';
import { Retry, type RetryLimits } from '../../../lib/retry/retry.ts';
import type { PeerAccess } from './address-book.ts';
import { type ProphetCall, type ProphetService, serviceThrough } from './prophet-calls.ts';

export interface ProphetClientOptions extends PeerAccess {
  readonly random: Random;
  /** The local Prophet member, if this node has that role. */
  readonly local?: { readonly name: string; readonly prophet: ProphetService };
}

const LIMITS: RetryLimits = {
  attemptTimeoutMs: 1000,
  attemptTimeoutMsMax: 1000,
  backoffMs: 20,
  backoffMsMax: 250,
};

interface Target {
  readonly member: ReplicaId;
  readonly attempt: Attempt;
}

/** Returns a service that sends each call to Prophet's current leader. */
export function createProphetClient(options: ProphetClientOptions): ProphetService {
  const search = new MemberSearch(options);
  return serviceThrough((call, deadline) => search.send(call, deadline));
}

class MemberSearch {
  readonly #options: ProphetClientOptions;
  /** The member that responded last, or that the last hint named. */
  #leader: ReplicaId = NO_ID;
  #term = 0;

  constructor(options: ProphetClientOptions) {
    this.#options = options;
  }

  send<Result>(call: ProphetCall<Result>, deadline: number): Promise<Result> {
    const { clock, random } = this.#options;
    const tried = new Set<ReplicaId>();
    return new Retry<ReplicaId, Result>(
      { clock, random, limits: LIMITS },
      {
        request: { deadline },
        // Every call is safe to retry, so an error need not report an earlier attempt's outcome.
        isWrite: false,
        choose: () => this.#choose(tried),
        attempt: (member, attempt) => this.#attempt(call, { member, attempt }),
        learn: (error, member) => {
          tried.add(member);
          this.#learn(error, member);
          return false;
        },
        wait: async (retry) => {
          tried.clear();
          await retry.sleep(retry.nextBackoffMs());
        },
        timeout: ({ cause }) => {
          const reason = cause instanceof MatrixError ? `: ${cause.message}` : '';
          return new MatrixError('TIMEOUT', `Timed out waiting for Prophet's leader${reason}`, {
            cause,
          });
        },
      },
    ).run();
  }

  #choose(tried: ReadonlySet<ReplicaId>): ReplicaId | undefined {
    const { addressBook } = this.#options;
    const untried = [this.#leader, ...addressBook.members.map(({ replicaId }) => replicaId)].filter(
      (member) => member !== NO_ID && !tried.has(member),
    );
    return untried.find((one) => !addressBook.isLost(addressBook.memberAddress(one))) ?? untried[0];
  }

  async #attempt<Result>(call: ProphetCall<Result>, target: Target): Promise<Result> {
    const { local, addressBook } = this.#options;
    const member = addressBook.members.find(({ replicaId }) => replicaId === target.member);
    const result =
      local !== undefined && local.name === member?.name
        ? await call.callLocally(local.prophet, target.attempt.deadline)
        : await this.#callPeer(call, target);
    const term = call.termOf(result) ?? this.#term;
    if (term < this.#term) {
      throw new MatrixError(
        'NOT_LEADER',
        `Stale response from term ${term}: the current term is ${this.#term}`,
      );
    }
    this.#term = term;
    this.#leader = target.member;
    return result;
  }

  async #callPeer<Result>(call: ProphetCall<Result>, target: Target): Promise<Result> {
    const { transport, addressBook } = this.#options;
    const { member, attempt } = target;
    const address = addressBook.memberAddress(member);
    if (address === undefined) {
      throw new MatrixError('UNAVAILABLE', `Prophet has no member ${member}`);
    }
    const request = { request: call.body };
    const options = { toStoreId: NO_ID, deadline: attempt.deadline, attempt };
    const { response } = await transport.call(address, request, options);
    addressBook.markReached(address);
    return call.read(response);
  }

  /** Forgets the failed member as leader, and follows its leader hint if there is one. */
  #learn({ code, hint }: MatrixError, member: ReplicaId): void {
    if (this.#leader === member) this.#leader = NO_ID;
    const leader = code === 'NOT_LEADER' ? hint?.leader : undefined;
    if (leader === undefined || leader.replicaId === NO_ID || leader.term < this.#term) return;
    this.#leader = leader.replicaId;
  }
}
