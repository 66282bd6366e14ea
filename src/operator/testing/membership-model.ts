// A small model of Prophet, its StatefulSet and the kubelets, which executes the operator's plans.
// It asserts the rules that the real components rely on, and those that no plan may break.

import assert from 'node:assert/strict';
import { must } from '../../lib/kernel/assert.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import { type ClusterStatus, type MemberState, readSpec } from '../cluster/custom-resource.ts';
import { claimName, ordinalOf } from '../cluster/names.ts';
import type { ConfigMap, KubeObject, Pod, VolumeClaim } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { podsOf, type World } from '../model/world.ts';
import { overlay } from '../objects/pod-template.ts';
import { plan } from '../plan/plan.ts';
import {
  asStored,
  claimFor,
  clusterOf,
  databaseWith,
  NOW,
  podOf,
  setIn,
  worldOf,
} from './test-world.ts';

interface Member {
  readonly id: number;
  readonly name: string;
  state: MemberState;
  /** The uid of the PVC that has claimed the member. */
  disk: string | undefined;
}

interface ModelPod {
  readonly createdAt: number;
  /** When the node exited because its volume is empty. Cleared late, as a kubelet does. */
  exitedAt: number | undefined;
  isTerminating: boolean;
}

const BASE = worldOf();

export class MembershipModel {
  spec: Record<string, unknown> = {};
  isUnresponsive = false;
  members: Member[] = [0, 1, 2].map((n) => ({
    id: n + 1,
    name: `demo-prophet-${n}`,
    state: 'Voter',
    disk: `uid-of-claim-demo-prophet-${n}`,
  }));
  readonly pods = new Map<string, ModelPod>(
    this.members.map(({ name }) => [
      name,
      { createdAt: 0, exitedAt: undefined, isTerminating: false },
    ]),
  );
  claims: readonly VolumeClaim[] = BASE.claims;
  status: ClusterStatus = {};
  /** The types of the actions that were executed. */
  readonly done: string[] = [];
  #owned: readonly KubeObject[] = BASE.owned;
  #now = NOW;
  #nextId = 4;

  get world(): World {
    const cluster = clusterOf(this.spec, this.status);
    const members = this.members.map((member) => {
      const isUp = member.state === 'Pending' ? undefined : this.#isUp(member);
      return { id: member.id, name: member.name, state: member.state, isUp, isCaughtUp: isUp };
    });
    const pods = [...this.pods].map(([name, pod]) => podFrom(name, pod));
    return {
      ...BASE,
      cluster,
      spec: readSpec(cluster),
      now: this.#now,
      owned: this.#owned,
      claims: this.claims,
      pods: [...pods, ...podsOf(BASE, 'data')],
      database:
        this.isUnresponsive || !this.hasMajority() ? 'leaderless' : databaseWith({ members }),
    };
  }

