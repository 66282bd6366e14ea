// The topologies of simulated clusters. The first three nodes are Prophet's members.

export const PROPHETS: readonly string[] = ['one', 'two', 'three'];
/** All nodes have both roles. */
export const THREE: readonly string[] = [...PROPHETS];
/** The published topology: the fourth node holds only data. */
export const FOUR: readonly string[] = [...THREE, 'four'];
export const FIVE: readonly string[] = [...FOUR, 'five'];
/** Large enough for separate roles: three Prophet members without data, and three stores. */
export const SIX: readonly string[] = [...FIVE, 'six'];
