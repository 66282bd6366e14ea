// No process of a command outlives `mkv lock`, and the command behaves as it would without `mkv`.

import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import { systemProcessTable } from '../../../src/cli/lock/process-table.ts';
import { MKV } from '../../harness/local-cluster.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { kill, type Started, startProgram } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import { NEEDS_TERMINAL, openShell, type TerminalShell } from './pseudo-terminal.ts';

const LINUX_ONLY = { skip: process.platform !== 'linux' && 'This test needs setsid and prlimit' };
const table = systemProcessTable();

let node: MkvNode;
before(async () => {
  node = await MkvNode.start();
});
after(() => node.close());

/** Each prints its id, and ends by itself if a test fails. SIGUSR1 ends only their parent. */
const WORKERS = `
  trap 'exit 7' USR1
  work='echo pid $$; exec sleep 100 >&- 2>&-'
  sh -c "$work" &
  (sh -c "trap '' TERM; $work" &)
  (setsid sh -c "$work" &)
  (env -i setsid sh -c "trap '' TERM; $work" &)
  wait`;

function pidsIn(output: string): readonly number[] {
  return [...output.matchAll(/pid (\d+)/g)].map(([, pid]) => Number(pid));
}

function running(pids: readonly number[]): readonly number[] {
  return pids.filter((pid) => table.find(pid) !== undefined);
}

async function untilTrue(what: string, isTrue: () => boolean): Promise<void> {
  await until({ what, withinMs: 60_000 }, () => (isTrue() ? '' : what));
}

async function startWorkers(
  context: TestContext,
  name: string,
  ttl = '1h',
): Promise<{ readonly holder: Started; readonly pids: readonly number[] }> {
  const holder = node.spawn(['lock', name, '--ttl', ttl, '--', 'sh', '-c', WORKERS]);
  context.after(() => holder.signal('SIGKILL'));
  await untilOutput(holder, /(pid \d+\n.*){4}/s);
  return { holder, pids: pidsIn(holder.output()) };
}

describe('lock ends all processes of the command', { ...LINUX_ONLY, concurrency: true }, () => {
  test('on SIGTERM, before the next holder starts', async (t) => {
    const { holder, pids } = await startWorkers(t, 'term');
    const states = `for pid in ${pids.join(' ')}; do grep -s 'State:.[^Z]' /proc/$pid/status; done`;
    const next = node.spawn(['lock', 'term', '--', 'sh', '-c', `${states}; echo next`]);
    holder.signal('SIGTERM');
    assert.deepEqual([(await holder.ended).code, running(pids)], [143, []]);
    await next.ended;
    assert.equal(next.output(), 'next\n');
  });

  test('when the lock is lost', async (t) => {
    const { holder, pids } = await startWorkers(t, 'lost');
    await node.ok(['delete', 'lost']);
    assert.deepEqual([(await holder.ended).code, running(pids)], [10, []]);
  });

  test('when the command exits, and keeps its exit code', async (t) => {
    const { holder, pids } = await startWorkers(t, 'exit');
    holder.signal('SIGUSR1');
    assert.deepEqual([(await holder.ended).code, running(pids)], [7, []]);
    assert.match(holder.output(), /Terminating the processes that the command left/);
  });

  test('when mkv is killed', async (t) => {
    const { holder, pids } = await startWorkers(t, 'killed');
    holder.signal('SIGKILL');
    await untilTrue('the processes have exited', () => running(pids).length === 0);
  });

  test('but only pauses them while mkv is stopped briefly', async (t) => {
    const { holder, pids } = await startWorkers(t, 'paused');
    const areStopped = (is: boolean) => pids.every((pid) => table.find(pid)?.isStopped === is);
    holder.signal('SIGSTOP');
    await untilTrue('the processes are stopped', () => areStopped(true));
    holder.signal('SIGCONT');
    await untilTrue('the processes run', () => areStopped(false));
  });

  test('when mkv stays stopped', async (t) => {
    const { holder, pids } = await startWorkers(t, 'stopped', '10s');
    const children = table.all().filter(({ parentPid }) => parentPid === holder.pid);
    holder.signal('SIGSTOP');
    const wait = { what: 'the processes have exited', withinMs: 60_000, pollMs: 1 };
    await until(wait, () => running(pids).join());
    // mkv must know the reason even if the watchdog gets no CPU time to exit.
    for (const { pid } of children) kill(pid, 'SIGSTOP');
    holder.signal('SIGCONT');
    assert.equal((await holder.ended).code, 10);
  });

  test('and no process of another command', async (t) => {
    const { holder, pids } = await startWorkers(t, 'bystander');
    assert.equal((await node.spawn(['lock', 'other', '--', 'true']).ended).code, 0);
    assert.deepEqual([holder.isRunning(), running(pids)], [true, pids]);
  });
});

/** Prints each signal, and exits after a line of input. */
const REPORTER = `
  for (const name of process.argv.slice(1)) process.on(name, () => console.log('got', name));
  process.stdin.once('data', () => process.exit(3));
  console.log('pid', process.pid, 'parent', process.ppid, 'ready');`;

