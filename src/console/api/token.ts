// Keeps the token in sessionStorage, which belongs to one tab and survives a reload.

/** A page that was loaded without TLS neither asks for a token nor sends one. */
export const IS_ENCRYPTED = location.protocol === 'https:';

/** A proxy may serve several clusters from one origin, and each must get only its own token. */
const STORAGE_KEY = `matrixkv-token:${location.pathname}`;

export function storedToken(): string | undefined {
  try {
    return sessionStorage.getItem(STORAGE_KEY) ?? undefined;
  } catch {
    // The browser blocks site data, so nothing can have been stored.
    return undefined;
  }
}

export function storeToken(token: string): void {
  try {
    sessionStorage.setItem(STORAGE_KEY, token);
  } catch (cause) {
    throw new Error('The browser cannot keep the token. Allow site data for this page', { cause });
  }
}

export function forgetToken(): void {
  if (storedToken() !== undefined) sessionStorage.removeItem(STORAGE_KEY);
}
