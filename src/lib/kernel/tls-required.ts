// How a port that requires TLS rejects plain text. The error code is a general one, so a node
// recognizes the rejection by the start of its text, which must therefore never change.

export const TLS_REQUIRED_PREFIX = 'This port accepts only TLS';

export const TLS_REQUIRED = `${TLS_REQUIRED_PREFIX}: use https:// and the cluster's ca.crt, with --tls-dir for mkv or the tls option of the client library`;