test('lock forwards every signal that would end it', LINUX_ONLY, async (t) => {
  const names = 'HUP INT QUIT ABRT USR1 USR2 ALRM TERM STKFLT XCPU VTALRM PROF IO PWR SYS';
  const signals = names.split(' ').map((name) => `SIG${name}` as NodeJS.Signals);
  const holder = node.spawn(['lock', 'all', '--', process.execPath, '-e', REPORTER, ...signals]);
  t.after(() => holder.signal('SIGKILL'));
  await untilOutput(holder, /ready/);
  for (const signal of signals) {
    holder.signal(signal);
    await untilOutput(holder, new RegExp(`got ${signal}\n`));
  }
  const lines = holder.output().trimEnd().split('\n').slice(1);
  assert.deepEqual(
    lines,
    signals.map((signal) => `got ${signal}`),
  );
});

/** Sends SIGTERM at the moment when `mkv` stops forwarding signals. */
const LATE_SIGNAL =
  '--import=data:text/javascript,process.on("removeListener",' +
  '(name)=>name==="SIGQUIT"&&process.kill(process.pid))';

test('lock releases the lock although a signal arrives as the command ends', async () => {
  const args = ['-e', node.url, '--timeout=60s', 'lock', 'late', '--', 'sh', '-c', 'exit 7'];
  assert.equal((await startProgram([LATE_SIGNAL, MKV, ...args]).ended).code, 7);
  assert.equal((await node.mkv(['get', 'late'])).code, 1);
});

describe('lock on a terminal', { ...NEEDS_TERMINAL, concurrency: true }, () => {
  function open(context: TestContext): TerminalShell {
    const lock = `${process.execPath} ${MKV} --timeout=60s lock`;
    const variables = { LOCK: lock, NODE: process.execPath, REPORTER, FORCE_COLOR: '0' };
    return openShell(context, { ...variables, MKV_ENDPOINT: node.url });
  }

  test('delivers Ctrl-C once, also with piped input, and a SIGINT for mkv alone', async (t) => {
    const shell = open(t);
    shell.type(
      'sleep 100 | $LOCK once -- $NODE -e "$REPORTER;setInterval(Date, 1e3)" SIGINT SIGUSR2\n',
    );
    const mkv = Number(/parent (\d+)/.exec(await shell.expect(/ready/))?.[1]);
    shell.type('\x03');
    await shell.expect(/got SIGINT/);
    kill(mkv, 'SIGUSR2');
    assert.doesNotMatch(await shell.expect(/got SIGUSR2/), /SIGINT/);
    const repeated = setInterval(() => kill(mkv, 'SIGINT'), 200);
    await shell.expect(/got SIGINT/).finally(() => clearInterval(repeated));
  });

  test('runs a command that opens /dev/tty, and an interactive shell', async (t) => {
    const shell = open(t);
    shell.type(`$LOCK tty -- sh -c 'echo ask$?; read x </dev/tty; echo "[$x]"' </dev/null | cat\n`);
    await shell.expect(/ask0/);
    shell.type('secret\n');
    await shell.expect(/\[secret\]/);
    shell.type('PS1=inner$? $LOCK tty -- bash --norc --noediting -i; echo code $?\n');
    await shell.expect(/inner0/);
    shell.type('sleep 100 & echo pid $!.; exit 4\n');
    assert.deepEqual(running(pidsIn(await shell.expect(/code 4/))), []);
  });

  test('continues after Ctrl-Z and fg', async (t) => {
    const shell = open(t);
    shell.type('$LOCK suspended --ttl 1h -- $NODE -e "$REPORTER"\n');
    await shell.expect(/ready/);
    shell.type('\x1a');
    await shell.expect(/Stopped/);
    shell.type('fg; echo code $?\n');
    await shell.expect(/suspended --ttl.*suspended --ttl/s);
    shell.type('\n');
    await shell.expect(/code 3/);
  });

  test('ends with the terminal, except under nohup', async (t) => {
    const shell = open(t);
    const command = `sh -c 'echo pid $$ $PPID. >/dev/tty; exec sleep 100'`;
    shell.type(`nohup $LOCK immune -- ${command} >/dev/null 2>&1 &\n`);
    const immune = /pid (\d+) (\d+)/.exec(await shell.expect(/pid \d+ \d+\./))?.slice(1) ?? [];
    t.after(() => kill(Number(immune[1]), 'SIGTERM'));
    shell.type(`$LOCK mortal -- ${command}\n`);
    const mortal = /pid (\d+) (\d+)/.exec(await shell.expect(/pid \d+ \d+\./))?.slice(1) ?? [];
    shell.hangUp();
    await untilTrue('the second lock has ended', () => running(mortal.map(Number)).length === 0);
    assert.equal((await node.mkv(['get', 'mortal'])).code, 1);
    assert.equal(running(immune.map(Number)).length, 2);
  });
});
