import { beforeAll, describe, expect, it } from "@jest/globals";

import { loadGoldenCase } from "../../conformance/golden-case.ts";
import { replayCase } from "../../conformance/replay-case.ts";
import { replayFlags, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { type ReceivedSpan, TraceCollector } from "../../support/trace-collector.ts";

const START_TIMEOUT_MS = 90_000;
const STORAGE = "metastore,segment-writer,query-backend";
const EDGE = "distributor,query-frontend";

/**
 * These tests run two servers so that traces cross a process boundary. Both servers are shut down
 * before the assertions run, which flushes their remaining spans to the collector.
 */
describe("spans sent to a collector", () => {
  let spans: readonly ReceivedSpan[];
  const disagreements: string[] = [];

  beforeAll(async () => {
    const folder = temporaryFolder("tracing");
    await using collector = await TraceCollector.start();
    const env = { OTEL_EXPORTER_OTLP_ENDPOINT: collector.endpoint };
    const start = (target: string, ...flags: string[]): Promise<ServerProcess> =>
      ServerProcess.start({ dir: folder.path, flags: [...replayFlags, `-target=${target}`, ...flags], env });
    {
      await using storage = await start(STORAGE);
      await using edge = await start(
        EDGE,
        ...["metastore", "segment-writer", "query-backend"].map(
          (component) => `-${component}.address=${storage.rpcAddress}`,
        ),
      );
      for (const name of ["core-ingest-form", "core-mini-cpu"]) {
        disagreements.push(...(await replayCase(edge.url, loadGoldenCase(name))));
      }
    }
    spans = [...collector.spans];
    folder.remove();
  }, START_TIMEOUT_MS);

  const INGEST = "POST /ingest";
  const PUSH = "push.v1.PusherService/Push";
  const QUERY = "querier.v1.QuerierService/SelectMergeStacktraces";
  const STORE = "hearth.segmentwriter.v1.SegmentWriterService/Push";
  const FIND = "hearth.metastore.v1.MetadataQueryService/QueryMetadata";
  const READ = "hearth.query.v1.QueryBackendService/Invoke";

  function childrenOf(parents: readonly ReceivedSpan[], name: string): ReceivedSpan[] {
    return parents.flatMap(({ traceId, spanId }) =>
      spans.filter((span) => span.name === name && span.traceId === traceId && span.parentSpanId === spanId),
    );
  }

  it.each([
    { first: INGEST, next: STORE },
    { first: PUSH, next: STORE },
    { first: QUERY, stage: "query.plan", next: FIND },
    { first: QUERY, stage: "query.read", next: READ },
  ])("form one trace from $first to $next in the other process", ({ first, stage, next }) => {
    const roots = spans.filter(({ name }) => name === first);
    expect(roots.map(({ parentSpanId }) => parentSpanId)).toEqual(roots.map(() => ""));
    const children = childrenOf(stage ? childrenOf(roots, stage) : roots, next);
    expect(children.length).toBeGreaterThan(0);
    expect(new Set(roots.map(({ service }) => service))).toEqual(new Set([`pyroscope-${EDGE}`]));
    expect(new Set(children.map(({ service }) => service))).toEqual(new Set([`pyroscope-${STORAGE}`]));
  });

  it("do not affect responses", () => {
    expect(disagreements).toEqual([]);
  });

  it("do not include probes", () => {
    expect(spans.filter(({ name }) => name.includes("/ready"))).toEqual([]);
  });
});
