// A small model of the StatefulSets, kubelets, nodes, cert-manager and one client, which executes
// the operator's TLS plans. Certificates are only names and dates. Every part lags on its own, so a
// test chooses the order in which they catch up.

import { must } from '../../lib/kernel/assert.ts';
import type { Authority } from '../../lib/tls/chain.ts';
import type { ClusterStatus, Component } from '../cluster/custom-resource.ts';
import { COMPONENTS, LABELS } from '../cluster/names.ts';
import { HOUR_MS, MINUTE_MS } from '../cluster/spec-fields.ts';
import { HOLDERS, type Holder, readTlsSpec, type TlsMode } from '../cluster/tls-spec.ts';
import type { NodeReport } from '../database/database-view.ts';
import type { ConfigMap, KubeObject, Pod, StatefulSet } from '../kube/objects.ts';
import type { TlsAction } from '../model/actions.ts';
import { modeOf, usesTls } from '../model/tls-mode.ts';
import type { Leaf, OwnAuthorities, TlsState } from '../model/tls-state.ts';
import { specInEffect } from '../model/unstated-tls.ts';
import { setOf, type World } from '../model/world.ts';
import { hashOf } from '../objects/hash.ts';
import { type Plan, plan } from '../plan/plan.ts';
import { clusterOf, NOW, podOf, TLS_OPTIONS, worldOf } from './test-world.ts';

type Template = NonNullable<NonNullable<StatefulSet['spec']>['template']>;

interface ModelPod {
  readonly mode: TlsMode;
  readonly revision: string;
  /** A pod that is down neither responds nor reloads its files. */
  isDown: boolean;
  files: { readonly leaf: Leaf; readonly trusted: readonly string[] } | undefined;
}

export const DAY_MS = 24 * HOUR_MS;

const BASE = worldOf();
export const PODS = BASE.pods.map(({ metadata }) => metadata.name);
const ROUNDS_MAX = 200;

export class TlsModel {
  spec: Record<string, unknown>;
  status: ClusterStatus = {};
  now = NOW;
  owned: readonly KubeObject[] = [];
  own: OwnAuthorities | undefined;
  readonly published = noLeaves();
  readonly issued = noLeaves();
  readonly pods = new Map<string, ModelPod>();
  /** Replaces parts of the observation. */
  observed: Partial<TlsState> = {};
  restarts = 0;
  /** The nodes' record that all have run with `--auth`. Only a test sets it. */
  isProtected = false;
  /** The templates that the StatefulSet controller has observed, and creates pods from. */
  readonly #templates = new Map<Component, Template>();
  readonly #authorities = new Map<string, Authority>();
  /** The versions of ca.crt that a client may still hold, the newest last. */
  #clientCopies: { readonly trusted: readonly string[]; replacedAt: number }[] = [];
  #issuer: Authority;
  #lastTlsSpec = readTlsSpec({});
  #serial = 0;

  /** Starts a cluster and lets it settle. TLS is disabled unless the spec has the key `tls`. */
  constructor(spec: Record<string, unknown> = {}) {
    this.spec = spec;
    this.#issuer = this.#newAuthority();
    this.settle();
  }

