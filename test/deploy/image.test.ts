// What the image and the set-up for Compose repeat from elsewhere, as neither can import it.
// Building and running them is up to the end-to-end tests.

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { planCluster } from '../../src/cli/local/cluster-file.ts';
import { RUNTIME_FLAGS } from '../../src/cli/runtime-flags.ts';
import { parseConfig } from '../../src/node/config/config.ts';

interface Service {
  readonly image: string;
  readonly profiles?: readonly string[];
  readonly ports: readonly string[];
  readonly volumes: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

function read(path: string): string {
  return readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
}

const DOCKERFILE = read('Dockerfile');
const IGNORED = read('.dockerignore');
const compose: { readonly services: Readonly<Record<string, Service>> } = parse(
  read('deploy/compose/docker-compose.yml'),
  { merge: true },
);
const { version }: { readonly version: string } = JSON.parse(read('package.json'));

/** What the image sets for each container. */
function imageEnvironment(): Readonly<Record<string, string>> {
  const pairs = [...DOCKERFILE.matchAll(/(MATRIXKV_\w+)=(\S+)/g)];
  return Object.fromEntries(pairs.map(([, name = '', value = '']) => [name, value]));
}

test('the image starts nodes with the flags that all nodes are started with', () => {
  const entry: unknown = JSON.parse(/^ENTRYPOINT (.*)$/m.exec(DOCKERFILE)?.[1] ?? '');
  assert.deepEqual(entry, ['node', ...RUNTIME_FLAGS, '/app/dist/node/main.js']);
});

test('the build context has every file that the Dockerfile names', () => {
  const kept = [...IGNORED.matchAll(/^!(.+)$/gm)].map(([, path = '']) => path);
  for (const path of kept) {
    assert.ok(existsSync(new URL(`../../${path}`, import.meta.url)), `${path} is not there`);
  }
  const script = read('scripts/build-image-app.ts');
  const copied = /COPIED = \[([^\]]+)\]/.exec(script)?.[1]?.match(/[^', ]+/g) ?? [];
  assert.ok(copied.length > 0);
  const scripts: readonly string[] = script.match(/scripts\/[\w-]+\.js/g) ?? [];
  assert.ok(scripts.includes('scripts/build-console.js'));
  assert.deepEqual(
    [...copied, ...scripts].filter((path) => !kept.includes(path)),
    [],
  );
});

test('Compose runs the default local cluster, with consistent names, addresses and ports', () => {
  const published = planCluster({}, undefined).nodes;
  const services = Object.entries(compose.services).filter(
    ([, { profiles }]) => profiles === undefined,
  );
  assert.deepEqual(
    services.map(([name]) => name),
    published.map(({ name }) => name),
  );
  for (const [index, [name, { environment, image, ports, volumes }]] of services.entries()) {
    const config = parseConfig([], { ...imageEnvironment(), ...environment });
    const port = published[index]?.httpPort;
    assert.equal(config.name, name);
    assert.equal(config.roles.isProphet, published[index]?.isProphet);
    assert.equal(config.advertise, `${name}:${config.listen.port}`);
    assert.equal(config.httpAdvertise, `127.0.0.1:${port}`);
    assert.deepEqual(ports, [`127.0.0.1:${port}:${config.http.port}`]);
    assert.deepEqual(volumes, [`${name}:${config.dataDirectory}`]);
    assert.match(image, new RegExp(`:${version}\\}$`));
  }
});
