// Admits and proposes the commands of the keyspaces that a store leads.

import { assert, must } from '../../../../lib/kernel/assert.ts';
import { toHex, toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { EPOCH_VERSION } from '../../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Term } from '../../../../lib/kernel/ids.ts';
import { generateBytes, type Random } from '../../../../lib/kernel/random.ts';
import { RECORD_COST } from '../../../../lib/kernel/steps.ts';
import type { SerialQueues } from '../../../../lib/retry/serial-queues.ts';
import {
  type KeyspaceCommand,
  KeyspaceOutcome,
  type KeyspaceResponse,
  type KeyspaceWrite,
  type KeyspaceWriteGroup,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ShardAccess } from '../../../core/store/shard-access.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { MemoryAdmission } from '../../../core/store/space/memory-admission.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { etcdError } from '../etcd-error.ts';
import { encodeKeyspaceCommand, needsTime, SESSION_FAILURES, toResult } from '../state/commands.ts';
import { growthOfPuts, indexGrowthOf } from '../state/index-growth.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { decodeTransaction } from '../state/transaction.ts';
import { COSTLY_MIN, estimateCost, leaderQueues } from './command-cost.ts';
import { isAdmittedMarker } from './compaction-marker.ts';
import { type Call, type Leader, type Result, respond } from './leader-call.ts';
import { needsMemory, requireRoomToServe } from './space-review.ts';

export interface KeyspaceWritesOptions extends Pick<StoreContext, 'enqueue'> {
  readonly clock: Clock;
  /** Real randomness, because the id of an epoch must not repeat after a restart. */
  readonly random: Random;
  readonly shards: ShardAccess<KeyspaceMachine>;
  readonly disk: DiskAdmission;
  readonly memory: MemoryAdmission;
  readonly clusterVersion: () => number;
}

type Session = KeyspaceCommand['session'];
type Proposed = Pick<KeyspaceCommand, 'action'> &
  Partial<Pick<KeyspaceCommand, 'session' | 'isExempt' | 'authTag' | 'user'>>;

/** A command with the resources that it needs. */
interface Write extends Proposed {
  /** The bytes that the command adds to the index. */
  readonly growthBytes: number;
  /** The size of the stored values that puts with `ignoreValue` write again. */
  readonly copiedBytes: number;
  readonly cost: number;
}

/** From this size on, a retry waits for its earlier attempt instead of appending a copy. */
const LARGE_COMMAND_BYTES = 1024;
const EPOCH_ID_BYTES = 8;

export class KeyspaceWrites {
  readonly #options: KeyspaceWritesOptions;
  /** A transaction waits in one of these, because it cannot be rejected once it is in the log. */
  readonly #cheapWrites: SerialQueues<Leader>;
  readonly #costlyWrites: SerialQueues<Leader>;
  readonly #epochs = new WeakMap<Leader, { readonly term: Term; readonly id: string }>();

  constructor(options: KeyspaceWritesOptions) {
    this.#options = options;
    this.#cheapWrites = leaderQueues(options.clock, 'cheap writes');
    this.#costlyWrites = leaderQueues(options.clock, 'costly writes');
  }

  async runTransaction(sent: KeyspaceWrite, call: Call): Promise<KeyspaceResponse> {
    const leader = this.#options.shards.leaderAt(call);
    const write = this.#weigh(leader, sent);
    const queues = write.cost >= COSTLY_MIN ? this.#costlyWrites : this.#cheapWrites;
    return await queues.of(leader).run(call, () => this.#proposeAlone(write, call), write.cost);
  }

  /** Any other command, such as a lease renewal. It waits in no queue. */
  async runCommand(command: KeyspaceCommand, call: Call): Promise<KeyspaceResponse> {
    const { session, action, authTag, user } = command;
    const { shards, memory } = this.#options;
    assert(action.case !== 'txn', 'A transaction must wait for its turn');
    while (needsTime(action) && !shards.leaderAt(call).hasAppliedOwnTerm)
      await shards.whenReadable(call, { deadline: call.deadline, wantsEngine: true }, () => {});
    const growthBytes = indexGrowthOf(action);
    if (action.case === 'load') requireRoomToServe(shards.leaderAt(call), memory, growthBytes);
    return await this.#proposeAlone(
      { session, action, authTag, user, growthBytes, copiedBytes: 0, cost: 0 },
      call,
    );
  }

  /**
   * Proposes all writes at once, or rejects the group. Its writes then come again one by one, so
   * that each waits with its own deadline, and a full disk rejects only those that add data.
   */
  async runGroup(group: KeyspaceWriteGroup, call: Call): Promise<KeyspaceResponse> {
    if (group.writes.length === 0) throw etcdError('badCommand');
    const leader = this.#options.shards.leaderAt(call);
    const writes = group.writes.map((write) => this.#weigh(leader, write));
    const cost = writes.reduce((sum, write) => sum + write.cost, 0);
    const queue = this.#cheapWrites.of(leader);
    if (!queue.mayStart(call, cost))
      throw new MatrixError(
        'OVERLOADED',
        'The writes must wait for earlier ones of their keyspace',
      );
    const outcomes = await queue.run(call, () => this.#propose(leader, writes, call), cost);
    return respond(leader, { case: 'outcomes', value: { outcomes } });
  }

  encode(leader: Leader, proposed: Proposed): Uint8Array {
    const { machine, term } = leader;
    const { session, action, isExempt, authTag, user } = proposed;
    const timestamp = needsTime(action) ? machine.clock.leaderTime(term) : undefined;
    const epoch = this.#epochOf(leader);
    const allowsEpochs = epoch !== '' && this.#options.clusterVersion() >= EPOCH_VERSION;
    return encodeKeyspaceCommand({
      session,
      timestamp,
      action,
      isSliced: true,
      isExempt,
      authTag,
      user,
      epoch,
      allowsEpochs,
    });
  }

  /** Commands carry a leadership's epoch until the state has it, so it needs no log entry. */
  #epochOf(leader: Leader): string {
    const { term, machine } = leader;
    let epoch = this.#epochs.get(leader);
    if (epoch?.term !== term) {
      epoch = { term, id: toHex(generateBytes(this.#options.random, EPOCH_ID_BYTES)) };
      this.#epochs.set(leader, epoch);
    }
    return epoch.id === machine.epochs.at(-1)?.id ? '' : epoch.id;
  }

  #weigh({ machine }: Leader, { session, txn, authTag, user }: KeyspaceWrite): Write {
    const { index } = machine.revisions;
    const transaction = decodeTransaction(txn);
    const isExempt = isAdmittedMarker(transaction, index);
    const growthBytes = isExempt ? 0 : growthOfPuts(transaction);
    const { copiedBytes, total } = estimateCost(transaction, index);
    const cost = Math.max(total, RECORD_COST);
    const action = { case: 'txn', value: txn } as const;
    return { session, action, isExempt, authTag, user, growthBytes, copiedBytes, cost };
  }

  async #proposeAlone(write: Write, call: Call): Promise<KeyspaceResponse> {
    const leader = this.#options.shards.leaderAt(call);
    const [result] = await this.#propose(leader, [write], call);
    const outcome = KeyspaceOutcome.decode(must(result, 'A command must have a result'));
    return respond(leader, resultOf(outcome, leader));
  }

  /** Resolves with the encoded outcomes. An error is `not-applied` only if no write was applied. */
  #propose(leader: Leader, writes: readonly Write[], { deadline }: Call): Promise<Uint8Array[]> {
    const commands = writes.map((write) => this.encode(leader, write));
    const release = this.#admit(leader, writes, commands);
    return new Promise((resolve, reject) => {
      const results: Uint8Array[] = [];
      let pending = commands.length;
      let failure: MatrixError | undefined;
      let mayHaveApplied = false;
      const end = (): void => {
        pending -= 1;
        if (pending > 0) return;
        release?.();
        if (failure === undefined) resolve(results);
        else reject(mayHaveApplied ? failure.withUnknownOutcome() : failure);
      };
      const fail = (error: MatrixError): void => {
        failure ??= error;
        mayHaveApplied ||= error.outcome === 'unknown';
        end();
      };
      commands.forEach((bytes, at) => {
        const succeed = (result: Uint8Array): void => {
          results[at] = result;
          mayHaveApplied = true;
          end();
        };
        const callId = callIdOf(writes[at]?.session, bytes);
        leader.propose(bytes, { deadline, resolve: succeed, reject: fail }, false, callId);
      });
      this.#options.enqueue(leader);
    });
  }

  /** Reserves disk space and index memory, or throws. The returned function frees the memory. */
  #admit(
    leader: Leader,
    writes: readonly Write[],
    commands: readonly Uint8Array[],
  ): (() => void) | undefined {
    const { disk, memory } = this.#options;
    const growthBytes = writes.reduce((sum, write) => sum + write.growthBytes, 0);
    if (growthBytes > 0) {
      const copiedBytes = writes.reduce((sum, write) => sum + write.copiedBytes, 0);
      disk.checkNotFull(leader);
      disk.reserve(
        leader,
        commands.reduce((sum, { length }) => sum + length, copiedBytes),
      );
    } else disk.checkNotExhausted(leader);
    const isCounted = writes.some(({ action }) => needsMemory(leader, action, growthBytes));
    return isCounted ? memory.reserve(leader, growthBytes) : undefined;
  }
}

function callIdOf(session: Session, command: Uint8Array): string | undefined {
  if (session === undefined || command.length < LARGE_COMMAND_BYTES) return undefined;
  return `${session.sequence}/${toMapKey(session.clientId)}`;
}

function resultOf(outcome: KeyspaceOutcome, { machine }: Leader): Result {
  switch (outcome.failure) {
    case SESSION_FAILURES.expired: {
      const hint = { sessionFloor: machine.sessionFloor };
      throw new MatrixError('SESSION_EXPIRED', 'The session has expired on this shard', { hint });
    }
    case SESSION_FAILURES.full:
      throw new MatrixError('OVERLOADED', 'The session has too many unacknowledged writes');
    default:
      return toResult(outcome);
  }
}
