// The entry point of the checkers for invariants that must hold after every event, under any fault.
// The world reports every durable write and every outgoing Raft message. The checkers never query a
// node's own view, and throw InvariantViolation.

import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import type { WriteOperation } from '../../../src/node/core/storage/engine.ts';
import type { SortedMap } from '../../../src/node/core/storage/sorted-map.ts';
import type { Envelope } from '../../../src/node/core/transport/transport.ts';
import { AppliedStates } from './applied-states.ts';
import { CommitTerms } from './commit-terms.ts';
import { Coverage } from './coverage.ts';
import { DroppedShards } from './dropped-shards.ts';
import { ForgottenVotes } from './forgotten-votes.ts';
import { checkHardStates } from './hard-states.ts';
import { Leaders } from './leaders.ts';
import { MemberChanges } from './member-changes.ts';
import { MemberIds } from './member-ids.ts';
import { checkPromise } from './promises.ts';
import { Removals } from './removals.ts';
import { ReplicatedLogs } from './replicated-logs.ts';
import { SingleEffects } from './single-effects.ts';
import { StoredMachine } from './stored-machine.ts';
import { TransactionOutcomes } from './transaction-outcomes.ts';

export class Invariants {
  readonly #machines = new Map<string, StoredMachine>();
  /** The contents of the disks that are currently out of their machines. */
  readonly #former = new Map<string, StoredMachine>();
  /** The newest contents of the disks that are currently rolled back. */
  readonly #newest = new Map<string, StoredMachine>();
  readonly #leaders = new Leaders();
  readonly #changes = new MemberChanges();
  readonly #memberIds = new MemberIds();
  readonly #forgotten = new ForgottenVotes();
  readonly #logs = new ReplicatedLogs();
  readonly #commitTerms = new CommitTerms();
  readonly #states = new AppliedStates();
  readonly #dropped = new DroppedShards();
  readonly #coverage = new Coverage(this.#dropped);
  readonly #removals = new Removals(this.#logs, this.#dropped);
  readonly #effects = new SingleEffects();
  readonly #outcomes = new TransactionOutcomes();

  /** Called when a batch becomes durable. */
  written(name: string, operations: readonly WriteOperation[]): void {
    let machine = this.#machines.get(name);
    if (machine === undefined) {
      machine = new StoredMachine(name);
      this.#machines.set(name, machine);
    }
    const seen = machine.write(operations);
    checkHardStates(seen);
    this.#memberIds.written(seen, operations);
    this.#logs.written(seen);
    this.#commitTerms.written(seen);
    this.#states.written(seen);
    this.#dropped.written(seen);
    this.#coverage.written(seen);
    this.#removals.written(seen);
    this.#effects.written(seen);
    this.#outcomes.written(seen);
  }

  allowRepeats(entry: Entry): void {
    this.#effects.allowRepeats(entry);
  }

  /** Called when the machine gets an empty disk. */
  wiped(name: string): void {
    const machine = this.#machines.get(name);
    if (machine !== undefined) {
      this.#forgotten.wiped(machine);
      this.#former.set(name, machine);
    }
    this.#machines.delete(name);
  }

  /** Called when the most recently wiped disk and its replacement are swapped. */
  exchanged(name: string): void {
    const present = this.#machines.get(name) ?? new StoredMachine(name);
    const former = this.#former.get(name) ?? new StoredMachine(name);
    this.#machines.set(name, former);
    this.#former.set(name, present);
    this.#forgotten.exchanged({ out: present, back: former });
  }

  /** Called when the disk is rolled back, so that its replicas lose their later promises. */
  putBack(name: string, found: SortedMap): void {
    const present = this.#machines.get(name) ?? new StoredMachine(name);
    const older = new StoredMachine(name);
    older.write([...found.from(EMPTY)].map((record) => ({ type: 'put', ...record })));
    this.#machines.set(name, older);
    this.#newest.set(name, present);
    this.#forgotten.wiped(present);
  }

  restored(name: string): void {
    const newest = this.#newest.get(name) ?? new StoredMachine(name);
    this.#machines.set(name, newest);
    this.#forgotten.restored(newest);
  }

  /** Called when a message leaves the machine. */
  sent(name: string, { shardId, shard, message }: Envelope): void {
    const stored = this.#machines.get(name)?.shards.get(shardId);
    checkPromise(message, { where: `Shard ${shardId} on ${name}`, stored });
    this.#forgotten.sent(name, { shardId, message });
    this.#changes.sent(shardId, message);
    if (message.type !== 'append' && message.type !== 'heartbeat') return;
    const { from, term, commit } = message;
    this.#leaders.led(shardId, term, from);
    const { confVersion } = shard.epoch;
    this.#logs.claimed({ shardId, leader: from, commit, confVersion });
    if (message.type === 'append') this.#commitTerms.sent(shardId, message);
    else this.#commitTerms.heartbeatSent(shardId, message);
  }
}
