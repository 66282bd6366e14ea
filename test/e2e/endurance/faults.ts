// The faults of the endurance scenario. The cluster must recover from each without help.

import { randomInt } from 'node:crypto';
import { must } from '../../../src/lib/kernel/assert.ts';
import { pause } from '../../harness/until.ts';
import {
  allPods,
  changeCluster,
  changeOption,
  DATA_PODS,
  deleteWithVolume,
  NAME,
  NAMESPACE,
  readCluster,
  untilTrue,
  untilWhole,
} from '../database.ts';
import { kubectl, type Pod, readSecret } from '../kubernetes.ts';
import { killProgram } from '../machines.ts';
import { killLeader } from '../operator-pods.ts';
import { step } from '../progress.ts';
import { noteFault } from '../timeline.ts';

/** Short, so that many certificates expire during a run. */
export const CERTIFICATE_SECONDS = 1_200;
const HEAL_MS = 600_000;
/** The cluster's status shows a fault within this time. */
const NOTICE_MS = 15_000;
const MAINTENANCE_MS = 20_000;

const RESTART_ALERTS = ['MatrixKVNodeRestarting'];
const LOSS_ALERTS = [
  ...RESTART_ALERTS,
  'MatrixKVStoreDown',
  'MatrixKVShardUnderReplicated',
  'MatrixKVProphetMemberDown',
  'MatrixKVTargetAbsent',
];

interface Fault {
  readonly name: string;
  /** The alerts that it may fire. */
  readonly alerts: readonly string[];
  /** The pod whose volume it deletes. */
  readonly wiped?: string;
  readonly inject: () => Promise<unknown>;
}

/** The times are Unix seconds, as in Prometheus. It ends when the cluster is healthy again. */
export interface InjectedFault extends Omit<Fault, 'inject'> {
  readonly start: number;
  readonly end: number;
}

/** Returns one fault of each kind, in random order. The operator is killed during one of them. */
export async function planRound(): Promise<readonly Fault[]> {
  const replicas =
    (await readCluster()).spec.data.replicas === DATA_PODS ? DATA_PODS + 1 : DATA_PODS;
  // The last data pod does not always exist.
  const pods = (await allPods())
    .map(({ metadata }) => metadata.name)
    .filter((name) => name !== `${NAME}-data-${DATA_PODS}`);
  const [deleted = '', killed = '', wiped = '', evicted = ''] = shuffled(pods);
  const faults: readonly Fault[] = [
    {
      name: `delete ${deleted}`,
      alerts: RESTART_ALERTS,
      inject: () => kubectl('delete', 'pod', deleted, '-n', NAMESPACE),
    },
    {
      name: `kill ${killed}`,
      alerts: RESTART_ALERTS,
      inject: () => readPod(killed).then(killProgram),
    },
    {
      name: `delete ${wiped} and its volume`,
      wiped,
      alerts: LOSS_ALERTS,
      inject: () => deleteWithVolume(wiped),
    },
    { name: `drain the Node of ${evicted}`, alerts: LOSS_ALERTS, inject: () => drain(evicted) },
    {
      name: `scale to ${replicas} data pods`,
      alerts: RESTART_ALERTS,
      inject: () => changeCluster({ data: { replicas } }),
    },
    {
      name: 'roll out an option',
      alerts: RESTART_ALERTS,
      inject: () => changeOption('prophet', 'data'),
    },
    { name: 'renew the certificates', alerts: [], inject: renewCertificates },
  ];
  const interrupted = randomInt(faults.length);
  return shuffled(faults).map((fault, at) =>
    at === interrupted ? withOperatorKill(fault) : fault,
  );
}

/** Resolves when the cluster is healthy again. */
export async function injectAndRecover({ inject, ...fault }: Fault): Promise<InjectedFault> {
  const start = Date.now() / 1_000;
  using _ = noteFault(fault.name);
  await step(fault.name, async () => {
    await inject();
    await pause(NOTICE_MS);
    await untilWhole(HEAL_MS);
  });
  return { ...fault, start, end: Date.now() / 1_000 };
}

function withOperatorKill({ name, inject, ...rest }: Fault): Fault {
  return {
    name: `${name}, and kill the operator`,
    ...rest,
    inject: async () => {
      await inject();
      await pause(randomInt(NOTICE_MS));
      await killLeader();
    },
  };
}

/** The pods of the load and of Prometheus have no controller, so they must stay. */
async function drain(pod: string): Promise<void> {
  const machine = must((await readPod(pod)).spec.nodeName, `${pod} has a Node`);
  const ours =
    '--pod-selector=app.kubernetes.io/name in (matrixkv,matrixkv-operator,matrixkv-backup)';
  try {
    await kubectl('drain', machine, ours, '--delete-emptydir-data', `--timeout=${HEAL_MS}ms`);
    await pause(MAINTENANCE_MS);
  } finally {
    await kubectl('uncordon', machine);
  }
}

/** The operator reissues the certificates when their lifetime changes. */
async function renewCertificates(): Promise<void> {
  const read = async (): Promise<string | undefined> =>
    (await readSecret(`${NAME}-node`, NAMESPACE))['tls.crt'];
  const old = await read();
  const usual = `${CERTIFICATE_SECONDS}s`;
  const isUsual = (await readCluster()).spec.tls?.certificateDuration === usual;
  await changeCluster({
    tls: { certificateDuration: isUsual ? `${1.5 * CERTIFICATE_SECONDS}s` : usual },
  });
  await untilTrue('the certificate is renewed', {
    withinMs: HEAL_MS,
    problem: async () => ((await read()) === old ? 'a new certificate' : ''),
  });
}

async function readPod(name: string): Promise<Pod> {
  return must(
    (await allPods()).find(({ metadata }) => metadata.name === name),
    `${name} exists`,
  );
}

function shuffled<Item>(items: readonly Item[]): readonly Item[] {
  return items.reduce<Item[]>(
    (result, item, at) => result.toSpliced(randomInt(at + 1), 0, item),
    [],
  );
}
