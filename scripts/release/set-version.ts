// `npm version` runs this to copy the new version into the files that cannot read package.json.

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { VERSION } from './artifacts.ts';

/** Elsewhere, a version is test data or a fact about that release, and must not change. */
const FILES = [
  'Dockerfile',
  'deploy/compose/docker-compose.yml',
  'deploy/examples/**/*.yaml',
  'deploy/helm/matrixkv-operator/{Chart,values}.yaml',
  'docs/{develop,get-started,operate}/*.md',
  'test/deploy/chart/golden/*.yaml',
];

const previous = process.env['npm_old_version'];
if (previous === undefined) throw new Error('Missing the version: run npm version VERSION');
// An IP address can contain a version.
const pattern = new RegExp(`(?<![\\d.])${previous.replaceAll('.', '\\.')}(?!\\.?\\d)`, 'g');
for (const file of globSync(FILES)) {
  writeFileSync(file, readFileSync(file, 'utf8').replace(pattern, VERSION));
}
