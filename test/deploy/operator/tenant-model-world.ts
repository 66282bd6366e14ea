// The operator, its node and every credential that they have issued, beside the model.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { hashSync } from 'bcrypt';
import { type Result, runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { messageOf } from '../../../src/lib/kernel/error-text.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { KEYSPACE_HEADER } from '../../../src/node/features/etcd/select-keyspace.ts';
import type { MatrixKVKeyspace } from '../../../src/operator/keyspace/resource.ts';
import { storedNameIn } from '../../../src/operator/keyspace/stored-name.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import { conditionOf } from '../../../src/operator/model/world.ts';
import { textIn } from '../../../src/operator/observe/certificates.ts';
import { findFreePorts, giveBackPorts } from '../../harness/free-ports.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { type ControlPlane, Scenario } from './operator-harness.ts';
import { credentialsIn, OK, signedBy, startCluster } from './tenant-harness.ts';
import { type Credential, type Keyspace, Model, type Resource } from './tenant-model.ts';
import { Client, KEY, type Route, type Secrets } from './tenant-model-client.ts';

const WAIT_MS_MAX = 30_000;
/** The cheapest cost, because each step tries each password. */
const BCRYPT_COST = 4;

/** Where the MatrixKVKeyspace of a keyspace is. */
export interface Place {
  readonly scenario: Scenario;
  readonly name: string;
}

interface Port {
  readonly label: string;
  readonly address: string;
  readonly boundTo?: string;
}

interface Holder {
  readonly label: string;
  readonly credential: Credential;
  readonly client: Client;
}

interface Parts {
  readonly plane: ControlPlane;
  readonly host: Scenario;
  readonly cluster: Awaited<ReturnType<typeof startCluster>>;
  readonly directory: string;
  readonly ports: readonly Port[];
  readonly places: ReadonlyMap<string, Place>;
  readonly random: SeededRandom;
}

export class World {
  readonly parts: Parts;
  readonly model = new Model();
  /** The first two can be plain keyspaces, and the last two can have a resource. */
  readonly names: readonly string[];
  readonly backups: { readonly location: string; readonly saved: Keyspace }[] = [];
  readonly log: string[] = [];
  readonly counts = { allowed: 0, denied: 0 };
  readonly #holders: Holder[] = [];
  #serial = 0;

  private constructor(parts: Parts) {
    this.parts = parts;
    this.names = ['db', ...parts.places.keys()];
    this.hold({ type: 'nothing' }, {});
  }

  static async start(t: TestContext, plane: ControlPlane, seed: number): Promise<World> {
    const host = await Scenario.open(t, plane, `host-${seed}`);
    const team = await Scenario.open(t, plane, `team-${seed}`);
    host.otherNamespaces = [team.namespace];
    const shop = storedNameIn(host.namespace, { namespace: team.namespace, name: 'shop' });
    const places = new Map([
      ['app', { scenario: host, name: 'app' }],
      [shop, { scenario: team, name: 'shop' }],
    ]);
    const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(places.size)]);
    t.after(() => Promise.all([removeDirectory(directory), giveBackPorts(port)]));
    const bound = [...places.keys()].map((boundTo, index) => {
      return { label: `the port of ${boundTo}`, address: `127.0.0.1:${port + index}`, boundTo };
    });
    const nodeFlags = bound.map(({ address, boundTo }) => `--etcd-listen=${address}=${boundTo}`);
    const cluster = await startCluster(t, host, { nodeFlags });
    await host.changeSpec({ allowedNamespaces: [{ name: team.namespace }] });
    await writeTlsDirectory(join(directory, 'tls'), cluster.admin);
    const ports = [
      { label: 'the client port', address: new URL(cluster.nodes.url(0)).host },
      { label: 'the peer port', address: cluster.nodes.peerAddress(0) },
      ...bound,
    ];
    const random = new SeededRandom(seed);
    const world = new World({ plane, host, cluster, directory, ports, places, random });
    t.after(() => {
      for (const { client } of world.#holders) client.close();
    });
    return world;
  }

  oneOf<Item>(items: readonly Item[]): Item {
    return must(items[this.parts.random.below(items.length)], 'There is a choice');
  }

  unique(prefix: string): string {
    this.#serial += 1;
    return `${prefix}-${this.#serial}`;
  }

  placeOf(name: string): Place {
    return must(this.parts.places.get(name), `${name} can have a resource`);
  }

  /** Runs `mkv` as an administrator. */
  tryMkv(...args: readonly string[]): Promise<Result> {
    const { directory, cluster } = this.parts;
    const MKV_ENDPOINT = cluster.nodes.url(0).replace('http:', 'https:');
    const environment = { MKV_ENDPOINT, MKV_TLS_DIR: join(directory, 'tls') };
    return runMkv(['--timeout=60s', ...args], { environment });
  }

  async mkv(...args: readonly string[]): Promise<void> {
    const { code, notes } = await this.tryMkv(...args);
    assert.equal(code, 0, notes);
  }

  /** Calls the etcd API as an administrator. */
  async etcd({ name }: Keyspace, path: string, body: JsonObject): Promise<void> {
    const { admin, call } = this.parts.cluster;
    const headers = { [KEYSPACE_HEADER]: name };
    const response = await call({ ...admin, headers }, `/v3/${path}`, body);
    assert.ok(response.status === OK || /already exists/.test(response.body), response.body);
  }

  /** Keeps the credential forever. */
  hold(credential: Credential, secrets: Secrets): Client {
    const client = new Client(secrets, this.parts.cluster.admin.ca);
    const label = `the ${credential.type} of step ${this.log.length}`;
    this.#holders.push({ label, credential, client });
    return client;
  }

  async write(keyspace: Keyspace): Promise<void> {
    keyspace.data = this.unique(`data of ${keyspace.name}`);
    await this.etcd(keyspace, 'kv/put', { key: btoa(KEY), value: btoa(keyspace.data) });
  }

  /** What each tenant does first. */
  async moveIn(keyspace: Keyspace): Promise<void> {
    await this.mkv('keyspace', 'set', keyspace.name, '--etcd-auth=on');
    await this.write(keyspace);
    await this.setPassword(keyspace, this.oneOf(['eve', 'max']));
  }

  /** Creates the etcd user if necessary, and logs in. */
  async setPassword(keyspace: Keyspace, user: string): Promise<void> {
    const password = this.unique('password');
    const hashedPassword = btoa(hashSync(password, BCRYPT_COST));
    await this.etcd(keyspace, 'auth/user/add', { name: user, password });
    await this.etcd(keyspace, 'auth/user/changepw', { name: user, hashedPassword });
    await this.etcd(keyspace, 'auth/user/grant', { user, role: 'root' });
    keyspace.passwords.set(user, password);
    const login = { name: user, password };
    const client = this.hold({ type: 'password', user, password }, { login });
    const { address } = this.oneOf(this.parts.ports.filter(({ boundTo }) => !boundTo));
    const token = await client.logIn({ address, header: keyspace.name });
    this.hold({ type: 'login token', user, password, keyspace }, { token });
  }

  /** Waits until the resource has the reason that the model expects, and takes its Secrets. */
  async settle(name: string): Promise<void> {
    const { model } = this;
    const resource = model.resources.get(name);
    if (resource === undefined) return;
    if (!model.keyspaces.has(name) && !resource.hasStored) {
      const owners = { owner: resource, firstOwner: resource };
      model.keyspaces.set(name, { name, data: '', passwords: new Map(), ...owners });
    }
    await this.#untilReason(this.placeOf(name), model.reasonOf(name));
    const keyspace = model.keyspaces.get(name);
    if (keyspace === undefined || model.reasonOf(name) !== 'Available') return;
    await this.#takeSecrets(keyspace, resource);
    resource.hasStored = true;
    if (keyspace.data === '') await this.moveIn(keyspace);
  }

  /** Tries every credential on every port, with each keyspace's name and without one. */
  async check(): Promise<void> {
    const routes = this.parts.ports.flatMap((port) =>
      [...this.names, ...(port.boundTo ? [undefined] : [])].map((header) => ({ ...port, header })),
    );
    for (const holder of this.#holders)
      await Promise.all(routes.map((route) => this.#checkDenied(holder, route)));
    for (const holder of this.#holders)
      for (const route of routes) await this.#checkAllowed(holder, route);
  }

  /** A leak fails at once. */
  async #checkDenied(holder: Holder, route: Port & Route): Promise<void> {
    if (this.#expected(holder, route) !== undefined) return;
    const data = await holder.client.read(route).catch(() => undefined);
    assert.equal(data, undefined, `Leak: ${describe(holder, route)} reads "${data}"`);
    this.counts.denied += 1;
  }

  /** A connection that was rejected may stay so, and a real client would then reconnect too. */
  async #checkAllowed(holder: Holder, route: Port & Route): Promise<void> {
    const expected = this.#expected(holder, route);
    if (expected === undefined) return;
    let data = '';
    await until({ what: `${describe(holder, route)} reads`, withinMs: WAIT_MS_MAX }, async () => {
      try {
        data = await holder.client.read(route);
        return '';
      } catch (error) {
        holder.client.close();
        return messageOf(error);
      }
    });
    assert.equal(data, expected, describe(holder, route));
    this.counts.allowed += 1;
  }

  #expected({ credential }: Holder, { boundTo, header }: Port & Route): string | undefined {
    const name = must(header ?? boundTo, 'The request names a keyspace');
    return (boundTo ?? name) === name ? this.model.read(credential, name) : undefined;
  }

  /** An annotation makes the operator reconcile now, instead of at its next poll. */
  #untilReason({ scenario, name }: Place, reason: string): Promise<void> {
    return scenario.untilEqual(async () => {
      const resource = await scenario.get<MatrixKVKeyspace>(KINDS.keyspace, name);
      const ready = conditionOf(resource, 'Ready');
      if (ready?.reason === reason) return reason;
      const metadata = { annotations: { poll: `${resource.metadata.resourceVersion}` } };
      if (ready !== undefined) await scenario.patch(KINDS.keyspace, name, { metadata });
      return ready;
    }, reason);
  }

  async #takeSecrets(keyspace: Keyspace, resource: Resource): Promise<void> {
    const { scenario, name } = this.placeOf(keyspace.name);
    if (!resource.hasStored)
      this.hold({ type: 'certificate', resource }, await credentialsIn(scenario, `${name}-etcd`));
    if (!resource.clientAuthority) return;
    const authority = textIn(await scenario.get(KINDS.secret, `${name}-etcd-ca`), 'ca.crt');
    if (authority === keyspace.authority) return;
    keyspace.authority = authority;
    const signed = await signedBy(scenario, `${name}-etcd-ca`, 'root');
    this.hold({ type: 'signed certificate', authority }, signed);
  }
}

function describe({ label }: Holder, route: Port & Route): string {
  return `${label}, on ${route.label} with the header ${route.header},`;
}
