// Bundles the web console into dist/console, or into the directory given as the argument. It is
// plain JavaScript because it must run on any Node version.

import { copyFileSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const HOME = fileURLToPath(new URL('..', import.meta.url));
const SOURCE = join(HOME, 'src', 'console');
const LIBRARIES = ['preact', 'uplot'];

/** The licences require their text in every copy, and a browser receives only the bundle. */
function licenceComment(library) {
  const folder = dirname(createRequire(import.meta.url).resolve(`${library}/package.json`));
  return `/*! ${library}\n\n${readFileSync(join(folder, 'LICENSE'), 'utf8').trim()}\n*/`;
}

const outdir = resolve(process.argv[2] ?? join(HOME, 'dist', 'console'));
await build({
  entryPoints: ['main.tsx', 'styles/console.css'].map((file) => ({
    in: join(SOURCE, file),
    out: 'console',
  })),
  outdir,
  bundle: true,
  minify: true,
  target: ['chrome120', 'firefox121', 'safari17.4'],
  footer: { js: LIBRARIES.map(licenceComment).join('\n'), css: licenceComment('uplot') },
  logLevel: 'warning',
});
for (const file of ['index.html', 'icon.svg']) copyFileSync(join(SOURCE, file), join(outdir, file));
