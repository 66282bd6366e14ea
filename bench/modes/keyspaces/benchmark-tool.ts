// Runs etcd's own `benchmark` tool, against etcd or against a keyspace.

import { type Started, startCommand } from '../../../test/harness/started-processes.ts';

export interface Target {
  /** The binary. */
  readonly tool: string;
  readonly endpoints: readonly string[];
}

/** `args` are separated by spaces. */
export function startTool({ tool, endpoints }: Target, args: string): Started {
  return startCommand([tool, `--endpoints=${endpoints.join(',')}`, ...args.split(' ')]);
}

/** Returns the requests per second, or for `watch` the events per second. */
export async function runTool(target: Target, args: string, stop: AbortSignal): Promise<number> {
  const program = startTool(target, args);
  const kill = (): void => program.signal('SIGKILL');
  stop.addEventListener('abort', kill);
  const { code } = await program.ended;
  stop.removeEventListener('abort', kill);
  stop.throwIfAborted();
  const output = program.output();
  const rate = [...output.matchAll(/Requests\/sec:\s+([\d.]+)/g)].at(-1)?.[1];
  // The tool counts failed requests without failing itself.
  if (code !== 0 || rate === undefined || output.includes('Error distribution'))
    throw new Error(`benchmark ${args} failed: ${output.slice(-1000)}`);
  return Number(rate);
}
