// Random changes of the spec, delays and faults against the TLS plans.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { COMPONENTS } from '../cluster/names.ts';
import { HOLDERS } from '../cluster/tls-spec.ts';
import { ownAuthoritiesOf } from '../policies/renew-certificates.ts';
import { conditionIn } from '../testing/test-world.ts';
import { DAY_MS, PODS, TlsModel } from '../testing/tls-model.ts';

const SEEDS = 10;
const STEPS = 200;
const OBJECTS = ['ca', 'trust', ...HOLDERS] as const;

class Run {
  readonly model: TlsModel;
  readonly #random: SeededRandom;
  #tls: Record<string, unknown> = { trustOverlap: '4m' };

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.model = new TlsModel(seed % 4 === 0 ? {} : { tls: this.#tls });
  }

  /** The operator reconciles, some of its writes fail, and some other parts catch up. */
  step(): void {
    const { model } = this;
    model.reconcile(() => !this.chance(5));
    model.stepCertManager(HOLDERS.filter(() => this.chance(3)));
    for (const name of PODS.filter(() => this.chance(2))) model.stepPod(name);
    for (const name of COMPONENTS.filter(() => this.chance(2))) model.observeTemplate(name);
    const name = this.pick(PODS);
    const pod = model.pods.get(name);
    if (pod !== undefined) pod.isDown = this.chance(30);
    if (this.chance(15)) model.pods.delete(name);
    if (this.chance(15)) this.#changeSpec();
    if (this.chance(100)) model.replaceIssuerAuthority();
    if (this.chance(100)) model.status = {};
  }

  /** Deletes one Secret, or the trust ConfigMap. */
  lose(what: (typeof OBJECTS)[number]): void {
    const { model } = this;
    const trust = model.find('demo-trust');
    if (what === 'ca') model.own = undefined;
    else if (what !== 'trust') model.published[what] = undefined;
    else if (trust !== undefined) model.remove(trust);
  }

  /** Deletes an object that the operator can restore without a failed handshake. */
  loseOne(): void {
    const { tls } = this.model.world;
    if (tls === undefined || tls.trusted.length === 0) return;
    if (HOLDERS.some((holder) => tls.published[holder] === undefined)) return;
    const what = this.pick(OBJECTS);
    // The Secrets record two authorities, which is too few while replacements overlap.
    if (what === 'trust' && tls.trusted.length > 2) return;
    // A certificate whose signer is gone too must come from an authority that is not trusted yet.
    const hasSigners = HOLDERS.every((holder) =>
      ownAuthoritiesOf(tls).some((own) => own === tls.published[holder]?.authority),
    );
    if (what === 'ca' || what === 'trust' || hasSigners) this.lose(what);
  }

  /** Everything recovers, and the cluster must reach its spec. */
  finish(): void {
    const { model } = this;
    for (const pod of model.pods.values()) pod.isDown = false;
    for (let wait = 0; wait < 4; wait++) {
      model.settle();
      model.now += DAY_MS;
    }
    const { world } = model;
    assert.equal(model.findPartition(), '');
    assert.equal(conditionIn(world, 'Ready').reason, 'AllHealthy');
    assert.equal(model.status.tls?.mode, world.spec.tls?.mode);
    if (world.spec.tls === undefined) return;
    assert.equal(conditionIn(world, 'TLSReady').reason, 'CertificatesValid');
    assert.equal(model.trusted.length, 1);
  }

  chance(denominator: number): boolean {
    return this.#random.below(denominator) === 0;
  }

  pick<T>(values: readonly T[]): T {
    return values[this.#random.below(values.length)] as T;
  }

  #changeSpec(): void {
    const { model } = this;
    const change = this.pick([
      { mode: this.pick(['Prefer', 'Require']) },
      { authorityGeneration: this.#random.below(100) },
      { authorityGeneration: this.#random.below(100) },
      { issuerRef: this.pick([undefined, { name: 'corporate' }]) },
      { certificateDuration: this.pick(['1000h', '2000h']) },
    ]);
    this.#tls = { ...this.#tls, ...change };
    const version = this.chance(8) ? `0.1.${this.#random.below(9)}` : model.world.spec.version;
    model.spec = {
      version,
      tls: this.chance(3) ? this.pick([undefined, { mode: 'Disabled' }]) : this.#tls,
    };
  }
}

test('nodes, the operator and clients can always talk, even if one object is lost', () => {
  for (let seed = 0; seed < SEEDS; seed++) {
    const run = new Run(seed);
    const { model } = run;
    for (let step = 0; step < STEPS; step++) {
      run.step();
      assert.equal(model.findPartition(), '', `seed ${seed}, step ${step}`);
      if (run.chance(20)) run.loseOne();
    }
    run.finish();
  }
});

test('the cluster recovers from any losses and any absence of the operator', () => {
  for (let seed = 0; seed < SEEDS; seed++) {
    const run = new Run(seed);
    for (let step = 0; step < STEPS / 4; step++) {
      run.step();
      if (run.chance(6)) run.lose(run.pick(OBJECTS));
      if (run.chance(20)) run.model.now += run.pick([50, 80, 2_000]) * DAY_MS;
    }
    // The operator cannot renew the issuer's authority.
    run.model.replaceIssuerAuthority();
    run.finish();
  }
});
