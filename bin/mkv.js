#!/usr/bin/env node
// The `mkv` command. This file must also run on Node 20, which starts the pinned version (the npm
// package `node`, installed by `npm ci`) with the same arguments. All other files can rely on the
// Node that package.json requires, and on process.execPath to start more processes.
//
// `mkv server` is dispatched here too, because the node needs V8 flags that take effect only when a
// process starts.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import module, { createRequire } from 'node:module';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const isRepository = existsSync(new URL('../src/cli/main.ts', import.meta.url));
const NODE_MAJOR_MIN = 26;
const argv = process.argv.slice(2);
const isServer = argv[0] === 'server';
/** A copy of the list in src/lib/telemetry/signals.ts, which an older Node cannot import. */
const FORWARDED_SIGNALS = 'TERM INT XCPU USR1 USR2 ALRM VTALRM IO PWR STKFLT PROF HUP QUIT ABRT SYS'
  .split(' ')
  .map((name) => `SIG${name}`);
/** Set for a child whose IPC channel leads to this launcher. */
const LAUNCHED = 'MKV_LAUNCHED';

/** Node does not strip types under node_modules, so the published package ships JavaScript. */
function cliModule(name) {
  const path = isRepository ? `../src/cli/${name}.ts` : `../dist/cli/${name}.js`;
  return new URL(path, import.meta.url);
}

/** Returns the path of the pinned Node binary, or undefined if it is not installed. */
function findPinnedNode() {
  try {
    const home = dirname(createRequire(import.meta.url).resolve('node/package.json'));
    const program = join(home, 'bin', process.platform === 'win32' ? 'node.exe' : 'node');
    return existsSync(program) && program !== process.execPath ? program : undefined;
  } catch {
    return undefined; // The caller prints the remedy.
  }
}

/** Runs a child process, forwards signals to it, and exits with its exit code. */
function runChild(program, args, options) {
  // In a terminal, the child also receives Ctrl-C directly. It ignores the duplicate.
  for (const signal of FORWARDED_SIGNALS) process.on(signal, () => child.kill(signal));
  const child = spawn(program, args, options);
  child.on('error', (error) => fail(`Cannot start ${program}: ${error.message}`));
  child.on('exit', (code, signal) => process.exit(code ?? 128 + (constants.signals[signal] ?? 0)));
  return child;
}

/** The IPC channel closes when this process dies, even from SIGKILL. */
function runCommand(program, args) {
  runChild(program, args, {
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
    env: { ...process.env, [LAUNCHED]: 'true' },
  });
}

function stopWithLauncher() {
  delete process.env[LAUNCHED];
  const stop = () => process.kill(process.pid, 'SIGTERM');
  if (process.connected === false) stop();
  process.once('disconnect', stop).channel?.unref();
}

/**
 * Replaces this process with the server, so that a supervisor signals the node itself. Without
 * execve (on Windows, and in Node 20), the server runs as a child that reads from a pipe.
 * The pipe closes when this process dies, even from SIGKILL, and the node then shuts down.
 */
function runServer(program, args) {
  if (process.execve !== undefined && process.platform !== 'win32') {
    process.execve(program, [program, ...args], process.env);
  }
  const child = runChild(program, args, {
    stdio: ['pipe', 'inherit', 'inherit'],
    env: { ...process.env, MATRIXKV_EXIT_WITH_PARENT: 'true' },
  });
  const variable = process.env.MATRIXKV_EXIT_WITH_PARENT?.trim();
  if (argv.includes('--exit-with-parent') || variable === 'true') {
    const closePipe = () => child.stdin.destroy();
    process.stdin.on('end', closePipe).on('error', closePipe).resume();
  }
}

function fail(text) {
  console.error(text);
  process.exitCode = 1;
}

// Loading the modules takes a while, and until then this signal would open Node's inspector.
process.on('SIGUSR1', () => {});
if (LAUNCHED in process.env) stopWithLauncher();

if (Number.parseInt(process.versions.node, 10) < NODE_MAJOR_MIN) {
  const pinned = findPinnedNode();
  if (pinned === undefined) {
    const remedy = isRepository
      ? 'run `npm ci` once to install a suitable version, then use `npx mkv` or `npm start`.'
      : 'install a newer version.';
    fail(`mkv needs Node ${NODE_MAJOR_MIN} or newer, but this is ${process.version}: ${remedy}`);
  } else {
    const run = isServer ? runServer : runCommand;
    run(pinned, [...process.execArgv, fileURLToPath(import.meta.url), ...argv]);
  }
} else if (!existsSync(cliModule('main'))) {
  fail(
    'This mkv package was never compiled, which happens with --ignore-scripts: reinstall it ' +
      'without that option, or install the tarball that `npm pack` creates.',
  );
} else if (isServer) {
  const { serverArguments } = await import(cliModule('programs').href);
  runServer(process.execPath, serverArguments(argv.slice(1)));
} else {
  // The compile cache in the temporary directory halves the startup time of commands and nodes.
  module.enableCompileCache();
  await import(cliModule('main').href);
}
