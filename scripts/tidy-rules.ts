// The house rules of MatrixKV as tables. scripts/tidy.ts reads them and scripts/tidy-checks.ts
// applies them; this file is the one to edit when a room, a package or a rule changes.
//
// A path ending in '/' stands for a whole folder, one ending in '.ts' for a single file.

export interface Room {
  /** Rooms that may be imported, or single files of a room. The room itself always may. */
  readonly mayImport: readonly string[];
  /** Who may import `node:` modules: everyone, no one, or these files with these modules. */
  readonly builtins: 'all' | 'none' | Readonly<Record<string, readonly string[] | 'all'>>;
  /** The files through which other rooms come in; without it every file is open. */
  readonly doors?: readonly string[];
  /** True for a folder whose subfolders are rooms of their own: only its own files belong to it. */
  readonly isShallow?: boolean;
}

export const ROOMS: Readonly<Record<string, Room>> = {
  'src/kernel': { mayImport: [], builtins: 'none' },

  'src/collections': { mayImport: ['src/kernel'], builtins: 'none' },
  'src/retry': { mayImport: ['src/kernel'], builtins: 'none' },

  'src/node/raft': {
    mayImport: ['src/kernel'],
    builtins: 'none',
    doors: ['raft.ts', 'messages.ts', 'core.ts', 'durable-state.ts', 'describe.ts'],
  },
  'src/node/storage': {
    mayImport: ['src/kernel', 'src/collections'],
    builtins: {
      'blob-engine/blob-files.ts': 'all',
      'files.ts': 'all',
      'level-db/open-database.ts': 'all',
      'level-files/database-files.ts': 'all',
      'level-files/first-start.ts': 'all',
      'level-files/info-log.ts': 'all',
      'level-files/inspection.ts': 'all',
      'level-files/misordered-keys.ts': ['node:path'],
      'level-files/order-marker.ts': 'all',
      'open-storage.ts': 'all',
      'segment-log/log-files.ts': 'all',
      'segment-log/trim-log-files.ts': 'all',
      'segment-log/segment-codec.ts': ['node:zlib'],
      'write-counter.ts': 'all',
      'buffer-garbage.ts': ['node:v8'],
      'checksum.ts': ['node:zlib'],
    },
    doors: [
      'engine.ts',
      'level-engine.ts',
      'loss-record.ts',
      'open-storage.ts',
      'overlay-batch.ts',
      'read-pages.ts',
      'record-cache.ts',
      'keys.ts',
      'checksum.ts',
    ],
  },
  'src/node/shard': {
    mayImport: ['src/kernel', 'src/collections', 'src/node/raft', 'src/node/storage'],
    builtins: 'none',
  },
  'src/node/prophet': {
    mayImport: [
      'src/kernel',
      'src/collections',
      'src/node/shard/model/state-machine.ts',
      'src/node/shard/model/shard-meta.ts',
      'src/node/shard/model/shard-meta-codec.ts',
      'src/node/storage/checksum.ts',
    ],
    builtins: 'none',
  },
  'src/node/store': {
    mayImport: [
      'src/kernel',
      'src/collections',
      'src/node/raft',
      'src/node/storage',
      'src/node/shard',
      'src/node/transport/transport.ts',
    ],
    builtins: { 'hashes/state-hashes.ts': ['node:crypto'] },
  },

  'src/verify': { mayImport: ['src/kernel'], builtins: 'none' },

  'src/wire': {
    mayImport: ['src/kernel', 'src/retry'],
    builtins: {
      'tcp/first-bytes.ts': ['node:net'],
      'tcp/frame-socket.ts': ['node:net'],
      'grpc/grpc-intake.ts': ['node:events', 'node:http2'],
      'grpc/inflation-check.ts': ['node:zlib'],
      'grpc/server-ports.ts': ['node:events', 'node:http2'],
      'tcp/tcp-streams.ts': ['node:net'],
    },
  },

  'src/telemetry': { mayImport: ['src/kernel'], builtins: 'all' },

  'src/node/transport': {
    mayImport: [
      'src/kernel',
      'src/collections',
      'src/retry',
      'src/wire',
      'src/node/raft',
      'src/node/shard',
    ],
    builtins: 'all',
  },
  'src/node/cluster': {
    mayImport: [
      'src/kernel',
      'src/retry',
      'src/wire',
      'src/node/shard',
      'src/node/store/local-store.ts',
      'src/node/transport',
      'src/node/prophet',
    ],
    builtins: 'none',
  },
  'src/node/identity': {
    mayImport: [
      'src/kernel',
      'src/wire',
      'src/node/storage',
      'src/node/shard',
      'src/node/store',
      'src/node/transport',
      'src/node/prophet',
      'src/node/cluster',
    ],
    builtins: 'none',
  },
  'src/node/maintenance': {
    mayImport: [
      'src/kernel',
      'src/wire',
      'src/node/shard',
      'src/node/store',
      'src/node/transport',
      'src/node/cluster',
    ],
    builtins: 'none',
  },
  'src/node/routing': {
    mayImport: [
      'src/kernel',
      'src/collections',
      'src/retry',
      'src/wire',
      'src/node/raft',
      'src/node/shard',
      'src/node/store',
      'src/node/transport',
      'src/node/prophet',
      'src/node/cluster',
      'src/node/identity/member-history.ts',
    ],
    builtins: 'none',
  },
  'src/node/peers': {
    mayImport: [
      'src/kernel',
      'src/wire',
      'src/node/shard',
      'src/node/store',
      'src/node/transport',
      'src/node/cluster',
      'src/node/routing',
      'src/node/maintenance',
    ],
    builtins: 'none',
  },
  'src/node/config': { mayImport: ['src/kernel'], builtins: 'all' },
  'src/node/disk': { mayImport: ['src/kernel'], builtins: 'all' },
  'src/node/server': {
    mayImport: ['src/kernel', 'src/wire', 'src/node/routing', 'src/node/shard'],
    builtins: 'all',
  },
  'src/node': {
    mayImport: [
      'src/kernel',
      'src/telemetry',
      'src/wire',
      'src/node/raft',
      'src/node/storage',
      'src/node/shard',
      'src/node/prophet',
      'src/node/store',
      'src/node/transport',
      'src/node/cluster',
      'src/node/identity',
      'src/node/maintenance',
      'src/node/routing',
      'src/node/peers',
      'src/node/server',
      'src/node/config',
      'src/node/disk',
    ],
    builtins: 'all',
    isShallow: true,
  },

  'src/client': {
    mayImport: ['src/kernel', 'src/collections', 'src/retry', 'src/wire'],
    builtins: 'all',
  },
  'src/cli': {
    mayImport: [
      'src/client',
      'src/kernel',
      'src/telemetry/standard-streams.ts',
      'src/verify',
      'src/wire',
    ],
    builtins: 'all',
  },
  'src/recover': {
    mayImport: [
      'src/kernel',
      'src/cli/exit-codes.ts',
      'src/cli/file-text.ts',
      'src/cli/output/process-output.ts',
      'src/cli/output/table.ts',
      'src/cli/output/terminal.ts',
      'src/node/identity/ident.ts',
      'src/node/identity/recovery-record.ts',
      'src/node/raft',
      'src/node/storage',
      'src/node/shard',
      'src/node/prophet',
      'src/node/store/replicas/snapshot-install.ts',
      'src/node/store/replicas/state-reader.ts',
    ],
    builtins: 'all',
  },
  'src/operator': { mayImport: ['src/kernel', 'src/retry', 'src/telemetry'], builtins: 'all' },
};

