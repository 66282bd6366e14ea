// Builds the root file system of a small base image from a few Debian packages and the `node`
// binary that `npm ci` installed, for machines that cannot pull images. It requires `apt-get`
// (Debian or a derivative), but not root.

import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

/** Node's shared libraries, a shell for debugging and for RUN, and the OS release files. */
const PACKAGES = ['base-files', 'busybox-static', 'libatomic1', 'libc6', 'libgcc-s1', 'libstdc++6'];

const FILES: Readonly<Record<string, string>> = {
  'etc/passwd': 'root:x:0:0:root:/root:/bin/sh\n',
  'etc/group': 'root:x:0:\n',
  'etc/nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files dns\n',
};

/** Returns the standard output of a program. Throws if the program fails. */
export function run(
  program: string,
  args: readonly string[],
  { directory }: { readonly directory: string },
): string {
  const { status, error, stdout } = spawnSync(program, args, {
    cwd: directory,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (error !== undefined) throw new Error(`Cannot start ${program}: ${error.message}`);
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} exited with code ${status}`);
  return stdout;
}

export interface Base {
  readonly nodeProgram: string;
  /** For another architecture than the machine's: makes `apt-get` choose its packages. */
  readonly aptOptions?: readonly string[];
  /** For another architecture than the machine's: a busybox that runs here, to list the applets. */
  readonly busybox?: string;
}

export function makeBase(root: string, base: Base): void {
  const { nodeProgram, aptOptions = [], busybox = 'bin/busybox' } = base;
  rmSync(root, { recursive: true, force: true });
  const archives = `${root}.packages`;
  rmSync(archives, { recursive: true, force: true });
  // Scanners read the installed packages from here, as in distroless images.
  const status = join(root, 'var/lib/dpkg/status.d');
  for (const directory of [archives, status, join(root, 'usr/local/bin')]) {
    mkdirSync(directory, { recursive: true });
  }
  run('apt-get', [...aptOptions, 'download', '-qq', ...PACKAGES], { directory: archives });
  for (const name of readdirSync(archives)) {
    run('dpkg-deb', ['--extract', name, root], { directory: archives });
    const control = run('dpkg-deb', ['--field', name], { directory: archives });
    writeFileSync(join(status, name.replace(/_.*/, '')), control);
  }
  rmSync(archives, { recursive: true });
  // `doc` stays, because it has the copyright notices.
  for (const name of ['man', 'locale']) {
    rmSync(join(root, 'usr/share', name), { recursive: true, force: true });
  }
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(root, name), text);
  const shared = join(root, 'tmp');
  mkdirSync(shared, { recursive: true });
  chmodSync(shared, 0o1777);
  linkShell(root, busybox);
  const node = join(root, 'usr/local/bin/node');
  copyFileSync(nodeProgram, node);
  // Debug symbols make up a fifth of the binary. They stay without binutils for its architecture.
  spawnSync('strip', [node], { stdio: 'ignore' });
}

/** Links every busybox applet. busybox selects the applet by the name it is called with. */
function linkShell(root: string, busybox: string): void {
  const names = run(busybox, ['--list'], { directory: root }).trim().split('\n');
  for (const name of names) {
    const link = join(root, 'usr/bin', name);
    if (!existsSync(link) && name !== 'busybox') symlinkSync('/bin/busybox', link);
  }
  if (!existsSync(join(root, 'bin/sh'))) symlinkSync('/bin/busybox', join(root, 'bin/sh'));
}
