// How the nodes of a run are configured for Prophet. An administrator may edit it during the run,
// and a node reads it when it starts, as it would read a configuration file.

export interface Deployment {
  /** The nodes with the role `prophet`. */
  readonly candidates: readonly string[];
  /** `--initial-prophet`. */
  listed: readonly string[];
  /** `--join` for the listed nodes; all other candidates always have it. */
  isJoining: boolean;
}
