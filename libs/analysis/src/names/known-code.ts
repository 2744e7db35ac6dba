/*
 * Recognizes standard libraries, runtimes and popular third-party code by name. The lists of
 * libraries need not be complete, because `own-code.ts` also looks at who calls whom.
 */
import type { FunctionName } from "./function-name.ts";

/** Tells whose code a function is. The kernel counts as "runtime". */
export type Owner = "own" | "library" | "standard" | "runtime";

/** Builds a pattern that matches any of the space-separated alternatives as a leading word. */
function startsWithAny(alternatives: string): RegExp {
  return new RegExp(`^(?:${alternatives.trim().split(/\s+/u).join("|")})(?![\\w-])`, "u");
}

const GO_RUNTIME = startsWithAny("runtime$ runtime/internal runtime/cgo internal/runtime");
const GO_STANDARD = startsWithAny(`archive bufio bytes cmp compress container context crypto
  database debug embed encoding errors expvar flag fmt go hash html image index internal io iter log
  maps math mime net os path plugin reflect regexp runtime slices sort strconv strings sync syscall
  testing text time unicode unique unsafe vendor weak`);
const GO_LIBRARY = startsWithAny(`(?:google.)?golang.org gopkg.in go.uber.org go.opentelemetry.io
  go.opencensus.io go.mongodb.org go.etcd.io go.temporal.io cloud.google.com (?:sigs.)?k8s.io gorm.io
  connectrpc.com github.com/(?:gin-gonic go-chi gorilla labstack gofiber valyala julienschmidt spf13
  urfave alecthomas grpc-ecosystem felixge go-kit oklog jackc lib go-sql-driver redis go-redis aws
  twmb segmentio IBM/sarama klauspost sirupsen rs golang golang-jwt gogo google json-iterator
  shopspring opentracing(?:-contrib)? prometheus/client_golang grafana/(?:pyroscope-go dskit))`);

const JAVA_STANDARD = startsWithAny("java javax jdk sun com.sun kotlin scala clojure groovy");
const JAVA_LIBRARY = startsWithAny(`jakarta kotlinx akka reactor okhttp3 okio feign datadog redis
  ch.qos one.profiler ml.dmlc net.bytebuddy software.amazon org.(?:apache springframework eclipse
  hibernate postgresql slf4j jboss glassfish junit gradle jetbrains xnio aspectj datadog) io.(?:netty
  grpc vertx quarkus micronaut micrometer undertow ktor lettuce reactivex opentelemetry pyroscope
  prometheus) com.(?:google fasterxml zaxxer mysql mongodb amazonaws datadog github.benmanes)`);

const DOTNET_STANDARD = startsWithAny("System Internal Interop mscorlib Microsoft.Win32");
const DOTNET_LIBRARY = startsWithAny(`Microsoft Newtonsoft Npgsql Serilog NLog Grpc Google Dapper
  StackExchange Polly MediatR AutoMapper MongoDB Azure Amazon OpenTelemetry Pyroscope Datadog`);

const SCOPED_STANDARD = startsWithAny("std core alloc hashbrown __gnu_cxx __cxxabiv1");
const SCOPED_RUNTIME = startsWithAny("v8 V8 node cppgc heap os WKS SVR");
const SCOPED_LIBRARY = startsWithAny(String.raw`(?:tokio futures hyper axum actix tower serde rayon
  crossbeam tracing regex grpc pydantic)(?:_\w+)? tonic h2 mio warp rocket rustls reqwest sqlx
  pyroscope pprof boost absl folly google Eigen at c10 torch faiss xgboost rocksdb`);

const PYTHON_STANDARD = startsWithAny(String.raw`(?:asyncio collections concurrent ctypes email
  encodings html http importlib json logging multiprocessing re sqlite3 unittest urllib xml)(?=/)
  (?:abc base64 codecs contextlib copy csv dataclasses datetime decimal enum functools gzip hashlib
  hmac inspect os pathlib pickle queue random re runpy selectors shutil socket socketserver ssl
  subprocess threading traceback typing uuid weakref)\.py`);
const PYTHON_LIBRARY = startsWithAny(`aiohttp anyio boto3 botocore celery click django faiss fastapi
  flask gevent grpc gunicorn httpcore httpx jinja2 kombu numpy opentelemetry pandas psycopg2?
  pydantic pyroscope redis requests rest_framework scipy sklearn sqlalchemy starlette tensorflow
  torch tornado transformers urllib3 uvicorn werkzeug`);
