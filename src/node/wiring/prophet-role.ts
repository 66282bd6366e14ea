// What a node with the role `prophet` runs: Prophet's service, its replica of Prophet's Raft group,
// and the loop that keeps this replica in line with the membership.

import type { Clock } from '../../lib/kernel/clock.ts';
import type { ClusterFacts } from '../../lib/kernel/cluster/membership.ts';
import { PROPHET_SHARD } from '../../lib/kernel/ids.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import type { KindOf, ShardKind } from '../core/shard/model/state-machine.ts';
import type { Engine } from '../core/storage/engine.ts';
import { prophetRange } from '../core/storage/keys.ts';
import { ProphetGroup } from '../core/store/prophet-group.ts';
import type { Store } from '../core/store/store.ts';
import type { Transport } from '../core/transport/transport.ts';
import { askVersions } from '../integrity/disk-identity/member-history.ts';
import type { OwnIdentity } from '../integrity/disk-identity/own-identity.ts';
import { type ProphetMemberOptions, runMember } from '../integrity/disk-identity/prophet-member.ts';
import { readRecovery } from '../integrity/disk-identity/recovery-record.ts';
import type { AddressBook } from '../prophet/client/address-book.ts';
import type { ClusterOptions, VersionReport } from '../prophet/members/local-member.ts';
import { clusterOptionsOf } from '../prophet/members/member-options.ts';
import { Prophet } from '../prophet/prophet.ts';
import { DEFAULT_PROPHET_CONFIG, type ProphetConfig } from '../prophet/prophet-config.ts';
import { ProphetMachine } from '../prophet/state/prophet-machine.ts';
import type { NodeConfig } from './node-config.ts';

export interface ProphetRoleOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly engine: Engine;
  readonly transport: Transport;
  readonly config: NodeConfig;
  readonly store: Store;
  readonly machine: ProphetMachine;
  readonly addressBook: AddressBook;
  readonly identity: OwnIdentity;
  readonly versions: () => VersionReport;
  /** Resolves when the facts are durable. */
  readonly learn: (facts: ClusterFacts) => Promise<void>;
}

export class ProphetRole {
  readonly service: Prophet;
  readonly clusterOptions: ClusterOptions;
  readonly #options: ProphetRoleOptions;
  readonly #group: ProphetGroup;

  constructor(options: ProphetRoleOptions) {
    const { clock, observer, engine, config, store, machine, addressBook, identity } = options;
    this.#options = options;
    this.clusterOptions = clusterOptionsOf(prophetConfigOf(config));
    this.#group = new ProphetGroup(store, (id) => addressBook.mayActAs(id, identity.nonce));
    this.service = new Prophet({
      clock,
      observer,
      machine,
      group: this.#group,
      clusterId: config.clusterId,
      local: {
        name: config.name,
        configured: config.prophetMembers,
        isJoining: config.isJoining === true,
        delayMs: () => store.delay.delayMs,
        versions: options.versions,
        storeVersion: (clusterVersion) => options.learn({ clusterVersion, membership: undefined }),
        askVersions: ({ address }) => askVersions(options, address),
      },
      recovery: readRecovery(engine)?.decision,
      config: prophetConfigOf(config),
    });
  }

  /** Runs until the node stops. Rejects when this data directory must not be used any more. */
  run(
    node: Pick<
      ProphetMemberOptions,
      'prophet' | 'knowsCluster' | 'isStopped' | 'onAdmitted' | 'onState'
    >,
  ): Promise<void> {
    const { config, machine } = this.#options;
    this.service.start();
    return runMember({
      ...this.#options,
      ...node,
      name: config.name,
      isJoining: config.isJoining,
      group: this.#group,
      applied: () => machine.state,
    });
  }
}

/** Gives shard 0 Prophet's kind. A member passes the machine that its Prophet reads. */
export function withProphet(kindOf: KindOf, machine?: ProphetMachine): KindOf {
  const prophet: ShardKind = {
    create: () => machine ?? new ProphetMachine(),
    stateRanges: () => [prophetRange()],
    addsData: () => false,
  };
  return (meta) => (meta.id === PROPHET_SHARD ? prophet : kindOf(meta));
}

function prophetConfigOf(config: NodeConfig): ProphetConfig {
  return {
    ...DEFAULT_PROPHET_CONFIG,
    maxReplicas: config.maxReplicas,
    isMaxReplicasDefault: config.isMaxReplicasDefault,
    bootstrapExpect: config.bootstrapExpect,
    storeDownMs: config.storeDownAfterMs,
    prepareMs: config.prepareAfterMs,
    loadWindowMs: config.loadWindowMs ?? DEFAULT_PROPHET_CONFIG.loadWindowMs,
    copyBytesPerSecond: config.copyBytesPerSecond ?? DEFAULT_PROPHET_CONFIG.copyBytesPerSecond,
  };
}
