// Prophet's replicated state machine: the stores, the shards, the allocated ids and the access
// policy. Rapidly changing data (heartbeats, sizes, operators) is not replicated, and a new leader
// rebuilds it.
//
// Invariants: every record in memory equals the record on disk; `nextId` never decreases and
// exceeds every known id; a shard's epoch never decreases; a removed store stays removed.

import { unreachable } from '../../../lib/kernel/assert.ts';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { equalBytes, view } from '../../../lib/kernel/bytes.ts';
import { descendsFrom } from '../../../lib/kernel/cluster/cluster-lineage.ts';
import { OLDEST_CLUSTER_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import { isClaimed, type Membership } from '../../../lib/kernel/cluster/membership.ts';
import type { EntryId, ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import { isNewerEpoch, type ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type {
  ApplyBatch,
  StateMachine,
  StateReader,
} from '../../core/shard/model/state-machine.ts';
import { CorruptRecordError } from '../../core/storage/checksum.ts';
import { LIMITS } from '../prophet-config.ts';
import type { KnownStore } from '../protocol.ts';
import { CatalogState } from './catalog-state.ts';
import {
  type CommandOf,
  checkBootstrap,
  checkRegistration,
  checkShard,
  checkStateChange,
  hasForeignId,
  highestId,
  type ProphetState,
  type Rejection,
} from './command-checks.ts';
import { type Command, type CommandResult, decodeCommand, encodeResult } from './commands.ts';
import { initialShards, isInitial } from './initial-shards.ts';
import { isPolicyKey, PolicyState } from './policy-state.ts';
import type { ClusterRecord, StoreRecord } from './records.ts';
import * as records from './records.ts';

/** Placeholders for a store that a recovery adds. The store fills them in when it registers. */
const UNREGISTERED: Omit<StoreRecord, keyof KnownStore> = {
  address: '',
  httpAddress: '',
  version: '',
  labels: {},
  isProphetMember: false,
  incarnation: 0,
  state: 'serving',
};

export class ProphetMachine implements StateMachine {
  #cluster: ClusterRecord = records.FIRST_CLUSTER;
  readonly #stores = new Map<StoreId, StoreRecord>();
  readonly #shards = new Map<ShardId, ShardMeta>();
  readonly #members = new Map<string, Uint8Array>();
  /** 0 until the version is first raised. */
  #raisedVersion = 0;
  #membership: Membership | undefined;
  readonly #policy = new PolicyState();
  #catalog = new CatalogState();
  readonly #initialShards = new Map<ShardId, ShardMeta>();
  #storesRevision = 0;
  #onShardChanged: (id: ShardId) => void = () => {};

  /** A read-only view of the state. The maps are live, so copy them to keep a snapshot. */
  get state(): ProphetState {
    return {
      cluster: this.#cluster,
      stores: this.#stores,
      shards: this.#shards,
      members: this.#members,
      clusterVersion: this.#clusterVersion,
      membership: this.#membership,
      policy: this.#policy.policy,
      catalog: this.#catalog,
    };
  }

  /** False while the oldest version is only assumed, as in a new cluster. */
  get hasRaisedVersion(): boolean {
    return this.#raisedVersion >= OLDEST_CLUSTER_VERSION;
  }

  get #clusterVersion(): number {
    return Math.max(OLDEST_CLUSTER_VERSION, this.#raisedVersion);
  }

  /** Changes whenever the stores do. It is not replicated, so it differs between members. */
  get storesRevision(): number {
    return this.#storesRevision;
  }

  /** The shards that have not changed since Prophet created them. */
  initialShards(): Iterable<ShardMeta> {
    return this.#initialShards.values();
  }

  /** Sets the one listener that is called when a command has written or deleted a shard. */
  watchShards(listener: (id: ShardId) => void): void {
    this.#onShardChanged = listener;
  }

  load(reader: StateReader) {
    return reader.list(records.PROPHET_RANGE).then((entries) => this.#fill(entries));
  }

  apply(_id: EntryId, command: Uint8Array, batch: ApplyBatch): Uint8Array {
    return encodeResult(this.#executeEncoded(command, batch));
  }

  flush(_batch: ApplyBatch): void {
    // Every command writes its own records, so nothing is buffered until the end of the turn.
  }

  #fill(entries: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]): void {
    this.#cluster = records.FIRST_CLUSTER;
    this.#stores.clear();
    this.#storesRevision += 1;
    this.#shards.clear();
    this.#initialShards.clear();
    this.#members.clear();
    this.#catalog = new CatalogState();
    this.#raisedVersion = 0;
    this.#membership = undefined;
    for (const { key, value } of entries) if (!isPolicyKey(key)) this.#loadRecord(key, value);
    this.#policy.load(entries);
  }

  #loadRecord(key: Uint8Array, value: Uint8Array): void {
    const kind = key[1];
    if (kind === records.RECORD_KINDS.cluster) {
      this.#cluster = records.decodeCluster(key, value);
    } else if (kind === records.RECORD_KINDS.store) {
      const store = records.decodeStore(key, value);
      this.#stores.set(store.id, store);
    } else if (kind === records.RECORD_KINDS.shard) {
      this.#setShard(records.decodeShard(key, value));
    } else if (kind === records.RECORD_KINDS.member) {
      this.#members.set(view(key.subarray(2)).toString('utf8'), records.decodeMember(key, value));
    } else if (kind === records.RECORD_KINDS.version) {
      this.#raisedVersion = records.decodeVersion(key, value);
    } else if (kind === records.RECORD_KINDS.membership) {
      this.#membership = records.decodeMembership(key, value);
    } else if (kind === records.RECORD_KINDS.droppedShard) {
      this.#catalog.load(key, value);
    } else {
      throw new CorruptRecordError(key, `unknown record kind ${kind}`);
    }
  }

  #executeEncoded(bytes: Uint8Array, batch: ApplyBatch): CommandResult {
    try {
      return this.#execute(decodeCommand(bytes), batch);
    } catch (error) {
      // Reject an undecodable entry, because throwing would crash every replica in turn.
      if (!(error instanceof DecodeError)) throw error;
      return rejected({
        code: 'INVALID_ARGUMENT',
        text: `Cannot decode the command: ${error.message}`,
      });
    }
  }

  #execute(command: Command, batch: ApplyBatch): CommandResult {
    switch (command.type) {
      case 'register-store':
        return this.#register(command, batch);
      case 'set-store-state':
        return this.#setStoreState(command, batch);
      case 'bootstrap':
        return this.#bootstrap(command, batch);
      case 'put-shards':
        return this.#putShards(command, batch);
      case 'delete-shards':
        return this.#deleteShards(command.shardIds, batch);
      case 'add-keyspace':
        return this.#addKeyspace(command, batch);
      case 'drop-keyspace':
        this.#catalog.drop(command, batch);
        return this.#deleteShards([command.shardId], batch);
      case 'extend-ids':
        return this.#extendIds(command, batch);
      case 'put-config':
        return this.#putConfig(command, batch);
      case 'claim-member':
        return this.#claimFounder(command.name, command.nonce, batch);
      case 'recover':
        return this.#recover(command, batch);
      case 'raise-version':
        return this.#raiseVersion(command.version, batch);
      case 'put-membership':
        return this.#putMembership(command.membership, batch);
      case 'change-policy':
        return this.#policy.apply(command, batch, this.#clusterVersion);
      default:
        return unreachable(command);
    }
  }

  /**
   * The disk is the store's identity (lesson 12). The same nonce is the same store, and a different
   * nonce is a new store even if the name and address are known.
   */
  #register(command: CommandOf<'register-store'>, batch: ApplyBatch): CommandResult {
    const checked = checkRegistration(this.state, command);
    if ('rejection' in checked) return rejected(checked.rejection);
    const { known } = checked;
    const id = known === undefined ? this.#allocate(1, batch) : known.id;
    this.#releaseAddresses(id, command.store.address, batch);
    this.#putStore(
      {
        ...command.store,
        id,
        nonce: command.nonce,
        incarnation: command.incarnation,
        state: known === undefined ? 'serving' : known.state,
      },
      batch,
    );
    if (command.store.isProphetMember && !this.#members.has(command.store.name)) {
      this.#claimFounder(command.store.name, command.nonce, batch);
    }
    return done(id);
  }

  /**
   * An address belongs to the store that registered it last. Messages for the previous owner must
   * no longer go there.
   */
  #releaseAddresses(owner: StoreId, address: string, batch: ApplyBatch): void {
    for (const store of [...this.#stores.values()]) {
      if (store.id === owner || store.address !== address) continue;
      this.#putStore({ ...store, address: '', httpAddress: '' }, batch);
    }
  }

  #setStoreState(command: CommandOf<'set-store-state'>, batch: ApplyBatch): CommandResult {
    const checked = checkStateChange(this.state, command);
    if ('rejection' in checked) return rejected(checked.rejection);
    this.#putStore({ ...checked.store, state: command.state }, batch);
    return done(command.storeId);
  }

  #bootstrap(command: CommandOf<'bootstrap'>, batch: ApplyBatch): CommandResult {
    const rejection = checkBootstrap(this.state, command);
    if (rejection !== undefined) return rejected(rejection);
    const count = (command.splitKeys.length + 1) * (command.storeIds.length + 1);
    const shards = initialShards(command, this.#allocate(count, batch));
    for (const shard of shards) this.#putShard(shard, batch);
    this.#putCluster({ ...this.#cluster, isBootstrapped: true }, batch);
    return done(shards.length);
  }

  #putShards(command: CommandOf<'put-shards'>, batch: ApplyBatch): CommandResult {
    if (!this.#cluster.isBootstrapped) {
      return rejected({ code: 'PRECONDITION_FAILED', text: 'Cluster is not bootstrapped' });
    }
    let accepted = 0;
    for (const shard of command.shards) {
      if (this.#catalog.isDropped(shard.id)) continue;
      const known = this.#shards.get(shard.id);
      if (known !== undefined && !isNewerEpoch(shard.epoch, known.epoch)) continue;
      if (known === undefined && this.#shards.size >= LIMITS.shardsMax) continue;
      if (checkShard(shard) !== undefined || hasForeignId(shard, this.#cluster)) continue;
      this.#putShard(shard, batch);
      accepted += 1;
    }
    return done(accepted);
  }

  /** Returns the id of the new shard, or 0 if a shard already holds the keyspace's key. */
  #addKeyspace(command: CommandOf<'add-keyspace'>, batch: ApplyBatch): CommandResult {
    const known = { shards: this.#shards.values(), id: this.#cluster.nextId };
    const shard = this.#catalog.newShard(command, known);
    if (shard === undefined) return done(0);
    const text = checkShard(shard);
    if (text !== undefined) return rejected({ code: 'INVALID_ARGUMENT', text });
    // Writing the shard also advances `nextId` past its ids.
    this.#putShard(shard, batch);
    return done(shard.id);
  }

  #deleteShards(ids: readonly ShardId[], batch: ApplyBatch): CommandResult {
    for (const id of ids) {
      if (this.#shards.delete(id)) batch.delete(records.shardKey(id));
      this.#initialShards.delete(id);
      this.#onShardChanged(id);
    }
    return done(ids.length);
  }

  #extendIds(command: CommandOf<'extend-ids'>, batch: ApplyBatch): CommandResult {
    const { count } = command;
    if (count < 1 || count > LIMITS.idsPerCallMax) {
      const text = `Cannot allocate ${count} ids: the count must be from 1 to ${LIMITS.idsPerCallMax}`;
      return rejected({ code: 'INVALID_ARGUMENT', text });
    }
    return done(this.#allocate(count, batch));
  }

  #putConfig(command: CommandOf<'put-config'>, batch: ApplyBatch): CommandResult {
    const { clusterId, maxReplicas } = command;
    if (clusterId === '' || maxReplicas < 1) {
      return rejected({ code: 'INVALID_ARGUMENT', text: 'The configuration is incomplete' });
    }
    if (this.#cluster.clusterId !== '' && this.#cluster.clusterId !== clusterId) {
      const text = `Cluster id is ${this.#cluster.clusterId}, not ${clusterId}`;
      return rejected({ code: 'STORE_MISMATCH', text });
    }
    this.#putCluster({ ...this.#cluster, clusterId, maxReplicas }, batch);
    return done(maxReplicas);
  }

  /** Rejects a claim that was proposed before the first membership change but applied after it. */
  #claimFounder(name: string, nonce: Uint8Array, batch: ApplyBatch): CommandResult {
    if (this.#membership === undefined) return this.#claimMember(name, nonce, batch);
    return rejected({ code: 'UNAVAILABLE', text: "Prophet's membership has changed" });
  }

  #raiseVersion(version: number, batch: ApplyBatch): CommandResult {
    this.#raisedVersion = Math.max(this.#clusterVersion, version);
    batch.put(records.VERSION_KEY, records.encodeVersion(this.#clusterVersion));
    return done(this.#clusterVersion);
  }

  /** Returns the revision, or 0 if another change with that revision came first. */
  #putMembership(membership: Membership, batch: ApplyBatch): CommandResult {
    const { revision, members } = membership;
    if (revision <= (this.#membership?.revision ?? 0)) return done(0);
    this.#membership = membership;
    batch.put(records.MEMBERSHIP_KEY, records.encodeMembership(membership));
    this.#replaceMembers(members.filter(isClaimed), batch);
    // An id stays used after its member is removed.
    const nextId = Math.max(this.#cluster.nextId, ...members.map(({ replicaId }) => replicaId + 1));
    this.#putCluster({ ...this.#cluster, nextId }, batch);
    return done(revision);
  }

  /** Returns 1 if the name has taken part with another disk. */
  #claimMember(name: string, nonce: Uint8Array, batch: ApplyBatch): CommandResult {
    const known = this.#members.get(name);
    if (known !== undefined) return done(equalBytes(known, nonce) ? 0 : 1);
    if (name === '' || nonce.length === 0 || this.#members.size >= LIMITS.storesMax) {
      return rejected({ code: 'INVALID_ARGUMENT', text: 'Member has no name or no nonce' });
    }
    batch.put(records.memberKey(name), records.encodeMember(name, nonce));
    this.#members.set(name, nonce);
    return done(0);
  }

  /**
   * Switches to the new cluster id and drops the lost stores and shards. Returns 0 if the recovery
   * was already applied.
   */
  #recover(command: CommandOf<'recover'>, batch: ApplyBatch): CommandResult {
    const { clusterId, nextId } = this.#cluster;
    if (clusterId === command.clusterId) return done(0);
    if (clusterId !== '' && !descendsFrom(command.clusterId, clusterId)) {
      const text = `Cluster ${command.clusterId} is not a recovery of ${clusterId}`;
      return rejected({ code: 'STORE_MISMATCH', text });
    }
    for (const id of command.lostStoreIds) {
      const store = this.#stores.get(id);
      if (store === undefined) continue;
      this.#putStore({ ...store, address: '', httpAddress: '', state: 'removed' }, batch);
    }
    for (const store of command.storesLeft) {
      if (!this.#stores.has(store.id)) this.#putStore({ ...UNREGISTERED, ...store }, batch);
    }
    if (command.prophetMembers.length > 0) this.#replaceMembers(command.prophetMembers, batch);
    this.#deleteShards(command.goneShardIds, batch);
    this.#putCluster(
      {
        ...this.#cluster,
        clusterId: command.clusterId,
        nextId: Math.max(nextId, command.nextId),
        // Every key belongs to a shard after a recovery, so the bootstrap must never run.
        isBootstrapped: true,
      },
      batch,
    );
    return done(1);
  }

  #replaceMembers(members: CommandOf<'recover'>['prophetMembers'], batch: ApplyBatch): void {
    for (const name of this.#members.keys()) batch.delete(records.memberKey(name));
    this.#members.clear();
    for (const { name, nonce } of members) this.#claimMember(name, nonce, batch);
  }

  /** Allocates `count` unused ids and returns the first. */
  #allocate(count: number, batch: ApplyBatch): number {
    const first = this.#cluster.nextId;
    this.#putCluster({ ...this.#cluster, nextId: first + count }, batch);
    return first;
  }

  #putCluster(cluster: ClusterRecord, batch: ApplyBatch): void {
    this.#cluster = cluster;
    batch.put(records.CLUSTER_KEY, records.encodeCluster(cluster));
  }

  #putStore(store: StoreRecord, batch: ApplyBatch): void {
    this.#stores.set(store.id, store);
    this.#storesRevision += 1;
    batch.put(records.storeKey(store.id), records.encodeStore(store));
  }

  #setShard(shard: ShardMeta): void {
    this.#shards.set(shard.id, shard);
    if (isInitial(shard)) this.#initialShards.set(shard.id, shard);
    else this.#initialShards.delete(shard.id);
  }

  #putShard(shard: ShardMeta, batch: ApplyBatch): void {
    this.#setShard(shard);
    this.#onShardChanged(shard.id);
    batch.put(records.shardKey(shard.id), records.encodeShard(shard));
    const highest = highestId(shard);
    // Reports can contain ids whose allocation was lost with a Prophet disk. Never reuse them.
    if (highest < this.#cluster.nextId) return;
    this.#putCluster({ ...this.#cluster, nextId: highest + 1 }, batch);
  }
}

function done(value: number): CommandResult {
  return { type: 'done', value };
}

function rejected(rejection: Rejection): CommandResult {
  return { type: 'rejected', ...rejection };
}
