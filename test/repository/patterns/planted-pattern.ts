const WORD = String.raw`\w+ ?`;

/** The check for backtracking must resolve this pattern, and refuse it. */
export const WORDS = new RegExp(`^(?:${WORD})+$`, "u");
