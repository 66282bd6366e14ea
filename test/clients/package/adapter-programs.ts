// Uses both adapters of an installed package, from an ES module and from CommonJS. The programs
// exit only if the adapters close the clients that they have opened.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mustRun } from '../../chaos/tools.ts';

const IMPORTS = {
  'adapters.mjs': `
import { Keyv } from 'keyv';
import { KeyvMatrix } from 'matrixkv/keyv';
import { MatrixLevel } from 'matrixkv/level';`,
  'adapters.cjs': `
const { Keyv } = require('keyv');
const { KeyvMatrix } = require('matrixkv/keyv');
const { MatrixLevel } = require('matrixkv/level');`,
};

const PROGRAM = `
async function main(address, value) {
  const keyv = new Keyv({ store: new KeyvMatrix({ endpoints: [address] }) });
  const db = new MatrixLevel('db', { endpoints: [address] });
  await Promise.all([keyv.set('key', value, 60_000), db.put('key', value)]);
  console.log(await keyv.get('key'), ...(await db.values().all()));
  await Promise.all([keyv.disconnect(), db.close()]);
}
main(...process.argv.slice(2));
`;

/** `project` has the package and its peers. `node` is a Node.js binary with its options. */
export async function runAdapterPrograms(options: {
  readonly project: string;
  readonly address: string;
  readonly node: readonly string[];
}): Promise<void> {
  const { project, address, node } = options;
  for (const [name, imports] of Object.entries(IMPORTS)) {
    const program = join(project, name);
    await writeFile(program, imports + PROGRAM);
    assert.equal(await mustRun([...node, program, address, name]), `${name} ${name}\n`);
  }
}
