// A cluster of whole nodes with `--auth`, for tests of the access policy. It can interfere with the
// calls between nodes, and make a node behave like a release without a policy.

import type { AuthStatus, ChangeResult } from '../../../src/lib/api/admin/auth.ts';
import type { Policy } from '../../../src/lib/auth/policy.ts';
import type {
  PolicyChange,
  PolicyContext,
  PolicyService,
} from '../../../src/lib/auth/policy-service.ts';
import type {
  PeerRequestInit,
  PeerResponseInit,
} from '../../../src/lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { tappedWire } from '../../fuzz/tapped-wire.ts';
import { NodeCluster } from './node-cluster.ts';

export const MAX_AGE_MS = 12_000;
const TIMEOUT_MS = 10_000;

export interface Interference {
  /** Returns the request that is sent instead, or undefined to lose it. */
  request: (request: PeerRequestInit, from: string) => PeerRequestInit | undefined;
  response: (response: PeerResponseInit) => PeerResponseInit | undefined;
}

export interface PolicyClusterOptions {
  readonly configOf?: (name: string) => Partial<NodeConfig>;
}

/** n1 to n3 are Prophet's members, and n4 only has a store. */
export class PolicyCluster {
  readonly nodes: NodeCluster;
  readonly interference: Interference;

  private constructor(nodes: NodeCluster, interference: Interference) {
    this.nodes = nodes;
    this.interference = interference;
  }

  static async start({ configOf }: PolicyClusterOptions = {}): Promise<PolicyCluster> {
    const interference: Interference = { request: (same) => same, response: (same) => same };
    const nodes = await NodeCluster.start(4, {
      wireOf: (wire, name) => interferingWire(wire, { name, interference }),
      configOf: (name) =>
        configOf?.(name) ?? { auth: { maxAgeMs: MAX_AGE_MS }, tlsMode: 'require' },
    });
    await nodes.run(2000);
    return new PolicyCluster(nodes, interference);
  }

  /** Calls the management service of a node. */
  call<Result>(
    name: string,
    request: (service: PolicyService, context: PolicyContext) => Promise<Result>,
  ): Promise<Result> {
    const { node, clock } = this.nodes.member(name);
    return this.nodes.settle(request(node.policyAdmin, { deadline: clock.now() + TIMEOUT_MS }));
  }

  change(name: string, change: PolicyChange): Promise<ChangeResult> {
    return this.call(name, (service, context) => service.change(change, context));
  }

  read(name: string): Promise<Policy> {
    return this.call(name, (service, context) => service.read(context));
  }

  status(name: string): Promise<AuthStatus> {
    return this.call(name, (service, context) => service.status(context));
  }

  /** The revision of each running node's copy, in the order of the names. */
  revisions(): readonly (number | undefined)[] {
    return [...this.nodes.members.values()].map(({ node }) => node.policyCache?.policy?.revision);
  }

  problemOf(name: string): string | undefined {
    return this.nodes.member(name).node.policyCache?.problem;
  }

  async leader(): Promise<string> {
    return (await this.nodes.view('n4')).prophet.leader;
  }

  isolate(...names: readonly string[]): void {
    this.nodes.isCut = ({ from, to }) => names.includes(from) !== names.includes(to);
  }
}

function interferingWire(
  wire: Wire,
  { name, interference }: { readonly name: string; readonly interference: Interference },
): Wire {
  return tappedWire(wire, {
    request: (frame) => ({
      ...frame,
      calls: frame.calls?.flatMap((call) => {
        const request = call.request && interference.request(call.request, name);
        return request === undefined ? [] : [{ ...call, request }];
      }),
    }),
    response: (frame) => ({
      ...frame,
      answers: frame.answers?.flatMap((answer) => {
        const response = answer.response && interference.response(answer.response);
        return response === undefined ? [] : [{ ...answer, response }];
      }),
    }),
  });
}