/** The Python SDK's function names have no file, so only very common ones can be recognized. */
const PYTHON_STANDARD_FUNCTION = startsWithAny(String.raw`(?:Thread Event Condition Queue Handle
  Logger BaseEventLoop JSON(?:En De)coder _WorkItem _GeneratorContextManager _LoaderBasics
  SourceLoader contextmanager)(?=\.) _find_and_load\w* _load_unlocked _call_with_frames_removed`);

const NATIVE_RUNTIME = startsWithAny(String.raw`__\w+(?<!__) _start start_thread clone3? unknown
  (?:_?Py _int_ _IO_ _dl_ _M_ je_ pthread_ epoll_ futex uv_ Builtins_ JVM_ entry_SYSCALL do_syscall
  asm_ ksys_ vfs_ ret_from_)\w* [mc]alloc realloc c?free mem(?:cpy move set cmp) syscall 0x\w+
  operator.(?:new delete) StubRoutines`);
const RUNTIME_LIBRARY =
  /(?:^|\/)(?:ld|linux-vdso|lib(?:c|m|pthread|stdc\+\+|gcc_s|jvm|java|jli|nio|coreclr|node|ruby|python\d))[.-]/u;
/** Matches a frame without symbols in the executable of an interpreter or the kernel. */
const RUNTIME_ADDRESS = /^(?:python|pypy|node|ruby|perl|php(?:-fpm)?|java|dotnet|beam\.smp|vmlinux)[\d.]*!/u;

/** Returns the owner of a function, or undefined if the name alone does not tell. */
export function knownOwner(name: FunctionName): Owner | undefined {
  const pkg = name.package;
  if (name.syntax === "script") return scriptOwner(name.file.replaceAll("\\", "/"));
  if (name.file !== "") return sharedLibraryOwner(name.file);
  switch (name.syntax) {
    case "go":
      return goOwner(pkg);
    case "java":
      return PYTHON_LIBRARY.test(pkg) ? "library" : listedOwner(pkg, JAVA_STANDARD, JAVA_LIBRARY);
    case "dotnet":
      return listedOwner(pkg, DOTNET_STANDARD, DOTNET_LIBRARY);
    case "scoped":
      return SCOPED_RUNTIME.test(pkg) ? "runtime" : listedOwner(pkg, SCOPED_STANDARD, SCOPED_LIBRARY);
    default:
      return plainOwner(name.short);
  }
}

function listedOwner(text: string, standard: RegExp, library: RegExp): Owner | undefined {
  if (standard.test(text)) return "standard";
  return library.test(text) ? "library" : undefined;
}

function goOwner(path: string): Owner | undefined {
  if (/^[^/]*\./u.test(path)) return GO_LIBRARY.test(path) ? "library" : undefined;
  // async-profiler reports the JVM's launcher as `java.main`.
  if (GO_RUNTIME.test(path) || path === "java") return "runtime";
  // Go can only download modules whose path starts with a host name, so any other module outside
  // the standard library is own code. We also check for Python libraries here, because names such
  // as `numpy.dot` parse as Go.
  return listedOwner(path, GO_STANDARD, PYTHON_LIBRARY) ?? "own";
}

function scriptOwner(file: string): Owner {
  if (file === "") return "runtime";
  if (/(?:^|\/)(?:node_modules|(?:site|dist)-packages|gems|vendor)\//u.test(file)) return "library";
  // The production bundles of React are often reported without their folder.
  if (/^react[\w.-]*\.production\b/u.test(file)) return "library";
  if (/^node:|^<|^internal\/.*\.js$|\/lib(?:64)?\/(?:python\d|ruby\/)/u.test(file)) return "standard";
  // py-spy removes the installation folder from paths, so we have to recognize Python's standard
  // modules and popular libraries by name.
  return (file.endsWith(".py") ? listedOwner(file, PYTHON_STANDARD, PYTHON_LIBRARY) : undefined) ?? "own";
}

function sharedLibraryOwner(file: string): Owner {
  return RUNTIME_LIBRARY.test(file) ? "runtime" : "library";
}

function plainOwner(name: string): Owner | undefined {
  if (PYTHON_STANDARD_FUNCTION.test(name) || name.includes("[c function]")) return "standard";
  const isMarker = /^(?:$|\[|\((?!anonymous))|\.so\b/u.test(name);
  return isMarker || NATIVE_RUNTIME.test(name) || RUNTIME_ADDRESS.test(name) ? "runtime" : undefined;
}