/**
 * A package is known to few files, so that it can be replaced by changing those. Unlisted: refused.
 */
export const PACKAGE_DOORS: Readonly<Record<string, readonly string[]>> = {
  '@grpc/grpc-js': [
    'src/wire/grpc/grpc.ts',
    'src/wire/grpc/grpc-streams.ts',
    'src/node/transport/grpc-wire.ts',
    'src/node/server/grpc/grpc-server.ts',
  ],
  '@grpc/reflection': ['src/node/server/grpc/grpc-server.ts'],
  '@kubernetes/client-node': ['src/operator/kube/'],
  'classic-level': ['src/node/storage/level-db/level-database.ts'],
  'cli-table3': ['src/cli/'],
  commander: ['src/cli/', 'src/recover/program.ts'],
  fastify: ['src/node/server/http/http-server.ts'],
  'grpc-health-check': ['src/node/server/grpc/grpc-server.ts'],
  pino: ['src/telemetry/program-observer.ts'],
  'pino-pretty': ['src/telemetry/program-observer.ts', 'src/cli/'],
  'prom-client': ['src/telemetry/program-observer.ts'],
};

export interface BannedWord {
  readonly what: string;
  readonly pattern: RegExp;
  readonly instead: string;
  /** Where it is allowed: folders and files, or name beginnings. */
  readonly allowedIn: readonly string[];
  /** Where the rule holds at all; without it, everywhere in src. */
  readonly onlyIn?: readonly string[];
}

