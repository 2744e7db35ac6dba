/*
 * Recognizes standard libraries and runtimes by name, and dependencies by their files. The lists
 * of hosts and popular libraries are only hints, for when the files don't reveal the application.
 */
import { RUNTIME_LIBRARY } from "@hearth/symbols";

import { SHADING } from "./code-prefixes.ts";
import type { FunctionName } from "./function-name.ts";
import { installedPackageOf, stablePath } from "./source-path.ts";

/**
 * Tells whose code a function is: "own" is the profiled application's. The kernel counts as
 * "runtime". The API calls this the "owner", so the types that mirror its messages have fields of
 * that name.
 */
export type Origin = "own" | "library" | "standard" | "runtime";

/** Builds a pattern that matches any of the space-separated alternatives as a leading word. */
function startsWithAny(alternatives: string): RegExp {
  return new RegExp(`^(?:${alternatives.trim().split(/\s+/u).join("|")})(?![\\w-])`, "u");
}

const GO_RUNTIME = startsWithAny("runtime$ runtime/internal runtime/cgo internal/runtime");
const GO_STANDARD = startsWithAny(`archive bufio bytes cmp compress container context crypto
  database debug embed encoding errors expvar flag fmt go hash html image index internal io iter log
  maps math mime net os path plugin reflect regexp runtime slices sort strconv strings sync syscall
  testing text time unicode unique unsafe vendor weak`);
const GO_HOST = startsWithAny(`golang.org/x/(?:net sync) google.golang.org/grpc connectrpc.com
  github.com/(?:gin-gonic go-chi gorilla labstack gofiber valyala/fasthttp julienschmidt spf13/cobra
  urfave alecthomas/(?:kong kingpin) grpc-ecosystem felixge go-kit oklog/run emicklei/go-restful
  panjf2000 sourcegraph/conc grafana/pyroscope-go)`);
const GO_LIBRARY = startsWithAny(`(?:google.)?golang.org gopkg.in go.uber.org go.opentelemetry.io
  go.opencensus.io go.mongodb.org go.etcd.io go.temporal.io cloud.google.com (?:sigs.)?k8s.io gorm.io
  github.com/(?:valyala spf13 alecthomas oklog jackc lib go-sql-driver redis go-redis aws twmb
  segmentio IBM/sarama klauspost sirupsen rs golang golang-jwt gogo google json-iterator shopspring
  opentracing(?:-contrib)? prometheus/(?:client_golang common) grafana/dskit)`);

const JAVA_STANDARD = startsWithAny("java javax jdk sun com.sun kotlin scala clojure groovy");
const JAVA_HOST = startsWithAny(`jakarta kotlinx akka reactor picocli one.profiler
  org.(?:springframework glassfish jboss xnio eclipse.jetty apache.(?:catalina coyote tomcat felix
  pekko)) io.(?:netty grpc vertx quarkus micronaut undertow ktor javalin dropwizard pyroscope)`);
const JAVA_LIBRARY = startsWithAny(`okhttp3 okio feign datadog redis ch.qos ml.dmlc net.bytebuddy
  software.amazon org.(?:hibernate postgresql slf4j junit gradle jetbrains aspectj datadog
  eclipse.persistence apache.(?:commons http hc logging log4j lucene kafka hadoop poi pdfbox ibatis
  avro thrift xerces velocity shiro camel cxf)) io.(?:micrometer lettuce reactivex opentelemetry
  prometheus) com.(?:google fasterxml zaxxer mysql mongodb amazonaws datadog github.benmanes)`);

const DOTNET_STANDARD = startsWithAny("System Internal Interop mscorlib Microsoft.Win32");
const DOTNET_HOST = startsWithAny("Microsoft.AspNetCore Grpc Pyroscope Datadog");
const DOTNET_LIBRARY = startsWithAny(`Microsoft Newtonsoft Npgsql Serilog NLog Google Dapper
  StackExchange Polly MediatR AutoMapper MongoDB Azure Amazon OpenTelemetry`);

// "Scoped" names are those with `::`, as in C++ and Rust.
const SCOPED_STANDARD = startsWithAny("std core alloc hashbrown __gnu_cxx __cxxabiv1");
const SCOPED_RUNTIME = startsWithAny("v8 V8 node cppgc heap os WKS SVR");
const SCOPED_HOST = startsWithAny(String.raw`(?:tokio futures hyper axum actix tower rayon)(?:_\w+)?
  tonic h2 mio warp rocket pyroscope pprof`);
