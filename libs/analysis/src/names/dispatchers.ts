/*
 * A middleware that calls a framework looks just like a handler that calls an expensive library:
 * both are thin, and both can be on nearly every stack. Only the callee tells them apart. Each
 * language has few conventions for passing a request on, so we recognize those.
 */

const DISPATCHERS = [
  // Go has `http.Handler`, the contexts of Gin and Fiber, and gRPC's interceptors. A reverse proxy
  // is no framework, but the work of the handler that calls it.
  /(?<!Proxy\))\.ServeHTTP$|(?:Context|Ctx)\)\.Next$|grpc\.getChain(?:Unary|Stream)Handler$/u,
  // Java has servlets, Tomcat's valves, Jetty's handlers and WebFlux.
  /(?:\.doFilter|Servlet\.service|Valve\.invoke|Handler\$?Wrapper\.handle|WebFilterChain\.filter)\b/u,
  // Python has WSGI and ASGI. Some profilers report no classes, so files count too.
  /(?:(?:[WA]SGI|Middleware)\w{0,20}\.|\/(?:[wa]sgi|app|applications|middleware)\.py:(?:\w{1,40}\.)?)__call__$/u,
  /\bwsgi_app$|django\/core\/handlers\/(?:base|exception)\.py:/u,
  // Node.js has Connect's `next`, which its successors have kept.
  /node_modules\/(?:express|router|connect|koa-compose|fastify|hono)\/[^:]{1,80}:(?:next|handle|dispatch)$/u,
  // Ruby has Rack, and .NET has ASP.NET Core.
  /gems\/(?:rack|railties|actionpack|sinatra)\/[^:]{1,120}:call$/u,
  /^Microsoft\.AspNetCore.{1,120}Middleware\w{0,20}\.Invoke/u,
];
const DISPATCHER = new RegExp(DISPATCHERS.map(({ source }) => source).join("|"), "u");

const PYTHON_SERVER = /^(?:cheroot|daphne|granian|gunicorn|hypercorn|uvicorn|waitress|werkzeug)$/u;

/** Tells whether a function identity is one through which a web framework passes a request on. */
export function isDispatcher(name: string): boolean {
  return DISPATCHER.test(name);
}

/**
 * Tells whether own code that a library has called passes the request on by calling `callee`. What
 * a Python server calls directly is a wrapper if it calls another application, of any framework.
 */
export function wrapsApplication({ library, callee }: { library: string; callee: string }): boolean {
  return callee.endsWith("__call__") && PYTHON_SERVER.test(library);
}
