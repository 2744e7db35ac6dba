/*
 * A middleware that calls a framework looks just like a handler that calls an expensive library:
 * both are thin, and both can be on nearly every stack. Only the callee tells them apart. Each
 * language has few conventions for passing a request on, so we recognize those.
 */

const DISPATCHERS = [
  // Go has `http.Handler`, the contexts of Gin and Fiber, and gRPC's interceptors. A reverse
  // proxy's `ServeHTTP` is excluded, because proxying is the real work of the handler that calls
  // it.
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
/** A WSGI or ASGI application is an object that can be called, or a function with such a name. */
const PYTHON_APPLICATION = /(?:__call__|:(?:app|application|(?:[wa]sgi|dispatch|handle)(?:_\w{1,20})?))$/u;

/** Tells whether a web framework passes requests on through the function of this name. */
export function isDispatcher(name: string): boolean {
  return DISPATCHER.test(name);
}

/**
 * Tells whether a function of the service, which `library` has called, only passes the request on
 * to `callee`. That is so if a Python server has called it, and `callee` is the application of a
 * framework or of an installed program.
 */
export function wrapsApplication({ library, callee }: { library: string; callee: string }): boolean {
  return PYTHON_SERVER.test(library) && PYTHON_APPLICATION.test(callee);
}