const SCOPED_LIBRARY = startsWithAny(String.raw`(?:serde crossbeam tracing regex grpc
  pydantic)(?:_\w+)? rustls reqwest sqlx boost absl folly google Eigen at c10 torch faiss xgboost
  rocksdb`);

const PYTHON_STANDARD = startsWithAny(String.raw`(?:asyncio collections concurrent ctypes email
  encodings html http importlib json logging multiprocessing re sqlite3 unittest urllib xml)(?=/)
  (?:abc base64 codecs contextlib copy csv dataclasses datetime decimal enum functools gzip hashlib
  hmac inspect os pathlib pickle queue random re runpy selectors shutil socket socketserver ssl
  subprocess threading traceback typing uuid weakref)\.py`);
const PYTHON_HOST = startsWithAny(`aiohttp anyio asgiref billiard bottle celery cheroot cherrypy click
  daphne django eventlet falcon fastapi flask gevent granian grpc gunicorn hypercorn pluggy pyramid
  pyroscope rest_framework sanic starlette tornado twisted typer uvicorn waitress werkzeug`);
const PYTHON_LIBRARY = startsWithAny(`boto3 botocore faiss h11 httpcore httpx jinja2 kombu numpy
  opentelemetry pandas psycopg2? pydantic redis requests scipy sklearn sqlalchemy tensorflow torch
  transformers urllib3`);
/** Express and its successors consist of many small packages, which all count as the framework. */
const NODE_HOST =
  startsWithAny(`@(?:apollo fastify hapi koa nestjs grpc pyroscope datadog opentelemetry) express
  router connect koa(?:-compose -router)? fastify find-my-way hono restify next polka union pm2 commander
  yargs body-parser raw-body finalhandler on-finished on-headers ee-first send serve-static
  compression cors helmet morgan cookie-parser ws socket.io engine.io pprof-format`);
const NODE_LIBRARY = startsWithAny(String.raw`@(?:aws-sdk smithy prisma redis babel) lodash async bluebird
  rxjs ajv qs iconv-lite debug pino winston axios undici pg(?:-\w+)? mysql2? ioredis mongodb mongoose
  bson kafkajs sequelize knex graphql react(?:-dom)? typescript prom-client readable-stream
  graceful-fs`);
const RUBY_HOST = startsWithAny(String.raw`puma unicorn rack(?:-\w+)? railties action\w+ active\w+
  sinatra sidekiq bundler thor concurrent-ruby pyroscope`);
/** The Python SDK's function names have no file, so only very common ones can be recognized. */
const PYTHON_STANDARD_FUNCTION = startsWithAny(String.raw`(?:Thread Event Condition Queue Handle
  Logger BaseEventLoop JSON(?:En De)coder _WorkItem _GeneratorContextManager _LoaderBasics
  SourceLoader contextmanager)(?=\.) _find_and_load\w* _load_unlocked _call_with_frames_removed`);

const NATIVE_RUNTIME = startsWithAny(String.raw`__\w+(?<!__) _start start_thread clone3? unknown
  (?:_?Py _int_ _IO_ _dl_ _M_ je_ pthread_ epoll_ futex uv_ Builtins_ JVM_ entry_SYSCALL do_syscall
  asm_ ksys_ vfs_ ret_from_)\w* [mc]alloc realloc c?free mem(?:cpy move set cmp) syscall 0x\w+
  operator.(?:new delete) StubRoutines`);
/** Matches a frame without symbols in the executable of an interpreter or the kernel. */
const RUNTIME_ADDRESS = /^(?:python|pypy|node|ruby|perl|php(?:-fpm)?|java|dotnet|beam\.smp|vmlinux)[\d.]*!/u;

/** Matches the source files of glibc, as Debian and other distributions record them. */
const GLIBC_FILE =
  /\/glibc-[^/]*\/|^\.\/(?:csu|dirent|elf|io|libio|locale|malloc|math|misc|nptl|nss|posix|resolv|signal|socket|stdio-common|stdlib|string|time|wcsmbs)\/\.\.?\//u;

/** Returns the origin of a function, or undefined if its name and its stored file do not tell. */
export function knownOrigin(name: FunctionName, file: string): Origin | undefined {
  const pkg = name.package;
  if (name.syntax === "script") return scriptOrigin(stablePath(name.file));
  if (name.file !== "") return sharedLibraryOrigin(name.file);
  switch (name.syntax) {
    case "go":
      return goOrigin(pkg, file);
    case "java":
      return JAVA_STANDARD.test(pkg) ? "standard" : undefined;
    case "dotnet":
      return DOTNET_STANDARD.test(pkg) ? "standard" : undefined;
    case "scoped":
      if (SCOPED_RUNTIME.test(pkg)) return "runtime";
      return SCOPED_STANDARD.test(pkg) ? "standard" : nativeFileOrigin(file);
    default:
      return plainOrigin(name.short) ?? nativeFileOrigin(file);
  }
}

