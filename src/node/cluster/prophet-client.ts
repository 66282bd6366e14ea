// Finds the leader of Prophet and asks it: remembers who answered last, follows hints, and tries
// all members in turn until the deadline. When this node's own member leads, it is asked directly.
//
// Invariant: the terms of the answers handed out never fall. What an older leader says, who does
// not know yet that it was replaced, is dropped.

import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID, type ReplicaId } from '../../kernel/ids.ts';
import type { Random } from '../../kernel/random.ts';
import type { Attempt } from '../../retry/attempt.ts';
import { Retry, type RetryLimits } from '../../retry/retry.ts';
import { fromErrorMessage } from '../../wire/protobuf/error-codec.ts';
import type { Transport } from '../transport/transport.ts';
import type { AddressBook } from './address-book.ts';
import { type ProphetCall, type ProphetService, serviceThrough } from './prophet-calls.ts';

export interface ProphetClientOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  /** Prophet on this node, if it has that role. */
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

/** Prophet's calls, answered by its leader wherever that is. */
export function createProphetClient(options: ProphetClientOptions): ProphetService {
  const search = new MemberSearch(options);
  return serviceThrough((call, deadline) => search.ask(call, deadline));
}

class MemberSearch {
  readonly #options: ProphetClientOptions;
  /** Who answered last, or was named by somebody. */
  #leader: ReplicaId = NO_ID;
  #term = 0;

  constructor(options: ProphetClientOptions) {
    this.#options = options;
  }

  ask<Answer>(call: ProphetCall<Answer>, deadline: number): Promise<Answer> {
    const { clock, random } = this.#options;
    const tried = new Set<ReplicaId>();
    return new Retry<ReplicaId, Answer>(
      { clock, random, limits: LIMITS },
      {
        request: { deadline },
        // Each question may be asked twice: no refusal need say that an earlier one was heard.
        isWrite: false,
        choose: () => this.#choose(tried),
        attempt: (member, attempt) => this.#attempt(call, { member, attempt }),
        learn: (refusal, member) => {
          tried.add(member);
          this.#learn(refusal, member);
          return false;
        },
        wait: async (retry) => {
          tried.clear();
          await retry.sleep(retry.nextBackoffMs());
        },
        timeout: ({ cause }) => {
          const reason = cause instanceof MatrixError ? `: ${cause.message}` : '';
          return new MatrixError('TIMEOUT', `No leader of Prophet answered in time${reason}`, {
            cause,
          });
        },
      },
    ).run();
  }

  #choose(tried: ReadonlySet<ReplicaId>): ReplicaId | undefined {
    const { members } = this.#options.addressBook;
    if (this.#leader !== NO_ID && !tried.has(this.#leader)) return this.#leader;
    return members.find(({ replicaId }) => !tried.has(replicaId))?.replicaId;
  }

  async #attempt<Answer>(call: ProphetCall<Answer>, target: Target): Promise<Answer> {
    const { local, addressBook } = this.#options;
    const member = addressBook.members.find(({ replicaId }) => replicaId === target.member);
    const answer =
      local !== undefined && local.name === member?.name
        ? await call.askLocally(local.prophet, target.attempt.deadline)
        : await this.#askPeer(call, target);
    const term = call.termOf(answer) ?? this.#term;
    if (term < this.#term) {
      throw new MatrixError('NOT_LEADER', `Answer is of term ${term}, but ${this.#term} was seen`);
    }
    this.#term = term;
    this.#leader = target.member;
    return answer;
  }

  async #askPeer<Answer>(call: ProphetCall<Answer>, target: Target): Promise<Answer> {
    const { transport, addressBook } = this.#options;
    const { member, attempt } = target;
    const address = addressBook.memberAddress(member);
    if (address === undefined) {
      throw new MatrixError('UNAVAILABLE', `Prophet has no member ${member}`);
    }
    const request = { request: call.question };
    const options = { toStoreId: NO_ID, deadline: attempt.deadline, attempt };
    const { response } = await transport.call(address, request, options);
    if (response.case === 'error') throw fromErrorMessage(response.value);
    return call.read(response);
  }

  /** Who did not answer is not the leader; it may know who is. */
  #learn({ code, hint }: MatrixError, member: ReplicaId): void {
    if (this.#leader === member) this.#leader = NO_ID;
    const leader = code === 'NOT_LEADER' ? hint?.leader : undefined;
    if (leader === undefined || leader.replicaId === NO_ID || leader.term < this.#term) return;
    this.#leader = leader.replicaId;
  }
}
