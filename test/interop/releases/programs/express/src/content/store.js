// The articles are made up, and are the same in every process.
const SYLLABLES = ["ba", "ko", "mi", "ren", "tu", "sal", "vo", "ni", "der", "pa", "lu", "gen"];

let state = 1;

function below(limit) {
  state = (state * 48_271) % 2_147_483_647;
  return state % limit;
}

function words(count) {
  const word = () => Array.from({ length: 2 + below(2) }, () => SYLLABLES[below(12)]).join("");
  return Array.from({ length: count }, word).join(" ");
}

function section() {
  const text = `${words(30)} **${words(2)}** ${words(25)} [${words(2)}](/articles/${below(900)}).`;
  return `## ${words(3)}\n\n${text}\n\n- ${words(5)}\n- _${words(4)}_\n`;
}

export const ARTICLES = Array.from({ length: 900 }, (_, id) => ({
  id,
  title: words(6),
  published: new Date(Date.UTC(2024, 0, 1 + id)),
  body: Array.from({ length: 6 + below(6) }, section).join("\n"),
}));