  get world(): World {
    const cluster = clusterOf(this.spec, this.status);
    const pods = [...this.pods].map(([name, pod]) => podFrom(name, pod));
    const owned = this.owned.map((object) => this.#withStatus(object));
    const spec = specInEffect({ cluster, owned, pods });
    const world = { ...BASE, cluster, spec, pods, owned, now: this.now };
    const isObserved = spec.tls !== undefined || this.status.tls !== undefined || usesTls(world);
    return { ...world, tls: isObserved ? this.#tlsState(world) : undefined };
  }

  /** The fingerprints in ca.crt. */
  get trusted(): readonly string[] {
    const trust: ConfigMap | undefined = this.find('demo-trust');
    return trust?.data?.['ca.crt']?.split('\n').slice(0, -1) ?? [];
  }

  find(name: string, kind = 'ConfigMap'): KubeObject | undefined {
    return this.owned.find((object) => object.kind === kind && object.metadata.name === name);
  }

  remove({ kind, metadata: { name } }: KubeObject): void {
    this.owned = this.owned.filter((one) => one.kind !== kind || one.metadata.name !== name);
  }

  /** Each write of the plan happens only if `succeeds` returns true. */
  reconcile(succeeds = (): boolean => true): Plan {
    this.now += MINUTE_MS;
    const { world } = this;
    // Clients follow the overlap that the spec has now, even if the trust ConfigMap lags.
    const oldest = this.now - (world.tls?.spec ?? this.#lastTlsSpec).trustOverlapMs;
    this.#clientCopies = this.#clientCopies.filter(({ replacedAt }) => replacedAt > oldest);
    const planned = plan(world);
    this.status = planned.status;
    for (const object of planned.apply.filter(succeeds)) {
      this.remove(object);
      this.owned = [...this.owned, object];
      if (object.metadata.name === 'demo-trust') this.#publishTrust(world);
    }
    for (const action of planned.tls.filter(succeeds)) this.#run(action);
    for (const action of planned.actions.filter(succeeds)) {
      if (action.type === 'unprotect') this.isProtected = false;
      if (action.type !== 'restart-pod') continue;
      this.pods.delete(action.pod.metadata.name);
      this.restarts += 1;
    }
    return planned;
  }

  /** One reconcile, after which everything else catches up. Returns whether the plan was empty. */
  round(): boolean {
    const { apply, tls, actions } = this.reconcile();
    this.stepCertManager();
    for (const component of COMPONENTS) this.observeTemplate(component);
    for (const name of PODS) this.stepPod(name);
    return apply.length + tls.length + actions.length === 0;
  }

  /** Runs until the operator can only wait. Returns the values that `watch` had. */
  settle(watch?: () => string | undefined): readonly string[] {
    const seen: string[] = [];
    for (let round = 0, idle = 0; idle < 2; round++) {
      if (round === ROUNDS_MAX) throw new Error('The operator does not come to rest');
      idle = this.round() ? idle + 1 : 0;
      const value = watch?.();
      if (value !== undefined && value !== seen.at(-1)) seen.push(value);
    }
    return seen;
  }

  observeTemplate(component: Component): void {
    const template = this.#templateOf(component);
    if (template !== undefined) this.#templates.set(component, template);
  }

  /** Creates the pod if it is missing, and reloads its files. */
  stepPod(name: string): void {
    const template = this.#templates.get(name.includes('prophet') ? 'prophet' : 'data');
    if (template === undefined) return;
    const pod = this.pods.get(name) ?? {
      mode: modeOf(template),
      revision: hashOf(template),
      isDown: false,
      files: undefined,
    };
    this.pods.set(name, pod);
    const { trusted, published } = this;
    const leaf = published.node;
    if (pod.mode === 'Off' || pod.isDown || leaf === undefined) return;
    if (trusted.includes(leaf.authority.fingerprint)) pod.files = { leaf, trusted };
  }

  stepCertManager(holders: readonly Holder[] = HOLDERS): void {
    for (const holder of holders) {
      const leaf = this.issued[holder];
      const isCurrent = leaf?.authority === this.#issuer && leaf.notAfter - this.now > 30 * DAY_MS;
      if (this.find(`demo-${holder}`, 'Certificate') === undefined) this.issued[holder] = undefined;
      else if (!isCurrent) this.issued[holder] = this.#newLeaf(this.#issuer, 90 * DAY_MS);
    }
  }

  replaceIssuerAuthority(): void {
    this.#issuer = this.#newAuthority();
  }

  /** Describes two parties that cannot talk to each other, or returns '' if there are none. */
  findPartition(): string {
    const modes = [...this.pods.values()].map(({ mode }) => mode);
    if (modes.includes('Off') && modes.includes('Require')) return 'Off and Require both run';
    const nodes = [...this.pods].flatMap(([name, { files }]) => (files ? { name, ...files } : []));
    const clients = HOLDERS.flatMap((name) => {
      const leaf = this.published[name];
      return leaf === undefined ? [] : { name: `Secret ${name}`, leaf };
    });
    const copies = this.#clientCopies.map(({ trusted }) => ({ name: 'a client', trusted }));
    const pairs = [
      ...nodes.flatMap((verifier) => [...nodes, ...clients].map((other) => ({ verifier, other }))),
      ...copies.flatMap((verifier) => nodes.map((other) => ({ verifier, other }))),
    ];
    const broken = pairs.find(
      ({ verifier, other }) => !verifier.trusted.includes(other.leaf.authority.fingerprint),
    );
    return broken === undefined ? '' : `${broken.verifier.name} rejects ${broken.other.name}`;
  }

  #tlsState(world: World): TlsState {
    const spec = world.spec.tls ?? this.#lastTlsSpec;
    const isIssued = HOLDERS.every((holder) => this.issued[holder] !== undefined);
    const ca = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'demo-ca' } };
    return {
      spec,
      options: TLS_OPTIONS,
      own: this.own,
      reports: this.#reports(),
      published: { ...this.published },
      issued: { ...this.issued },
      trusted: this.trusted.map((name) => must(this.#authorities.get(name), 'It was created')),
      issuerProblem: spec.issuerRef === undefined || isIssued ? '' : 'nothing was issued',
      secrets: this.own === undefined ? [] : [ca],
      accounts: { issuer: 'https://issuer.test', keys: '{}' },
      accountsProblem: '',
      ownTokenProblem: '',
      hasCertManager: true,
      hasPodMonitors: true,
      keyspaceServices: [],
      ...this.observed,
    };
  }

  /** A node with TLS responds only if the operator and the node trust each other. */
  #reports(): ReadonlyMap<string, NodeReport> {
    const reports = new Map<string, NodeReport>();
    const operator = this.published.operator?.authority.fingerprint ?? '';
    for (const [name, { mode, files, isDown }] of this.pods) {
      const authorities = files?.trusted ?? [];
      const isVerified = this.trusted.includes(files?.leaf.authority.fingerprint ?? '');
      const isAccepted = mode === 'Prefer' || authorities.includes(operator);
      if (isDown || (mode !== 'Off' && !(isVerified && isAccepted))) continue;
      const { isProtected } = this;
      reports.set(name, { isProtected, authorities, fingerprint: files?.leaf.fingerprint });
    }
    return reports;
  }

  #run(action: TlsAction): void {
    const signer = (name: string | undefined): Authority | undefined =>
      [this.own?.current, this.own?.previous].find((one) => one?.fingerprint === name);
    if (action.type === 'create-authority') {
      const { generation, keep } = action;
      this.own = { current: this.#newAuthority(), previous: signer(keep), generation };
    } else if (action.type === 'issue-certificate') {
      const authority = must(signer(action.authority), 'The operator has the key');
      const leaf = this.#newLeaf(authority, action.profile.durationMs);
      this.published[action.holder] = { ...leaf, profileHash: hashOf(action.profile) };
    } else if (action.type === 'copy-certificate') {
      this.published[action.holder] = this.issued[action.holder];
    } else if (action.object.kind === 'Secret') this.own = undefined;
    else this.remove(action.object);
  }

  #publishTrust({ spec }: World): void {
    this.#lastTlsSpec = spec.tls ?? this.#lastTlsSpec;
    for (const copy of this.#clientCopies) copy.replacedAt = Math.min(copy.replacedAt, this.now);
    const copy = { trusted: this.trusted, replacedAt: Number.POSITIVE_INFINITY };
    this.#clientCopies = [...this.#clientCopies, copy];
  }

  #newAuthority(): Authority {
    const fingerprint = `authority-${++this.#serial}`;
    const authority = { fingerprint, pem: `${fingerprint}\n`, notAfter: this.now + 1825 * DAY_MS };
    this.#authorities.set(fingerprint, authority);
    return authority;
  }

