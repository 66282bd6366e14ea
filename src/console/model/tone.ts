// The colours of states.

/** `info` is planned work, and `neutral` means that the state is not known. */
export type Tone = 'good' | 'info' | 'warning' | 'critical' | 'neutral';
