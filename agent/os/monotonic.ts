/** Milliseconds by a clock that nobody sets. All processes of the machine have the same, until it is switched off. */
export const monotonicMs = (): number => Number(process.hrtime.bigint() / 1_000_000n);
