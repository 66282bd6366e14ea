// Where the machine allows it, `unshare` gives a run its own PID, mount and network namespaces.
// However the run ends, even by kill -9, the kernel then kills all its processes, including paused
// ones, and removes its mounts and network. The host's are never changed. This requires root, or
// unprivileged user namespaces, which many machines allow.

import { runTool } from './tools.ts';

export interface World {
  /** The command prefix that starts a program in the namespaces. Empty if there are none. */
  readonly launcher: readonly string[];
  /** Whether the run also has its own network namespace. */
  readonly hasNetwork: boolean;
  /** Which isolation is unavailable and why, or '' if all is available. */
  readonly missing: string;
}

const UNSHARE = ['unshare', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'] as const;
const AS_ROOT = ['--user', '--map-root-user'] as const;
/** Probes the features that `namespace-network.ts` needs. */
const TRY_NETWORK = [
  'ip link set lo up',
  'ip link add one type veth peer name two',
  'ip rule add from 10.77.0.2 to 10.77.1.2 blackhole',
  'nsenter --net=/proc/self/ns/net true',
  'tc qdisc show',
].join(' && ');

export async function findWorld(options: { readonly wantsNetwork: boolean }): Promise<World> {
  const own = process.getuid?.() === 0 ? [] : AS_ROOT;
  const launcher = [...UNSHARE, ...own];
  const alone = await runTool([...launcher, 'true']);
  if (alone.code !== 0) {
    return { launcher: [], hasNetwork: false, missing: `unshare: ${reasonIn(alone.output)}` };
  }
  if (!options.wantsNetwork) return { launcher, hasNetwork: false, missing: '' };
  const network = await runTool([...launcher, '--net', 'sh', '-c', TRY_NETWORK]);
  if (network.code === 0)
    return { launcher: [...launcher, '--net'], hasNetwork: true, missing: '' };
  return {
    launcher,
    hasNetwork: false,
    missing: `network namespaces: ${reasonIn(network.output)}`,
  };
}

function reasonIn(output: string): string {
  return output.trim().split('\n').at(-1) || 'it fails';
}
