// Turns authentication off in a local cluster. Only an administrator may clear the record that all
// nodes have run with `--auth` (ADR 0081), so the nodes start with it once more.

import { SystemClock, sleep } from '../../lib/kernel/clock.ts';
import type { Security } from '../http/endpoints.ts';
import { exchange } from '../http/http-exchange.ts';
import { provideCertificates } from './certificates.ts';
import type { LocalCluster, LocalNode } from './cluster-file.ts';
import { NodeProcess } from './node-process.ts';
import { httpAddressOf } from './readiness.ts';
import { STOP_GRACE_MS } from './supervisor.ts';

interface Request {
  readonly directory: string;
  readonly program: string;
  readonly note: (line: string) => void;
  readonly stop: AbortSignal;
}

const POLL_MS = 60;

/** Skips a node that exits. It fails the same way in the start that follows, which reports it. */
export async function unprotect(planned: LocalCluster, request: Request): Promise<void> {
  const { directory, note, stop } = request;
  const cluster = { ...planned, isTls: true, isAuth: true };
  note('Turning authentication off ...');
  const tls = await provideCertificates(directory, { cluster, note });
  const clearOn = async (node: LocalNode): Promise<void> => {
    const child = new NodeProcess({ ...request, cluster, node, etcdPort: 'unwanted' });
    const exited = new AbortController();
    void child.exited.then(() => exited.abort());
    const signal = AbortSignal.any([stop, exited.signal]);
    while (!signal.aborted && !(await tryToClear(node, { ...tls, signal })))
      await sleep(new SystemClock(), POLL_MS, signal);
    await child.stop(STOP_GRACE_MS);
  };
  await Promise.all(cluster.nodes.map(clearOn));
}

function tryToClear(
  node: LocalNode,
  call: Security & { readonly signal: AbortSignal },
): Promise<boolean> {
  const url = `${httpAddressOf(node, true)}/v1/auth/protection`;
  return exchange(url, { method: 'DELETE', ...call }).then(
    ({ status }) => status === 200,
    () => false, // The node is not listening yet.
  );
}
