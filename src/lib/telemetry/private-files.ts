// Keeps the files of a process from other users. A umask also covers what LevelDB creates, and no
// new file can forget it. Code that shares a file on purpose calls `chmod`.

const GROUP_AND_OTHERS = 0o077;

/** Applies to all files and directories that this process and its children create from now on. */
export function makeNewFilesPrivate(): void {
  process.umask(GROUP_AND_OTHERS);
}
