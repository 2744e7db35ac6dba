export { outboundAgent, outboundFetch, outboundPool, type OutboundPool } from "./connections.ts";
export { credentialsOf, HttpClient, type HttpRequest } from "./http-client.ts";
export { errorExcerpt } from "./error-excerpt.ts";
