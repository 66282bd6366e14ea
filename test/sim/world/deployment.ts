// The Prophet configuration of a run's nodes. An administrator may edit it during the run, and a
// node reads it at startup, like a configuration file.

export interface Deployment {
  /** The nodes with the role `prophet`. */
  readonly candidates: readonly string[];
  /** `--initial-prophet`. */
  listed: readonly string[];
  /** `--join` for the listed nodes; all other candidates always have it. */
  isJoining: boolean;
}
