// Preloaded into a test server in place of GitHub. The repositories acme/public and acme/private
// have one file each. The private one needs the token that the code "granted" is exchanged for.
const SOURCE = (ref) =>
  Array.from({ length: 60 }, (_, index) => `größe(${index + 1}) // <b>${ref}</b>\n`).join("");
// The browser checks cookies against the real time, which is later than that of the server.
const SESSION_SECONDS = 100 * 365 * 86_400;
const realFetch = globalThis.fetch;

globalThis.fetch = async (input, init) => {
  const url = new URL(input instanceof Request ? input.url : input);
  if (!/github(?:usercontent)?\.com$/u.test(url.host)) return realFetch(input, init);
  if (url.pathname === "/login/oauth/access_token")
    return Response.json(
      init.body.get("code") === "granted"
        ? { access_token: "token", refresh_token_expires_in: SESSION_SECONDS }
        : { error: "bad_verification_code" },
    );
  const publicRef = /^\/acme\/public\/([^/]+)\/shop\/price\.go$/u.exec(url.pathname)?.[1];
  if (publicRef) return new Response(SOURCE(publicRef));
  if (
    url.pathname === "/repos/acme/private/contents/shop/price.go" &&
    init.headers.authorization === "Bearer token"
  )
    return new Response(SOURCE(url.searchParams.get("ref")));
  return new Response("", { status: 404 });
};
