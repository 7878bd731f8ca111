/** What the page and the back end both know of a capture file. electron/host/read-host/capture-file.ts reads it. Pure. */

export const CAPTURE_HEADER = 'ringmaster-capture';
export const MAX_CAPTURE_BYTES = 16 * 2 ** 20;
export const CAPTURE_TOO_LARGE = 'The files are larger than 16 MiB, which is the limit for a capture.';