  #newLeaf(authority: Authority, durationMs: number): Leaf {
    const notAfter = Math.min(authority.notAfter, this.now + durationMs);
    const fingerprint = `leaf-${++this.#serial}`;
    return { fingerprint, authority, notBefore: this.now, notAfter, profileHash: undefined };
  }

  #templateOf(component: Component): Template | undefined {
    return setOf({ cluster: BASE.cluster, owned: this.owned }, component)?.spec?.template;
  }

  #withStatus(object: KubeObject): KubeObject {
    if (object.kind !== 'StatefulSet') return object;
    const component = object.metadata.name === 'demo-data' ? 'data' : 'prophet';
    const observed = this.#templates.get(component);
    const isObserved = observed === this.#templateOf(component);
    const set: StatefulSet = {
      ...object,
      metadata: { ...object.metadata, generation: 1 },
      status: isObserved ? { observedGeneration: 1, updateRevision: hashOf(observed) } : {},
    };
    return set;
  }
}

function noLeaves(): Record<Holder, Leaf | undefined> {
  return { node: undefined, operator: undefined, monitor: undefined };
}

function podFrom(name: string, { mode, revision, isDown, files }: ModelPod): Pod {
  const isReady = !isDown && (mode === 'Off' || files !== undefined);
  const pod = podOf(BASE.cluster, name, { revision, isReady });
  const labels = { ...pod.metadata.labels, ...(mode !== 'Off' && { [LABELS.tls]: mode }) };
  return { ...pod, metadata: { ...pod.metadata, labels } };
}
