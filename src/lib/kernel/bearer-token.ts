// The syntax of the tokens that clients send: visible ASCII, so that an HTTP header can carry them.

/** The limit is several times the size of a Kubernetes token. */
export const TOKEN_LENGTH_MAX = 8000;

export function isBearerToken(text: string): boolean {
  return text.length <= TOKEN_LENGTH_MAX && /^[!-~]+$/.test(text);
}
