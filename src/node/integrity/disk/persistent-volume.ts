// Implements `--require-volume`: recognizes a directory that does not outlive its container or pod.
// Nothing marks a persistent volume, so this module knows where runtimes keep the other kinds.

import { readFile, realpath } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Matches the directory that is mounted, as a path within its file system. */
const EPHEMERAL_SOURCES: readonly (readonly [RegExp, string])[] = [
  [/\/kubernetes\.io~empty-dir\//, 'an emptyDir volume'],
  // What containerd, CRI-O and Docker create for the VOLUME of an image.
  [/\/containers\/[0-9a-f]{64}\/volumes\//, "the image's VOLUME"],
  [/-containers\/[0-9a-f]{64}\/userdata\//, "the image's VOLUME"],
  [/\/volumes\/[0-9a-f]{64}\/_data$/, "the image's VOLUME"],
];

/** Names the ephemeral storage that holds a path, or returns ''. The path need not exist. */
export async function describeEphemeralStorage(path: string): Promise<string> {
  // Only Linux has this file, but other systems have no containers either.
  const mounts = await readFile('/proc/self/mountinfo', 'utf8').catch(() => '');
  return describeMountOf(await resolveExisting(path), mounts);
}

/** `mountinfo` has the format of proc_pid_mountinfo(5). */
export function describeMountOf(path: string, mountinfo: string): string {
  const mounts = mountinfo.split('\n').flatMap((line) => {
    const [, source, point, type] = /^\S+ \S+ \S+ (\S+) (\S+) .*? - (\S+)/.exec(line) ?? [];
    return source === undefined || point === undefined ? [] : [{ source, point, type }];
  });
  // The deepest mount point wins, and of equal ones the last.
  const mount = mounts
    .filter(({ point }) => point === '/' || `${path}/`.startsWith(`${point}/`))
    .sort((a, b) => a.point.length - b.point.length)
    .at(-1);
  if (mount === undefined) return '';
  const { source, point, type } = mount;
  if (point === '/') return 'the root file system';
  if (type === 'tmpfs' && source === '/') return 'a volume in memory';
  return EPHEMERAL_SOURCES.find(([pattern]) => pattern.test(source))?.[1] ?? '';
}

function resolveExisting(path: string): Promise<string> {
  return realpath(path).catch(() => resolveExisting(dirname(path)));
}
