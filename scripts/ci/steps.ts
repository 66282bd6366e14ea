// The two test plans. Every landing passes the gate, and every release also the release plan. Each
// test belongs to one of them (suites.test.ts).

import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { CORE, DEFAULT } from '../../test/e2e/scenarios.ts';
import { ADDITIONS } from '../../test/sim/faults/reduction.ts';
import type { Step } from './step.ts';

/** Returns `missing` unless the shell script succeeds. */
function need(script: string, missing: string): () => string | undefined {
  return () => (spawnSync('bash', ['-c', script]).status === 0 ? undefined : missing);
}

const GO = need('go version', 'Go is missing');
const DOCKER = need(
  '{ [ "$(id -u)" = 0 ] && command -v apt-get; } || { docker info && command -v debootstrap && command -v jq; }',
  'kind needs Linux with Docker, debootstrap and jq, or root on Debian',
);
const PYTHON = need('python3 -m pip --version', 'Python or pip is missing');
const MICROMAMBA = need('micromamba --version', 'micromamba is missing');
const ETCD_NEEDS: Readonly<Record<string, Step['needs']>> = {
  'kube-apiserver': [],
  vault: [MICROMAMBA],
  snapshots: [GO, MICROMAMBA],
  smoke: [PYTHON, need('mvn --version', 'Maven or its JDK is missing')],
  patroni: [
    PYTHON,
    MICROMAMBA,
    need('test -x "$(pg_config --bindir)/postgres"', 'PostgreSQL is missing'),
  ],
};

const GATE: readonly Step[] = [
  { name: 'npm run check', command: 'npm run check' },
  { name: 'npm test', command: 'npm test' },
  { name: 'npm run test:sim (in the background)', command: 'npm run test:sim', isBackground: true },
  { name: 'npm run test:long', command: 'npm run test:long' },
  { name: 'npm run e2e -- --core', command: 'npm run e2e -- --core', needs: [GO, DOCKER] },
];

const NODE_TEST = 'node --test --test-reporter=spec';
/** From the time, so that no two runs share a seed. */
const FRESH = '--from "$(date +%s)000" --jobs 2';
const WORKLOADS = ADDITIONS.join(' ');
const LAST_RELEASE = '208e9529';
/** Each group gets a new cluster. An interruption loses the work of one group. */
const SCENARIOS_PER_STEP = 5;
const SCENARIOS = DEFAULT.filter((name) => !CORE.includes(name));

const RELEASE: readonly Step[] = [
  {
    name: '*.release.test.ts',
    command: `${NODE_TEST} --test-concurrency=2 --test-timeout=600000 "{bench,test}/**/*.release.test.ts"`,
  },
  {
    name: `rolling upgrade from ${LAST_RELEASE}`,
    command: `node test/compatibility/formats/rolling-upgrade.ts ${LAST_RELEASE}`,
    needs: [
      need(`git cat-file -e ${LAST_RELEASE}`, 'The clone is shallow: run git fetch --unshallow'),
    ],
  },
  { name: 'fresh seeds', command: `npm run sim -- --seeds 300 ${FRESH}` },
  {
    name: 'fresh seeds of each workload',
    command: `for name in ${WORKLOADS}; do npm run sim -- --$name --seeds 10 ${FRESH}; done`,
  },
  {
    name: 'chaos, checked with Porcupine',
    command: [
      `history=$(mktemp) && trap 'rm "$history"' EXIT`,
      'npm run chaos -- --duration 10m --transfers "$history"',
      'go test -C test/chaos/porcupine .',
      'go run -C test/chaos/porcupine . "$history"',
    ].join('; '),
    needs: [GO],
  },
  { name: 'fuzz', command: 'npm run fuzz -- --duration 2m' },
  {
    name: 'soak',
    command: 'for target in model node; do npm run soak -- $target --megabytes 500; done',
  },
  { name: 'leaks', command: 'npm run leaks' },
  ...globSync('test/compatibility/etcd/*.test.ts', { cwd: join(import.meta.dirname, '../..') })
    .toSorted()
    .map((file) => {
      const suite = basename(file, '.test.ts');
      const needs = ETCD_NEEDS[suite] ?? [GO];
      return { name: `etcd: ${suite}`, command: `${NODE_TEST} ${file}`, needs };
    }),
  ...Object.values(Object.groupBy(SCENARIOS, (_, at) => Math.floor(at / SCENARIOS_PER_STEP))).map(
    (names = []) => ({
      name: `e2e: ${names.join(', ')}`,
      command: `npm run e2e -- ${names.join(' ')}`,
      needs: [GO, DOCKER],
    }),
  ),
  { name: 'e2e: endurance', command: 'npm run e2e -- endurance', needs: [GO, DOCKER] },
];

export const PLANS = { gate: GATE, release: RELEASE } as const;
