// The syntax of the tokens that clients send: visible ASCII, so that an HTTP header can carry them.

export const TOKEN_LENGTH_MAX = 16_384;

export function isBearerToken(text: string): boolean {
  return text.length <= TOKEN_LENGTH_MAX && /^[!-~]+$/.test(text);
}