  hasMajority(): boolean {
    const voters = this.members.filter(({ state }) => state === 'Voter');
    return 2 * voters.filter((voter) => this.#isUp(voter)).length > voters.length;
  }

  /** With `isInterrupted` the operator stops between its writes and its actions. */
  reconcile(isInterrupted = false): void {
    this.#now += 2_000;
    const { retention, apply, actions, status } = plan(this.world);
    this.status = status;
    for (const action of retention) {
      if (action.type !== 'annotate-claim') continue;
      const claim = this.world.claims.find(
        ({ metadata }) => metadata.uid === action.claim.metadata.uid,
      );
      const annotations = Object(overlay(claim?.metadata.annotations ?? {}, action.annotations));
      this.#changeClaim(action.claim, { annotations });
    }
    for (const object of asStored(apply)) this.#put(object);
    if (isInterrupted) return;
    for (const action of actions) this.#runAction(action);
  }

  scaleSet(replicas: number): void {
    const set = setIn(this.world, 'prophet');
    const scaled = set && { ...set, spec: { ...set.spec, replicas } };
    if (scaled !== undefined) this.#put(scaled);
  }

  /** Deletes the resource with all its objects but the PVCs. */
  recreate(): void {
    this.#owned = [];
    this.status = {};
    this.pods.clear();
  }

  loseVolume(name: string): void {
    this.pods.delete(name);
    this.claims = this.claims.filter(({ metadata }) => metadata.name !== claimName(name));
  }

  /** The StatefulSet controller and PVC protection. */
  stepSet(): void {
    const replicas = setIn(this.world, 'prophet')?.spec?.replicas ?? 0;
    this.claims = this.claims.filter(
      ({ metadata: { name, deletionTimestamp } }) =>
        deletionTimestamp === undefined || this.pods.has(name.replace('data-', '')),
    );
    for (const [name, pod] of this.pods) {
      if (pod.isTerminating) this.pods.delete(name);
      else pod.isTerminating = ordinalOf(name) >= replicas;
    }
    for (let ordinal = 0; ordinal < replicas; ordinal += 1)
      this.#createPod(`demo-prophet-${ordinal}`);
  }

  /** Prophet's leader, and the nodes that talk to it. */
  stepProphet(): void {
    if (!this.hasMajority()) return;
    const leaving = this.members.filter(({ state }) => state === 'Leaving');
    this.members = this.members.filter((member) => !leaving.includes(member));
    for (const member of this.members) {
      const pod = this.pods.get(member.name);
      const disk = this.#claimOf(member.name)?.metadata.uid;
      if (pod === undefined || leaving.some(({ name }) => name === member.name)) continue;
      if (member.state === 'Pending') Object.assign(member, { state: 'Learner', disk });
      else if (member.disk !== disk) pod.exitedAt = this.#now;
      else {
        member.state = 'Voter';
        pod.exitedAt = undefined;
      }
    }
  }

  #createPod(name: string): void {
    const claim = this.#claimOf(name);
    if (this.pods.has(name) || claim?.metadata.deletionTimestamp !== undefined) return;
    const { data } = this.#configMap();
    assert.equal(data?.['MATRIXKV_JOIN'], 'true', 'No pod may found a cluster');
    if (claim === undefined) {
      const created = claimFor(BASE.cluster, name);
      const metadata = { ...created.metadata, uid: `disk-${this.#nextId++}`, annotations: {} };
      this.claims = [...this.claims, { ...created, metadata }];
    }
    this.pods.set(name, { createdAt: this.#now, exitedAt: undefined, isTerminating: false });
  }

  #runAction(action: Action): void {
    this.done.push(action.type);
    switch (action.type) {
      case 'add-member':
        assert.equal(this.#configMap().data?.['MATRIXKV_JOIN'], 'true');
        assert.ok(
          this.members.every(({ name, state }) => name !== action.pod && state === 'Voter'),
        );
        this.#add(action.pod);
        return;
      case 'remove-member':
      case 'replace-member': {
        const member = must(
          this.members.find(({ id }) => id === action.memberId),
          'The member is listed',
        );
        member.state = 'Leaving';
        assert.ok(this.hasMajority(), 'The other voters are a majority');
        if (action.type === 'remove-member') return;
        assert.notEqual(member.disk, this.#claimOf(member.name)?.metadata.uid, 'Its disk is lost');
        this.#add(member.name);
        return;
      }
      case 'delete-claim':
        assert.ok(!this.members.some(({ name }) => name === action.pod), 'It is not listed');
        this.#changeClaim(action.claim, { deletionTimestamp: formatTime(this.#now) });
        return;
      case 'remake-pod': {
        const pod = must(this.pods.get(action.pod.metadata.name), 'The pod exists');
        assert.ok(pod.exitedAt !== undefined, 'Only a crashed pod is recreated');
        pod.isTerminating = true;
        return;
      }
      default:
        assert.fail(`Unexpected action ${action.type}`);
    }
  }

  #add(name: string): void {
    this.members.push({ id: this.#nextId++, name, state: 'Pending', disk: undefined });
  }

  #isUp({ name, disk }: Member): boolean {
    const pod = this.pods.get(name);
    const isRunning = pod !== undefined && pod.exitedAt === undefined;
    return isRunning && disk === this.#claimOf(name)?.metadata.uid;
  }

  #claimOf(pod: string): VolumeClaim | undefined {
    return this.claims.find(({ metadata }) => metadata.name === claimName(pod));
  }

  #changeClaim(claim: VolumeClaim, change: Partial<VolumeClaim['metadata']>): void {
    this.claims = this.claims.map((one) =>
      one.metadata.uid === claim.metadata.uid
        ? { ...one, metadata: { ...one.metadata, ...change } }
        : one,
    );
  }

  #configMap(): ConfigMap {
    return must(
      this.#owned.find(
        ({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === 'demo-prophet',
      ),
      'The ConfigMap exists',
    );
  }

  #put(object: KubeObject): void {
    const isOther = ({ kind, metadata }: KubeObject): boolean =>
      kind !== object.kind || metadata.name !== object.metadata.name;
    this.#owned = [...this.#owned.filter(isOther), object];
  }
}

function podFrom(name: string, { createdAt, exitedAt, isTerminating }: ModelPod): Pod {
  const crash = exitedAt !== undefined && {
    isReady: false,
    waiting: { reason: 'CrashLoopBackOff' },
    exitCode: NODE_EXIT_CODES.forgottenMember,
    exitedAt: formatTime(exitedAt),
  };
  return podOf(BASE.cluster, name, {
    createdAt: formatTime(createdAt),
    ...crash,
    ...(isTerminating && { deletedAt: formatTime(NOW) }),
  });
}
