// The merge of a user's pod template, compared with that of `kubectl patch`.

import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { overlay } from '../../../src/operator/objects/pod-template.ts';
import { findProgram, runProgram } from '../../harness/programs.ts';

const KUBECTL = findProgram('kubectl');

/** Every list of a PodSpec and a container, each with two items that differ in all fields. */
function podSpec(...ids: readonly number[]) {
  const items = (item: (id: number) => unknown) => ids.map(item);
  const named = items((id) => ({ name: `n${id}` }));
  const container = {
    name: 'node',
    args: items(String),
    command: items(String),
    env: items((id) => ({ name: `n${id}`, value: ids.join() })),
    envFrom: items((id) => ({ secretRef: { name: `n${id}` } })),
    ports: items((id) => ({ name: `p${ids.join('')}-${id}`, containerPort: id })),
    resizePolicy: items((id) => ({ resourceName: `n${id}`, restartPolicy: 'NotRequired' })),
    volumeDevices: items((id) => ({ name: 'data', devicePath: `/${id}` })),
    volumeMounts: items((id) => ({ name: 'data', mountPath: `/${id}`, subPath: ids.join('') })),
    resources: { claims: named },
  };
  return {
    containers: [container, ...named],
    initContainers: named,
    ephemeralContainers: named,
    hostAliases: items((id) => ({ ip: `10.0.0.${id}`, hostnames: [ids.join('')] })),
    imagePullSecrets: named,
    readinessGates: items((id) => ({ conditionType: `n${id}` })),
    resourceClaims: named,
    schedulingGates: named,
    tolerations: items((id) => ({ key: `n${id}` })),
    topologySpreadConstraints: items((id) => ({ topologyKey: `n${id}`, maxSkew: ids[0] })),
    volumes: named,
    dnsConfig: { options: named, searches: items(String) },
    securityContext: { sysctls: named, supplementalGroups: ids },
  };
}

const PATCHES = [
  podSpec(2, 3),
  { volumes: [], tolerations: [], hostAliases: null },
  {
    volumes: [{ name: 'n1', $patch: 'delete' }],
    dnsConfig: { $patch: 'replace', searches: ['a'] },
  },
  { topologySpreadConstraints: [{ $patch: 'replace' }, { topologyKey: 'n3', maxSkew: 1 }] },
];

/** Kubernetes puts new items first, and the operator last. */
function sorted(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => JSON.stringify(sorted(item))).sort();
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, sorted(field)]));
}

test('every list is merged as kubectl merges it', { skip: KUBECTL.skip }, async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'matrixkv-merge-'));
  const [file, base] = [join(folder.path, 'pod.json'), podSpec(1, 2)];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: base };
  await writeFile(file, JSON.stringify(pod));
  for (const spec of PATCHES) {
    const args = ['patch', '--local', '-f', file, '-o', 'json', '-p', JSON.stringify({ spec })];
    const patched = JSON.parse(await runProgram(KUBECTL, args));
    assert.deepEqual(sorted(overlay(base, spec)), sorted(patched.spec));
  }
});
