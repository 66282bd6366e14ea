// What must be true of a cluster after every event, whatever fails: the door of this room. The
// world tells it of every write that reached a disk and of every Raft message that left a node;
// nothing that a node believes is asked for. It throws InvariantViolation.

import { EMPTY } from '../../../src/kernel/bytes.ts';
import type { WriteOperation } from '../../../src/node/storage/engine.ts';
import type { SortedMap } from '../../../src/node/storage/sorted-map.ts';
import type { Envelope } from '../../../src/node/transport/transport.ts';
import { AppliedStates } from './applied-states.ts';
import { CommitTerms } from './commit-terms.ts';
import { Coverage } from './coverage.ts';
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

export class Invariants {
  readonly #machines = new Map<string, StoredMachine>();
  /** What was on the disks that are not in their machines now. */
  readonly #former = new Map<string, StoredMachine>();
  /** What is on the disks in whose place an older copy is. */
  readonly #newest = new Map<string, StoredMachine>();
  readonly #leaders = new Leaders();
  readonly #changes = new MemberChanges();
  readonly #memberIds = new MemberIds();
  readonly #forgotten = new ForgottenVotes();
  readonly #logs = new ReplicatedLogs();
  readonly #commitTerms = new CommitTerms();
  readonly #states = new AppliedStates();
  readonly #coverage = new Coverage();
  readonly #removals = new Removals();
  readonly #effects = new SingleEffects();

  /** This batch has become durable. */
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
    this.#coverage.written(seen);
    this.#removals.written(seen);
    this.#effects.written(seen);
  }

  /** The machine begins anew with an empty disk. */
  wiped(name: string): void {
    const machine = this.#machines.get(name);
    if (machine !== undefined) {
      this.#forgotten.wiped(machine);
      this.#former.set(name, machine);
    }
    this.#machines.delete(name);
  }

  /** The disk that was wiped last is in the machine again, or the one that had taken its place. */
  exchanged(name: string): void {
    const present = this.#machines.get(name) ?? new StoredMachine(name);
    const former = this.#former.get(name) ?? new StoredMachine(name);
    this.#machines.set(name, former);
    this.#former.set(name, present);
    this.#forgotten.exchanged({ out: present, back: former });
  }

  /** The machine has an older state of its disk: what its replicas have said since is forgotten. */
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

  /** This message leaves the machine. */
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
  }
}