/**
 * Tells what a function's name says about its package. A "host" runs applications without being
 * one, as a server, a web framework or a profiler does.
 */
export function reputationOf(name: FunctionName): "host" | "popular" | "unknown" {
  const [text, hosts, libraries] = listsFor(name);
  if (hosts.some((list) => list.test(text))) return "host";
  return libraries.some((list) => list.test(text)) ? "popular" : "unknown";
}

function listsFor({ syntax, package: pkg, file }: FunctionName): [string, RegExp[], RegExp[]] {
  if (syntax === "dotnet") return [pkg, [DOTNET_HOST], [DOTNET_LIBRARY]];
  if (syntax === "scoped") return [pkg, [SCOPED_HOST], [SCOPED_LIBRARY]];
  if (syntax === "script") {
    if (file.endsWith(".py")) return [file.replace(/^.*-packages\//u, ""), [PYTHON_HOST], [PYTHON_LIBRARY]];
    return file.endsWith(".rb")
      ? [pkg.replace(/-\d.*/u, ""), [RUBY_HOST], []]
      : [pkg, [NODE_HOST], [NODE_LIBRARY]];
  }
  // Python names such as `numpy.dot` parse as Go or Java.
  const [host, library] = syntax === "go" ? [GO_HOST, GO_LIBRARY] : [JAVA_HOST, JAVA_LIBRARY];
  return [pkg.replace(SHADING, ""), [host, PYTHON_HOST], [library, PYTHON_LIBRARY]];
}

function goOrigin(path: string, file: string): Origin | undefined {
  const hasHost = /^[^/]*\./u.test(path);
  // async-profiler reports the JVM's launcher as `java.main`.
  if (GO_RUNTIME.test(path) || path === "java") return "runtime";
  if (!hasHost && GO_STANDARD.test(path)) return "standard";
  if (path === "main") return "own";
  // Dependencies are in the module cache, in `vendor`, or in Bazel's `external`.
  if (file.endsWith(".go")) return /@v\d|(?:^|\/)vendor\/[^/]*\.|^external\//u.test(file) ? "library" : "own";
  // Go can only download modules whose path starts with a host name.
  if (hasHost) return undefined;
  return PYTHON_HOST.test(path) || PYTHON_LIBRARY.test(path) ? "library" : "own";
}

function scriptOrigin(path: string): Origin {
  if (path === "") return "runtime";
  if (installedPackageOf(path) !== undefined || path.startsWith("wasm:")) return "library";
  if (/^node:|^<|^internal\/.*\.js$|^lib\/(?:python3|ruby)\//u.test(path)) return "standard";
  // Package managers generate launchers such as `/opt/venv/bin/gunicorn`. The production bundles of
  // React are often reported without their folder.
  if (/(?:usr|local|env|conda\d*|envs\/[^/]+)\/bin\/[\w-]+$|^react[\w.-]*\.production\b/u.test(path))
    return "library";
  // py-spy removes the installation folder from paths.
  return path.endsWith(".py") && PYTHON_STANDARD.test(path) ? "standard" : "own";
}

function nativeFileOrigin(file: string): Origin | undefined {
  if (GLIBC_FILE.test(file)) return "runtime";
  if (/^\/rustc\/|\/include\/c\+\+\/|\/libstdc\+\+-v3\//u.test(file)) return "standard";
  if (/cargo\/(?:registry|git)\/|(?:^|\/)(?:vendor|third_party|external)\/|^\/usr\/include\//u.test(file))
    return "library";
  return file.endsWith(".rs") ? "own" : undefined;
}

/** Returns the origin of a shared library that is not own code, or of the kernel. */
export function sharedLibraryOrigin(file: string): Origin {
  return file === "vmlinux" || RUNTIME_LIBRARY.test(file) ? "runtime" : "library";
}

function plainOrigin(name: string): Origin | undefined {
  if (PYTHON_STANDARD_FUNCTION.test(name) || name.includes("[c function]")) return "standard";
  // Names that stand for no function: empty, `[vdso]`, `(garbage collector)` or a `.so` file.
  const isMarker = /^(?:$|\[|\((?!anonymous))|\.so\b/u.test(name);
  return isMarker || NATIVE_RUNTIME.test(name) || RUNTIME_ADDRESS.test(name) ? "runtime" : undefined;
}
