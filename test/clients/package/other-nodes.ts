// Installs other versions of Node.js from the npm registry.

import { join } from 'node:path';
import { mustRun } from '../../chaos/tools.ts';

/** Installs the newest Node.js of this major version into `directory`, and returns its binary. */
export async function installNode(major: number, directory: string): Promise<string> {
  const { platform, arch } = process;
  const family = platform === 'darwin' && arch === 'arm64' ? 'node-bin' : 'node';
  const name = `${family}-${platform}-${arch}`;
  const prefix = join(directory, `node-${major}`);
  const options = ['--prefix', prefix, '--no-save', '--prefer-offline', '--silent'];
  await mustRun(['npm', 'install', ...options, `${name}@${major}`]);
  return join(prefix, 'node_modules', name, 'bin', 'node');
}
