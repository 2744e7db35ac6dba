const WORD = String.raw`\w+ ?`;

/** The check for backtracking must resolve this pattern, and reject it. */
export const WORDS = new RegExp(`^(?:${WORD})+$`, "u");
