// The operator's pods and their leader.

import { must } from '../../src/lib/kernel/assert.ts';
import { OPERATOR_NAMESPACE, RELEASE } from './chart.ts';
import { look, type Pod, podsOf } from './kubernetes.ts';
import { killProgram } from './machines.ts';

const LEASE = `/apis/coordination.k8s.io/v1/namespaces/${OPERATOR_NAMESPACE}/leases/${RELEASE}`;

export function operatorPods(): Promise<readonly Pod[]> {
  return podsOf(OPERATOR_NAMESPACE, `app.kubernetes.io/name=${RELEASE}`);
}

/** Returns the identity of the Lease holder, which starts with its pod name. */
export async function holder(): Promise<string> {
  return (await look<{ readonly spec: { readonly holderIdentity: string } }>(LEASE)).spec
    .holderIdentity;
}

/** Returns the identity of the killed leader. */
export async function killLeader(): Promise<string> {
  const leader = await holder();
  const pod = (await operatorPods()).find(({ metadata }) => leader.startsWith(metadata.name));
  await killProgram(must(pod, `${leader} is no pod of the operator`));
  return leader;
}
