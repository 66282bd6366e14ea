// The set-ups of simulated clusters. The first three nodes are the members of Prophet.

export const PROPHETS: readonly string[] = ['one', 'two', 'three'];
/** All nodes have both roles. */
export const THREE: readonly string[] = [...PROPHETS];
/** The published set-up: the fourth holds data only. */
export const FOUR: readonly string[] = [...THREE, 'four'];
export const FIVE: readonly string[] = [...FOUR, 'five'];
/** Large enough for roles apart: three members of Prophet without data, three stores. */
export const SIX: readonly string[] = [...FIVE, 'six'];