const COMMAND_LINE = [
  'src/cli/',
  'src/node/main.ts',
  'src/operator/main.ts',
  'src/operator/install-check.ts',
  'src/recover/main.ts',
  'src/telemetry/standard-streams.ts',
];

/** Looked for in code without comments and strings; tests are free to use all of these. */
export const BANNED_WORDS: readonly BannedWord[] = [
  {
    what: 'wall-clock time and timers',
    pattern:
      /(?<![.\w#])(?:setTimeout|setInterval|setImmediate|performance)\b|\bDate[.(]|\bnew Date\b|\bAbortSignal\.timeout\b|\bglobalThis\b/,
    instead: 'the Clock port',
    allowedIn: ['src/kernel/clock.ts', 'src/cli/'],
  },
  {
    what: 'chance',
    pattern:
      /\bMath\.random\b|\bcrypto\.(?:random|getRandom)\w*|(?<![.\w#])(?:random(?:UUID|Bytes|Int|Fill)|getRandomValues)\w*\(/,
    instead: 'the Random port',
    allowedIn: ['src/kernel/random.ts'],
  },
  {
    what: 'the process and the console',
    pattern: /(?<![.\w#])(?:process|console)\.\w/,
    instead: 'the Observer port, or an option handed in by main.ts',
    allowedIn: COMMAND_LINE,
  },
  {
    what: 'a synchronous system call',
    pattern:
      /\b(?:access|appendFile|chmod|close|copyFile|cp|exec|execFile|exists|fsync|lstat|mkdir|mkdtemp|open|read|readdir|readFile|realpath|rename|rm|rmdir|spawn|stat|truncate|unlink|write|writeFile)Sync\b/,
    instead: 'the promise form, outside the turn',
    // A value is read in the turn, from a blob file as from LevelDB.
    allowedIn: [
      ...COMMAND_LINE,
      'src/node/config/config.ts',
      'src/node/storage/blob-engine/blob-files.ts',
      'src/telemetry/log-output.ts',
    ],
  },
  {
    what: 'what differs between machines or runs',
    pattern: /\blocaleCompare\b|\btoLocale\w+|\bWeakRef\b|\bFinalizationRegistry\b/,
    instead: 'something that gives the same answer everywhere',
    allowedIn: ['src/cli/'],
  },
  {
    what: 'waiting',
    pattern: /\basync\b|\bawait\b|\bPromise\b/,
    instead: 'a message that comes back into the inbox',
    allowedIn: [],
    onlyIn: [
      'src/node/raft/',

      'src/node/prophet/policies/',
      'src/operator/plan/plan.ts',
      'src/operator/policies/',
    ],
  },
  { what: 'debugger', pattern: /\bdebugger\b/, instead: 'nothing', allowedIn: [] },
];

/** Names that say nothing about what is inside, for files and folders alike. */
export const EMPTY_NAMES: readonly string[] = [
  'common',
  'helper',
  'helpers',
  'index',
  'misc',
  'util',
  'utils',
];

/** Unfinished work belongs in an issue. Spelled so that this line does not find itself. */
export const UNFINISHED = /\b(?:FIX[M]E|TO[D]O|XX[X])\b/;

/** Of code. */
export const FILE_LINES_MAX = 500;
export const TEST_FILE_LINES_MAX = 800;
export const FUNCTION_LINES_MAX = 70;
export const COMMENT_COLUMNS_MAX = 100;

/** Calls whose function argument is a list of tests, not a function to fit on a screen. */
export const TEST_CALLS: readonly string[] = ['describe', 'suite', 'test', 'it'];

export function isGenerated(path: string): boolean {
  return path.startsWith('src/wire/gen/');
}

export function isTest(path: string): boolean {
  return path.startsWith('test/') || path.endsWith('.test.ts') || path.includes('/testing/');
}
