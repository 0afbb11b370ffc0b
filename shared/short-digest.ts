// Abbreviates the digest of an image for display.

/** `app:latest@sha256:…` becomes `app:latest@` and 12 digits, as many as docker shows of an id. */
export const shortenDigest = (image: string): string => image.replace(/@\w+:(\w{12})\w*$/, '@$1');
