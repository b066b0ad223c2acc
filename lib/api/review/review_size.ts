/** The number of frames in a review. */

/** The default is about an hour of correcting. A higher maximum makes choosing them slow. */
export const REVIEW_FRAMES = { usual: 50, max: 1_000 } as const;
