// Sends one request to many nodes in parallel, without retries, and names the unreachable ones.

import type { MemberAddress } from '../../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { PeerResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { PeerQuestion } from '../../../lib/wire/protobuf/peer-messages.ts';
import type { Transport } from '../transport/transport.ts';

export interface FanOutOptions {
  readonly transport: Pick<Transport, 'call'>;
  /** The name of this node, which is not called. */
  readonly nodeName: string;
}

export interface FanOut<Report> {
  /** If a name repeats, its last address is called. */
  readonly nodes: readonly MemberAddress[];
  readonly request: PeerQuestion;
  readonly deadline: number;
  /** Extracts a node's report. If it returns undefined, the node counts as unreachable. */
  readonly read: (response: PeerResponse['response'], node: MemberAddress) => Report | undefined;
}

export interface Collected<Report> {
  readonly reports: readonly Report[];
  readonly unreachable: readonly string[];
}

/** Short, because the console polls reports and a hanging node must not freeze it. */
export const REPORT_TIMEOUT_MS = 750;

export async function collect<Report>(
  { transport, nodeName }: FanOutOptions,
  { nodes, request, deadline, read }: FanOut<Report>,
): Promise<Collected<Report>> {
  const others = new Map(nodes.map((node) => [node.name, node]));
  others.delete(nodeName);
  const reports: Report[] = [];
  const unreachable: string[] = [];
  const ask = async (node: MemberAddress): Promise<void> => {
    const report = await transport
      .call(node.address, { request }, { toStoreId: NO_ID, deadline })
      .then(({ response }) => read(response, node), ignoreCallFailure);
    if (report === undefined) unreachable.push(node.name);
    else reports.push(report);
  };
  await Promise.all([...others.values()].map(ask));
  return { reports, unreachable: unreachable.sort() };
}

export function ignoreCallFailure(error: unknown): undefined {
  if (error instanceof MatrixError) return undefined;
  throw error;
}
