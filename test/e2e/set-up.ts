// Provides the Kubernetes cluster of a run: the one that KUBECONFIG names, or a new local one.
// Everything that is started is registered with `undo`, which cleans up however the run ends.

import { fileURLToPath } from 'node:url';
import { readVersion } from '../../src/lib/telemetry/version.ts';
import type { Image } from './chart.ts';
import { run, succeeds } from './command.ts';
import { findDocker } from './docker.ts';
import { buildKamajiImages } from './kamaji/controller.ts';
import {
  buildNodeImage,
  createCluster,
  deleteCluster,
  findCluster,
  loadImages,
  PROGRAMS,
} from './kind-cluster.ts';
import type { EndToEndOptions } from './options.ts';
import { buildReleaseImages } from './previous-release.ts';
import { say, step } from './progress.ts';

const BUILD = fileURLToPath(new URL('../../scripts/build-image.ts', import.meta.url));
/** From `.ci/install`. Unlike Debian's build, it has Kubernetes service discovery. */
const PROMETHEUS = '/var/tmp/matrixkv-prometheus/bin';
/** The name of the image that the build script produces. */
const LOCAL_IMAGE = 'localhost/matrixkv';

export interface SetUp {
  readonly options: EndToEndOptions;
  readonly undo: AsyncDisposableStack;
  readonly signal: AbortSignal;
}

export interface Place {
  readonly image: Image;
  readonly ownsMachines: boolean;
}

/** Sets KUBECONFIG and PATH in this process, so that all child processes inherit them. */
export async function findPlace(setUp: SetUp): Promise<Place> {
  const { image, reuse } = setUp.options;
  if (process.env['KUBECONFIG'] === undefined || reuse !== undefined) return await ownPlace(setUp);
  for (const program of ['kubectl', 'helm']) {
    if (!(await succeeds([program, 'version', '--client'])))
      throw new Error(`${program} is missing`);
  }
  if (image === undefined)
    throw new Error('KUBECONFIG is set: use --image to name an image that the cluster can pull');
  say(`Using the cluster of ${(await run(['kubectl', 'config', 'current-context'])).trim()}`);
  return { image: imageOf(image), ownsMachines: false };
}

/** Builds the slow prerequisites, which are cached for later runs. */
export async function prepare({ undo, signal }: Omit<SetUp, 'options'>): Promise<void> {
  process.env['PATH'] = `${PROGRAMS}:${PROMETHEUS}:${process.env['PATH']}`;
  if (!(await succeeds(['go', 'version']))) throw new Error('Go is missing: install 1.26 or newer');
  const docker = await findDocker();
  undo.defer(() => docker.stop());
  await buildNodeImage(signal);
}

async function ownPlace({ options, undo, signal }: SetUp): Promise<Place> {
  const { isKept, reuse } = options;
  await using docker = new AsyncDisposableStack();
  await prepare({ undo: docker, signal });
  // The cluster runs in Docker, so keeping the cluster also keeps the daemon.
  const started = docker.move();
  if (!isKept) undo.use(started);
  const image = options.image ?? `${LOCAL_IMAGE}:${await readVersion()}`;
  const others = [
    ...(await buildReleaseImages(options.scenarios, signal)),
    ...(await buildKamajiImages(options.scenarios, signal)),
  ];
  // A new cluster mostly waits for its components, so the image is built meanwhile.
  const build =
    options.image === undefined
      ? step(`Building ${image}`, () => run([process.execPath, BUILD], { signal }))
      : undefined;
  const ended = Promise.allSettled([build]);
  undo.defer(async () => void (await ended));
  const cluster = reuse === undefined ? await createCluster(signal) : await findCluster(reuse);
  process.env['KUBECONFIG'] = cluster.kubeconfig;
  if (isKept || reuse !== undefined) {
    undo.defer(async () => {
      say(
        `To access the cluster: KUBECONFIG=${cluster.kubeconfig} ${PROGRAMS}/kubectl get pods -A`,
      );
      say(`To reuse it: npm run e2e -- --reuse ${cluster.name}`);
      say(`To delete it: ${PROGRAMS}/kind delete cluster --name ${cluster.name}`);
    });
  } else {
    undo.defer(() => deleteCluster(cluster));
  }
  await build;
  await loadImages(cluster, [image, ...others]);
  return { image: imageOf(image), ownsMachines: true };
}

function imageOf(name: string): Image {
  const colon = name.lastIndexOf(':');
  return { repository: name.slice(0, colon), version: name.slice(colon + 1) };
}
