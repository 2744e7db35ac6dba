# Generated from proto/ and scripts/openapi/ by `npm run generate`. Do not edit.
openapi: 3.1.0
info:
  title: Hearth
  version: v1
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  description: >
    The HTTP API of Hearth, a continuous-profiling database.


    A path of the form `/package.Service/Method` is an RPC, described here as a request of the

    [Connect protocol](https://connectrpc.com/docs/protocol). The same path also accepts gRPC and

    gRPC-Web, and Connect's GET requests if the method has no side effects.


    RPCs use the standard JSON mapping of protobuf. A response may omit a field that has its

    default value, and may write a 64-bit integer as a string. Requests may also use the field names

    of the `.proto` files, as the descriptions do.


    If the result of a query may be incomplete, or a part of the query was ignored, the response

    header `X-Hearth-Warning` says so. If the result is an estimate, its last sentence states the
    error.


    With `-auth.file`, a request needs a token with the role that docs/reference/roles.md lists.
    Otherwise, it

    gets the status 401 or 403.
servers:
  - url: http://localhost:4040
security:
  - {}
  - bearer: []
  - basic: []
tags:
  - name: Ingestion
    description: Uploads of profiles and debug files.
  - name: Queries
    description: Queries for scripts and older clients.
  - name: Probes
    description: Checks for load balancers and Kubernetes.
  - name: Assistants
    description: The tools for coding assistants. See docs/guides/mcp.md.
  - name: Sign-in
    description: Sessions for browsers, on every port. Without `-auth.file`, these routes respond with 404.
  - name: Operators
    description: Functions for operators. With `-admin-server.mode=exclusive`, only the admin port
      serves them. Without `-auth.file`, only callers on the server's own machine may change
      anything through them.
  - name: push.v1.PusherService
    description: >-
      Accepts profiles from clients. Once a push has been acknowledged, its profiles are stored and
      can be queried.


      The API for pushing profiles in pprof format.
  - name: opentelemetry.proto.collector.profiles.v1development.ProfilesService
    description: The service to which OpenTelemetry senders export profiles, over gRPC or with a POST to
      `/v1development/profiles`.
  - name: debuginfo.v1alpha1.DebuginfoService
    description: >-
      The API for uploading executables that contain debug information. The debug information is
      used to resolve native addresses to function names. A client first calls ShouldInitiateUpload,
      then sends the file, and finally calls UploadFinished. The file is sent as the raw body of
      this request:

        POST /debuginfo.v1alpha1.DebuginfoService/Upload/{gnu_build_id}
  - name: querier.v1.QuerierService
    description: >-
      Answers queries about stored profiles. All methods are read-only.


      The query API for Grafana, the web UI and command-line clients. Times are Unix milliseconds
      and ranges include both ends.
  - name: hearth.v1.AnalysisService
    description: >-
      Tells which code uses a resource, and how that has changed. Query frontends serve this API
      under the limits of queries. See docs/reference/query-api.md.


      Times are Unix milliseconds. A range includes its start and excludes its end. A change is a
      fraction, so 0.46 means 46% more. A level is the value per second. For gauges, such as the
      live heap, the level is the mean value per instance. A profile counts by the part of its
      interval that lies in the range. A span or trace counts whole in any range that its profile
      overlaps, and its level is its total. See docs/concepts/charts.md.
  - name: hearth.v1.BinariesService
    description: Tells which native binaries appear in profiles without function names. Query frontends
      serve this API to clients. See docs/guides/debug-files.md.
  - name: capabilities.v1.FeatureFlagsService
    description: Tells clients which optional features the server supports.
  - name: settings.v1.SettingsService
    description: >-
      Stores named values for each tenant. Each request must specify exactly one tenant.


      The APIs for storing per-tenant settings on the server, and for managing the recording rules
      that turn profiles into metrics.
  - name: settings.v1.RecordingRulesService
    description: >-
      Manages rules that turn profiles into metrics. They are evaluated if the server runs with
      `-ruler.enabled`.


      The APIs for storing per-tenant settings on the server, and for managing the recording rules
      that turn profiles into metrics.
  - name: hearth.v1.RulerService
    description: Tells how the evaluation of recording rules is going.
      `settings.v1.RecordingRulesService` changes the rules. Each request must specify exactly one
      tenant. See docs/guides/recording-rules.md.
  - name: adhocprofiles.v1.AdHocProfileService
    description: Profiles that users upload for viewing. They are kept apart from ingested profiles.
  - name: vcs.v1.VCSService
    description: The API for fetching source code from GitHub on behalf of the user, so that it can be
      shown next to a flame graph. The session is kept in the `pyroscope_git_session` cookie. Public
      repositories can be read without a session.
  - name: version.v1.Version
    description: Reports the version of the query API that the cluster supports.
  - name: hearth.deletion.v1.ProfileDeletionService
    description: Deletes profiles on request. The `X-Scope-OrgID` header names the tenant.
  - name: hearth.v1.ArrivalsService
    description: Reports what happened to the profiles that were sent recently. The `X-Scope-OrgID`
      header names the tenant. All times are in Unix milliseconds.
  - name: hearth.v1.LimitsService
    description: Reports the limits of the tenant in the `X-Scope-OrgID` header, including runtime overrides.
  - name: hearth.v1.ScrapeService
    description: Reports on the targets that Hearth scrapes for the tenant in the `X-Scope-OrgID` header.
  - name: hearth.v1.ClusterService
    description: "Describes the installation as a whole, whether it has one process or many. The service
      is for operators: it needs no tenant, and query frontends serve it on the same ports as
      `/metrics`."
  - name: grpc.health.v1.Health
    description: The gRPC health protocol. Probes and load balancers use it to check whether a server
      accepts requests.
paths:
  /ingest:
    post:
      operationId: ingest
      tags:
        - Ingestion
      summary: Upload a profile
      description: The file may be gzipped. docs/reference/ingest-api.md describes the formats.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - name: name
          in: query
          required: true
          description: The service, followed by any other labels in braces.
          schema:
            type: string
          example: checkout{region=eu}
        - name: format
          in: query
          description: The format of the file. If it is missing or unknown, the content decides.
          schema:
            type: string
          example: folded
        - name: from
          in: query
          description: The time of the profile. A pprof profile that has its own time keeps it.
          schema:
            $ref: "#/components/schemas/Time"
          example: now-10s
        - name: until
          in: query
          description: The end of the profile.
          schema:
            $ref: "#/components/schemas/Time"
          example: now
        - name: sampleRate
          in: query
          description: Samples per second, for converting counts to time. The default is the file's rate, or
            100.
          schema:
            type: number
            minimum: 0
          example: 100
        - name: spyName
          in: query
          description: The value of the label `pyroscope_spy`.
          schema:
            type: string
            default: unknown
        - name: units
          in: query
          description: What the values measure if the file does not say, such as `bytes` or `nanoseconds`.
          schema:
            type: string
        - name: aggregationType
          in: query
          description: Whether bytes or objects are allocations (`sum`) or the live heap (`average`).
          schema:
            type: string
      requestBody:
        required: true
        content:
          application/octet-stream: {}
          multipart/form-data:
            schema:
              type: object
              properties:
                profile:
                  description: The profile.
                jfr:
                  description: A JFR recording.
                labels:
                  description: The labels of the contexts in `jfr`.
                sample_type_config:
                  description: JSON that renames the sample types of `profile`.
      responses:
        "200":
          description: The profile is stored. The body is empty unless there are warnings.
          headers:
            X-Hearth-Warning:
              description: The unit that was assumed, if the request has `until`. Otherwise, the body says it.
              schema:
                type: string
          content:
            application/json:
              schema:
                type: object
                properties:
                  warnings:
                    type: array
                    items:
                      type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /pyroscope/ingest:
    post:
      operationId: pyroscopeIngest
      tags:
        - Ingestion
      summary: Upload a profile
      description: This is the same as `/ingest`.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - name: name
          in: query
          required: true
          description: The service, followed by any other labels in braces.
          schema:
            type: string
          example: checkout{region=eu}
        - name: format
          in: query
          description: The format of the file. If it is missing or unknown, the content decides.
          schema:
            type: string
          example: folded
        - name: from
          in: query
          description: The time of the profile. A pprof profile that has its own time keeps it.
          schema:
            $ref: "#/components/schemas/Time"
          example: now-10s
        - name: until
          in: query
          description: The end of the profile.
          schema:
            $ref: "#/components/schemas/Time"
          example: now
        - name: sampleRate
          in: query
          description: Samples per second, for converting counts to time. The default is the file's rate, or
            100.
          schema:
            type: number
            minimum: 0
          example: 100
        - name: spyName
          in: query
          description: The value of the label `pyroscope_spy`.
          schema:
            type: string
            default: unknown
        - name: units
          in: query
          description: What the values measure if the file does not say, such as `bytes` or `nanoseconds`.
          schema:
            type: string
        - name: aggregationType
          in: query
          description: Whether bytes or objects are allocations (`sum`) or the live heap (`average`).
          schema:
            type: string
      requestBody:
        required: true
        content:
          application/octet-stream: {}
          multipart/form-data:
            schema:
              type: object
              properties:
                profile:
                  description: The profile.
                jfr:
                  description: A JFR recording.
                labels:
                  description: The labels of the contexts in `jfr`.
                sample_type_config:
                  description: JSON that renames the sample types of `profile`.
      responses:
        "200":
          description: The profile is stored. The body is empty unless there are warnings.
          headers:
            X-Hearth-Warning:
              description: The unit that was assumed, if the request has `until`. Otherwise, the body says it.
              schema:
                type: string
          content:
            application/json:
              schema:
                type: object
                properties:
                  warnings:
                    type: array
                    items:
                      type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /v1development/profiles:
    post:
      operationId: exportProfiles
      tags:
        - Ingestion
      summary: Export profiles with OTLP/HTTP
      description: The body may be compressed with gzip or zstd. Unlike the standard mapping, OTLP's JSON
        writes trace and span IDs in hexadecimal.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - name: name
          in: query
          description: The service and labels for resources that do not have their own.
          schema:
            type: string
          example: checkout{region=eu}
        - name: OTLP-Profiles-Development-Version
          in: header
          description: The version of the messages. Any value but 1 is rejected.
          schema:
            type: string
          example: "1"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/opentelemetry.proto.collector.profiles.v1development.ExportProfilesServ\
                iceRequest"
          application/x-protobuf: {}
      responses:
        "200":
          description: The profiles are stored, except for those that `partialSuccess` counts.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/opentelemetry.proto.collector.profiles.v1development.ExportProfilesServ\
                  iceResponse"
            application/x-protobuf: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          description: The export failed. The body is a `google.rpc.Status` in the encoding of the request, or
            an `Error` if the request was rejected before it was decoded.
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: "#/components/schemas/OtlpStatus"
                  - $ref: "#/components/schemas/Error"
            application/x-protobuf: {}
  /opentelemetry.proto.collector.profiles.v1development.ProfilesService/Export:
    post:
      operationId: ProfilesService_Export
      tags:
        - opentelemetry.proto.collector.profiles.v1development.ProfilesService
      summary: Export profiles with OTLP/HTTP
      description: This is the path for gRPC. It also accepts the requests of `/v1development/profiles`.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - name: name
          in: query
          description: The service and labels for resources that do not have their own.
          schema:
            type: string
          example: checkout{region=eu}
        - name: OTLP-Profiles-Development-Version
          in: header
          description: The version of the messages. Any value but 1 is rejected.
          schema:
            type: string
          example: "1"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/opentelemetry.proto.collector.profiles.v1development.ExportProfilesServ\
                iceRequest"
          application/x-protobuf: {}
      responses:
        "200":
          description: The profiles are stored, except for those that `partialSuccess` counts.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/opentelemetry.proto.collector.profiles.v1development.ExportProfilesServ\
                  iceResponse"
            application/x-protobuf: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          description: The export failed. The body is a `google.rpc.Status` in the encoding of the request, or
            an `Error` if the request was rejected before it was decoded.
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: "#/components/schemas/OtlpStatus"
                  - $ref: "#/components/schemas/Error"
            application/x-protobuf: {}
  /debuginfo.v1alpha1.DebuginfoService/Upload/{gnuBuildId}:
    post:
      operationId: uploadDebugFile
      tags:
        - Ingestion
        - debuginfo.v1alpha1.DebuginfoService
      summary: Upload a debug file
      description: Call `ShouldInitiateUpload` before this request, and `UploadFinished` after it.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - name: gnuBuildId
          in: path
          required: true
          description: The GNU build ID of the binary, in hexadecimal.
          schema:
            type: string
          example: 2f6c1a7be0d94c35a8b1f07d6e4c9b3a5d7e8f10
      requestBody:
        required: true
        content:
          application/octet-stream: {}
      responses:
        "200":
          description: The file has arrived.
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /pyroscope/render:
    get:
      operationId: render
      tags:
        - Queries
      summary: Get a flame graph with a timeline, or a call graph
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
        - name: query
          in: query
          required: true
          description: A profile type ID, followed by a label selector.
          schema:
            type: string
          example: process_cpu:cpu:nanoseconds:cpu:nanoseconds{service_name="checkout"}
        - name: from
          in: query
          description: The start of the time range. The default is one hour before its end.
          schema:
            $ref: "#/components/schemas/Time"
          example: now-1h
        - name: until
          in: query
          description: The end of the time range. The default is now.
          schema:
            $ref: "#/components/schemas/Time"
          example: now
        - name: format
          in: query
          description: "`dot` selects a call graph for Graphviz."
          schema:
            enum:
              - json
              - dot
            default: json
          example: json
        - name: maxNodes
          in: query
          description: The number of nodes to keep. It may also be spelled `max-nodes`. The default is the
            tenant's limit for a flame graph, and 100 for a call graph.
          schema:
            type: integer
          example: 1024
        - name: groupBy
          in: query
          description: A label. The response then has a timeline for each of its values.
          schema:
            type: string
          example: region
      responses:
        "200":
          description: The graph, in the requested format.
          headers:
            X-Hearth-Warning:
              $ref: "#/components/headers/Warning"
            X-Hearth-Estimate:
              $ref: "#/components/headers/Estimate"
            X-Hearth-Explanation:
              $ref: "#/components/headers/Explanation"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Flamebearer"
            text/plain:
              schema:
                type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /pyroscope/render-diff:
    get:
      operationId: renderDiff
      tags:
        - Queries
      summary: Compare two flame graphs of the same profile type
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
        - name: leftQuery
          in: query
          required: true
          description: A profile type ID, followed by a label selector.
          schema:
            type: string
          example: process_cpu:cpu:nanoseconds:cpu:nanoseconds{service_name="checkout"}
        - name: leftFrom
          in: query
          description: The start of the time range. The default is one hour before its end.
          schema:
            $ref: "#/components/schemas/Time"
          example: now-1h
        - name: leftUntil
          in: query
          description: The end of the time range. The default is now.
          schema:
            $ref: "#/components/schemas/Time"
          example: now
        - name: rightQuery
          in: query
          required: true
          description: A profile type ID, followed by a label selector.
          schema:
            type: string
          example: process_cpu:cpu:nanoseconds:cpu:nanoseconds{service_name="checkout"}
        - name: rightFrom
          in: query
          description: The start of the time range. The default is one hour before its end.
          schema:
            $ref: "#/components/schemas/Time"
          example: now-1h
        - name: rightUntil
          in: query
          description: The end of the time range. The default is now.
          schema:
            $ref: "#/components/schemas/Time"
          example: now
        - name: maxNodes
          in: query
          description: The number of nodes to keep. It may also be spelled `max-nodes`.
          schema:
            type: integer
          example: 1024
      responses:
        "200":
          description: The combined flame graph, without timelines.
          headers:
            X-Hearth-Warning:
              $ref: "#/components/headers/Warning"
            X-Hearth-Estimate:
              $ref: "#/components/headers/Estimate"
            X-Hearth-Explanation:
              $ref: "#/components/headers/Explanation"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Flamebearer"
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /pyroscope/label-values:
    get:
      operationId: listLabelValues
      tags:
        - Queries
      summary: List the values of a label
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - name: label
          in: query
          required: true
          description: The name of the label. `__name__` lists the profile type IDs.
          schema:
            type: string
          example: service_name
        - name: from
          in: query
          description: The start of the time range. The default is one hour before its end.
          schema:
            $ref: "#/components/schemas/Time"
          example: now-1h
        - name: until
          in: query
          description: The end of the time range. The default is now.
          schema:
            $ref: "#/components/schemas/Time"
          example: now
      responses:
        "200":
          description: The sorted values, or null if there are none.
          headers:
            X-Hearth-Warning:
              $ref: "#/components/headers/Warning"
            X-Hearth-Estimate:
              $ref: "#/components/headers/Estimate"
            X-Hearth-Explanation:
              $ref: "#/components/headers/Explanation"
          content:
            application/json:
              schema:
                type:
                  - array
                  - "null"
                items:
                  type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /api/v1/changes:
    get:
      operationId: listChanges
      tags:
        - Queries
      summary: List the lasting changes, spikes and releases of services
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - name: from
          in: query
          description: The start of the period. The default is three hours before its end.
          schema:
            $ref: "#/components/schemas/Time"
          example: now-1h
        - name: until
          in: query
          description: The end of the period. The default is now.
          schema:
            $ref: "#/components/schemas/Time"
          example: now
        - name: type
          in: query
          description: A profile type ID. The default is every type of CPU time, and the live heap.
          schema:
            type: string
          example: process_cpu:cpu:nanoseconds:cpu:nanoseconds
        - name: selector
          in: query
          description: A label selector for the services that are analyzed together.
          schema:
            type: string
          example: '{region="eu"}'
        - name: service
          in: query
          description: The only service to return.
          schema:
            type: string
          example: checkout
      responses:
        "200":
          description: The response of `hearth.v1.AnalysisService/ListChanges`.
          headers:
            X-Hearth-Warning:
              $ref: "#/components/headers/Warning"
            X-Hearth-Estimate:
              $ref: "#/components/headers/Estimate"
            X-Hearth-Explanation:
              $ref: "#/components/headers/Explanation"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListChangesResponse"
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /api/v1/pgo:
    get:
      operationId: getPgoProfile
      tags:
        - Queries
      summary: Download a profile for Go's profile-guided optimization
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
        - name: from
          in: query
          description: The start of the period. The default is 24 hours before its end.
          schema:
            $ref: "#/components/schemas/Time"
          example: now-1h
        - name: until
          in: query
          description: The end of the period. The default is now.
          schema:
            $ref: "#/components/schemas/Time"
          example: now
        - name: service
          in: query
          description: The service. This or `selector` is required.
          schema:
            type: string
          example: checkout
        - name: selector
          in: query
          description: A label selector.
          schema:
            type: string
          example: '{service_name="checkout"}'
      responses:
        "200":
          description: An uncompressed pprof file. If there are no profiles, the status is 404 instead, and if
            they have no start lines, 400.
          headers:
            X-Hearth-Warning:
              $ref: "#/components/headers/Warning"
            X-Hearth-Estimate:
              $ref: "#/components/headers/Estimate"
            X-Hearth-Explanation:
              $ref: "#/components/headers/Explanation"
          content:
            application/octet-stream:
              schema:
                type: string
                contentMediaType: application/octet-stream
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /api/v1/query-progress:
    get:
      operationId: getQueryProgress
      tags:
        - Queries
      summary: Get the progress of a running query
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - name: id
          in: query
          required: true
          description: The query's header `X-Hearth-Query-Id`.
          schema:
            type: string
          example: report-17
      responses:
        "200":
          description: The progress. Both counts are 0 if this query frontend runs no such query.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.QueryProgress"
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /api/v1/rules/metrics:
    get:
      operationId: recordedSamples
      tags:
        - Queries
      summary: Scrape the newest samples of the tenant's recording rules
      parameters:
        - $ref: "#/components/parameters/Tenant"
      responses:
        "200":
          description: The samples in Prometheus's text format, each with the time at which its window ends.
          content:
            text/plain:
              schema:
                type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /mcp:
    post:
      operationId: mcp
      tags:
        - Assistants
      summary: Serve a coding assistant through the Model Context Protocol
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        description: One JSON-RPC message of at most 64 KiB.
        content:
          application/json:
            schema:
              type: object
            example:
              jsonrpc: "2.0"
              id: 1
              method: tools/list
      responses:
        "200":
          description: The JSON-RPC response. For protocols before 2026, it is a server-sent event.
          content:
            application/json:
              schema:
                type: object
            text/event-stream:
              schema:
                type: string
        "202":
          description: The message was a notification.
        "400":
          description: A JSON-RPC error, or an ordinary one for a batch or a body that is too large.
          content:
            application/json:
              schema:
                type: object
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        "406":
          description: A JSON-RPC error, or an ordinary one for a batch or a body that is too large.
          content:
            application/json:
              schema:
                type: object
        "415":
          description: A JSON-RPC error, or an ordinary one for a batch or a body that is too large.
          content:
            application/json:
              schema:
                type: object
        default:
          $ref: "#/components/responses/Error"
  /sign-in:
    get:
      operationId: signInPage
      tags:
        - Sign-in
      security: []
      summary: Show the sign-in form
      parameters:
        - name: return
          in: query
          description: The page to show afterwards, relative to the UI's root. Other addresses are ignored.
          schema:
            type: string
          example: service?service=checkout
      responses:
        "200":
          description: A page.
          content:
            text/html:
              schema:
                type: string
        default:
          $ref: "#/components/responses/Error"
    post:
      operationId: signIn
      tags:
        - Sign-in
      security: []
      summary: Exchange a token for a session cookie that lasts 12 hours
      parameters:
        - name: return
          in: query
          description: The page to show afterwards, relative to the UI's root. Other addresses are ignored.
          schema:
            type: string
          example: service?service=checkout
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              required:
                - token
              properties:
                token:
                  type: string
      responses:
        "303":
          description: The cookie is set, and the browser returns to its page.
        "400":
          description: The form with the reason.
          content:
            text/html:
              schema:
                type: string
        "401":
          description: The form with the reason.
          content:
            text/html:
              schema:
                type: string
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /sign-out:
    post:
      operationId: signOut
      tags:
        - Sign-in
      security: []
      summary: Remove the session cookie
      responses:
        "204":
          description: The cookie is removed.
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /oidc-start:
    get:
      operationId: startOidc
      tags:
        - Sign-in
      security: []
      summary: Begin a sign-in at the OpenID Connect provider
      parameters:
        - name: return
          in: query
          description: The page to show afterwards, relative to the UI's root. Other addresses are ignored.
          schema:
            type: string
          example: service?service=checkout
      responses:
        "303":
          description: The browser goes to the provider.
        "503":
          description: The form with the reason.
          content:
            text/html:
              schema:
                type: string
        default:
          $ref: "#/components/responses/Error"
  /oidc-callback:
    get:
      operationId: finishOidc
      tags:
        - Sign-in
      security: []
      summary: Exchange the provider's code for a session cookie that lasts an hour
      parameters:
        - name: code
          in: query
          schema:
            type: string
        - name: state
          in: query
          schema:
            type: string
      responses:
        "303":
          description: The cookie is set, and the browser returns to its page.
        "400":
          description: The form with the reason.
          content:
            text/html:
              schema:
                type: string
        "401":
          description: The form with the reason.
          content:
            text/html:
              schema:
                type: string
        "403":
          description: The form with the reason.
          content:
            text/html:
              schema:
                type: string
        default:
          $ref: "#/components/responses/Error"
  /ready:
    get:
      operationId: ready
      tags:
        - Probes
      summary: Check whether the process can serve requests
      parameters:
        - name: scope
          in: query
          description: "`process` leaves out the checks of dependencies."
          schema:
            enum:
              - all
              - process
            default: all
          example: process
        - name: verbose
          in: query
          description: "With any value, the response lists all checks, as with `Accept: application/json`."
          schema:
            type: string
          example: "1"
      responses:
        "200":
          description: The process is ready.
          content:
            text/plain:
              schema:
                type: string
            application/json:
              schema:
                $ref: "#/components/schemas/Readiness"
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        "503":
          description: A check has failed.
          content:
            text/plain:
              schema:
                type: string
            application/json:
              schema:
                $ref: "#/components/schemas/Readiness"
        default:
          $ref: "#/components/responses/Error"
  /live:
    get:
      operationId: live
      tags:
        - Probes
      summary: Check whether the process responds
      responses:
        "200":
          description: The process is alive.
          content:
            text/plain:
              schema:
                type: string
  /metrics:
    get:
      operationId: metrics
      tags:
        - Operators
      summary: Get the metrics of the process
      responses:
        "200":
          description: The metrics in Prometheus's text format.
          content:
            text/plain:
              schema:
                type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /debug/pprof/profile:
    get:
      operationId: ownCpuProfile
      tags:
        - Operators
      summary: Record the CPU time of this process
      parameters:
        - name: seconds
          in: query
          description: How long to record.
          example: 1
          schema:
            type: number
            default: 30
            maximum: 300
      responses:
        "200":
          description: The profile of all threads, as gzipped pprof.
          content:
            application/octet-stream:
              schema:
                type: string
                contentMediaType: application/octet-stream
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /debug/pprof/heap:
    get:
      operationId: ownHeapProfile
      tags:
        - Operators
      summary: Record the objects that this process allocates and keeps
      parameters:
        - name: seconds
          in: query
          description: How long to record.
          example: 1
          schema:
            type: number
            default: 10
            maximum: 300
      responses:
        "200":
          description: The profile of all threads, as gzipped pprof.
          content:
            application/octet-stream:
              schema:
                type: string
                contentMediaType: application/octet-stream
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /debug/pprof/allocs:
    get:
      operationId: ownAllocationProfile
      tags:
        - Operators
      summary: Record all objects that this process allocates
      parameters:
        - name: seconds
          in: query
          description: How long to record.
          example: 1
          schema:
            type: number
            default: 10
            maximum: 60
      responses:
        "200":
          description: The profile of all threads, as gzipped pprof.
          content:
            application/octet-stream:
              schema:
                type: string
                contentMediaType: application/octet-stream
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /api/v1/status/buildinfo:
    get:
      operationId: buildInfo
      tags:
        - Operators
      summary: Get the version of the server
      responses:
        "200":
          description: The facts about the build.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BuildInfo"
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /api/v1/status/routes:
    get:
      operationId: routes
      tags:
        - Operators
      summary: List the routes and RPCs of this port, with their roles
      responses:
        "200":
          description: The routes. The method of an RPC is `RPC`.
          content:
            application/json:
              schema:
                type: object
                properties:
                  routes:
                    type: array
                    items:
                      type: object
                      properties:
                        method:
                          type: string
                        path:
                          type: string
                        role:
                          type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /api/v1/status/config:
    get:
      operationId: config
      tags:
        - Operators
      summary: Get all settings
      responses:
        "200":
          description: The settings as YAML. Secrets are masked.
          content:
            text/plain:
              schema:
                type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /api/v1/status/config/diff:
    get:
      operationId: configDiff
      tags:
        - Operators
      summary: Get the settings that differ from their defaults
      responses:
        "200":
          description: The settings as YAML. Secrets are masked.
          content:
            text/plain:
              schema:
                type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /api/v1/status/config/default:
    get:
      operationId: configDefault
      tags:
        - Operators
      summary: Get the defaults of all settings
      responses:
        "200":
          description: The settings as YAML. Secrets are masked.
          content:
            text/plain:
              schema:
                type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /compaction:
    get:
      operationId: compactionReport
      tags:
        - Operators
      summary: Show the state of compaction
      parameters:
        - name: blocks
          in: query
          description: Adds the JSON field `blocks`, which says whose data the quarantined blocks hold.
          schema:
            type: string
      responses:
        "200":
          description: "A page, or JSON if the request has `Accept: application/json`."
          content:
            text/html:
              schema:
                type: string
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.metastore.v1.GetCompactionReportResponse"
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          description: The request failed.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Error"
    post:
      operationId: releaseBlocks
      tags:
        - Operators
      summary: Release quarantined blocks, or discard corrupt ones
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              properties:
                release:
                  type: array
                  items:
                    type: string
                  description: Block IDs or `all`.
                discard:
                  type: array
                  items:
                    type: string
                  description: Block IDs. This also needs the role `delete` for all tenants. An intact block is
                    refused.
      responses:
        "200":
          description: "The request succeeded, and has `Accept: application/json`."
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.metastore.v1.ReleaseBlocksResponse"
        "302":
          description: The request succeeded. The redirect leads back to the page.
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          description: The request failed.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Error"
  /corrupt-blocks:
    get:
      operationId: corruptBlocks
      tags:
        - Operators
      summary: List the blocks that this frontend's queries found corrupt
      responses:
        "200":
          description: "A page, or JSON if the request has `Accept: application/json`."
          content:
            text/html:
              schema:
                type: string
            application/json:
              schema:
                type: object
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /metastore-nodes:
    get:
      operationId: metastoreNodes
      tags:
        - Operators
      summary: Show the nodes of the metastore
      responses:
        "200":
          description: "A page, or JSON if the request has `Accept: application/json`."
          content:
            text/html:
              schema:
                type: string
            application/json:
              schema:
                type: object
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
    post:
      operationId: changeMetastoreNodes
      tags:
        - Operators
      summary: Change the members or the leader of the metastore
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              description: Exactly one of `add`, `remove`, `promote` and `demote` names a server ID.
              required:
                - current-term
              properties:
                add:
                  type: string
                remove:
                  type: string
                promote:
                  type: string
                demote:
                  type: string
                current-term:
                  type: string
                  description: The term that the page shows.
      responses:
        "302":
          description: The request succeeded. The redirect leads back to the page.
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          description: The request failed.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Error"
  /metastore-client-test:
    get:
      operationId: metastoreClientTestPage
      tags:
        - Operators
      summary: Show the form that tests the connection to the metastore
      responses:
        "200":
          description: A page.
          content:
            text/html:
              schema:
                type: string
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
    post:
      operationId: testMetastoreClient
      tags:
        - Operators
      summary: Read from the metastore, and report the outcome
      responses:
        "200":
          description: "A page, or JSON if the request has `Accept: application/json`."
          content:
            text/html:
              schema:
                type: string
            application/json:
              schema:
                type: object
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
  /push.v1.PusherService/Push:
    post:
      operationId: PusherService_Push
      tags:
        - push.v1.PusherService
      summary: Push
      description: Stores as many of the series as possible. If any series fails, the call returns an
        error, but the remaining series are still stored.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/push.v1.PushRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/push.v1.PushResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /debuginfo.v1alpha1.DebuginfoService/ShouldInitiateUpload:
    post:
      operationId: DebuginfoService_ShouldInitiateUpload
      tags:
        - debuginfo.v1alpha1.DebuginfoService
      summary: ShouldInitiateUpload
      description: Asks whether the server needs the file. If so, the client is expected to upload the
        file next.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/debuginfo.v1alpha1.ShouldInitiateUploadRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/debuginfo.v1alpha1.ShouldInitiateUploadResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /debuginfo.v1alpha1.DebuginfoService/UploadFinished:
    post:
      operationId: DebuginfoService_UploadFinished
      tags:
        - debuginfo.v1alpha1.DebuginfoService
      summary: UploadFinished
      description: Marks an upload as complete. Fails with `not_found` or `failed_precondition` if no
        upload is in progress for the file.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/debuginfo.v1alpha1.UploadFinishedRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/debuginfo.v1alpha1.UploadFinishedResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /debuginfo.v1alpha1.DebuginfoService/ListDebuginfo:
    post:
      operationId: DebuginfoService_ListDebuginfo
      tags:
        - debuginfo.v1alpha1.DebuginfoService
      summary: ListDebuginfo
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/debuginfo.v1alpha1.ListDebuginfoRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/debuginfo.v1alpha1.ListDebuginfoResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /debuginfo.v1alpha1.DebuginfoService/DeleteDebuginfo:
    post:
      operationId: DebuginfoService_DeleteDebuginfo
      tags:
        - debuginfo.v1alpha1.DebuginfoService
      summary: DeleteDebuginfo
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/debuginfo.v1alpha1.DeleteDebuginfoRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/debuginfo.v1alpha1.DeleteDebuginfoResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/ProfileTypes:
    post:
      operationId: QuerierService_ProfileTypes
      tags:
        - querier.v1.QuerierService
      summary: ProfileTypes
      description: Returns the tenant's profile types in a time range, sorted by ID.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.ProfileTypesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.ProfileTypesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/LabelValues:
    post:
      operationId: QuerierService_LabelValues
      tags:
        - querier.v1.QuerierService
      summary: LabelValues
      description: Returns the values of one label.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/types.v1.LabelValuesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/types.v1.LabelValuesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/LabelNames:
    post:
      operationId: QuerierService_LabelNames
      tags:
        - querier.v1.QuerierService
      summary: LabelNames
      description: Returns label names. Names that are not plain ASCII identifiers are included only if
        the request's `Accept` header contains `allow-utf8-labelnames=true`.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/types.v1.LabelNamesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/types.v1.LabelNamesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/Series:
    post:
      operationId: QuerierService_Series
      tags:
        - querier.v1.QuerierService
      summary: Series
      description: Returns the distinct label sets of matching series.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.SeriesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.SeriesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/SelectMergeStacktraces:
    post:
      operationId: QuerierService_SelectMergeStacktraces
      tags:
        - querier.v1.QuerierService
      summary: SelectMergeStacktraces
      description: Sums the stack traces of all matching profiles.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.SelectMergeStacktracesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.SelectMergeStacktracesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/SelectMergeSpanProfile:
    post:
      operationId: QuerierService_SelectMergeSpanProfile
      tags:
        - querier.v1.QuerierService
      summary: SelectMergeSpanProfile
      description: Sums the stack traces recorded during the given spans. New clients should call
        SelectMergeStacktraces with `span_selector` instead.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.SelectMergeSpanProfileRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.SelectMergeSpanProfileResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/SelectMergeProfile:
    post:
      operationId: QuerierService_SelectMergeProfile
      tags:
        - querier.v1.QuerierService
      summary: SelectMergeProfile
      description: Merges all matching profiles into a single pprof profile. New clients should call
        SelectMergeStacktraces with the pprof format instead.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.SelectMergeProfileRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/google.v1.Profile"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/SelectSeries:
    post:
      operationId: QuerierService_SelectSeries
      tags:
        - querier.v1.QuerierService
      summary: SelectSeries
      description: Returns time series that show the total values of the matching profiles.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.SelectSeriesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.SelectSeriesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/SelectHeatmap:
    post:
      operationId: QuerierService_SelectHeatmap
      tags:
        - querier.v1.QuerierService
      summary: SelectHeatmap
      description: Returns the distribution of values over time.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.SelectHeatmapRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.SelectHeatmapResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/Diff:
    post:
      operationId: QuerierService_Diff
      tags:
        - querier.v1.QuerierService
      summary: Diff
      description: Returns a flame graph that compares two selections, aligned by stack trace.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.DiffRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.DiffResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/GetProfileStats:
    post:
      operationId: QuerierService_GetProfileStats
      tags:
        - querier.v1.QuerierService
      summary: GetProfileStats
      description: Reports whether the tenant has any data, and which time range the data covers. The
        request must be for a single tenant.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/types.v1.GetProfileStatsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/types.v1.GetProfileStatsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/AnalyzeQuery:
    post:
      operationId: QuerierService_AnalyzeQuery
      tags:
        - querier.v1.QuerierService
      summary: AnalyzeQuery
      description: Estimates how much data a query would read, without running it.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.AnalyzeQueryRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.AnalyzeQueryResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /querier.v1.QuerierService/QueryAnomalies:
    post:
      operationId: QuerierService_QueryAnomalies
      tags:
        - querier.v1.QuerierService
      summary: QueryAnomalies
      description: Always fails with `unimplemented`. It is declared so that newer clients don't get a 404.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/querier.v1.QueryAnomaliesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/querier.v1.QueryAnomaliesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/AnalyzeProfile:
    post:
      operationId: AnalysisService_AnalyzeProfile
      tags:
        - hearth.v1.AnalysisService
      summary: AnalyzeProfile
      description: Returns a flame graph together with function totals that do not depend on the node limit.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.AnalyzeProfileRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.AnalyzeProfileResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/ExportProfile:
    post:
      operationId: AnalysisService_ExportProfile
      tags:
        - hearth.v1.AnalysisService
      summary: ExportProfile
      description: Returns the stacks that `AnalyzeProfile` shows, as a file for other tools.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ExportProfileRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ExportProfileResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/CompareProfiles:
    post:
      operationId: AnalysisService_CompareProfiles
      tags:
        - hearth.v1.AnalysisService
      summary: CompareProfiles
      description: Compares two selections. For two versions, it also tells a change in load from slower code.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.CompareProfilesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.CompareProfilesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/ExplainPeak:
    post:
      operationId: AnalysisService_ExplainPeak
      tags:
        - hearth.v1.AnalysisService
      summary: ExplainPeak
      description: Compares a peak or a growing heap with an ordinary time nearby, and names the label
        values and the function that hold the extra cost.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ExplainPeakRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ExplainPeakResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/GetFunctionHistory:
    post:
      operationId: AnalysisService_GetFunctionHistory
      tags:
        - hearth.v1.AnalysisService
      summary: GetFunctionHistory
      description: Returns the level of some functions, or of the top functions, over time.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.GetFunctionHistoryRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.GetFunctionHistoryResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/ListProfiles:
    post:
      operationId: AnalysisService_ListProfiles
      tags:
        - hearth.v1.AnalysisService
      summary: ListProfiles
      description: Lists single profiles, such as those behind a point of a chart or those with a span.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListProfilesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListProfilesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/GetLineCosts:
    post:
      operationId: AnalysisService_GetLineCosts
      tags:
        - hearth.v1.AnalysisService
      summary: GetLineCosts
      description: Returns the cost of each line of a function, separately for each version.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.GetLineCostsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.GetLineCostsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/ListTopFunctions:
    post:
      operationId: AnalysisService_ListTopFunctions
      tags:
        - hearth.v1.AnalysisService
      summary: ListTopFunctions
      description: Ranks the functions of all services by the cores or bytes that they use, and by their price.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListTopFunctionsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListTopFunctionsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/GetLabelTotals:
    post:
      operationId: AnalysisService_GetLabelTotals
      tags:
        - hearth.v1.AnalysisService
      summary: GetLabelTotals
      description: Returns the totals of every label's values, and the profile interval of every profile type.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.GetLabelTotalsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.GetLabelTotalsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/GetGroupTotals:
    post:
      operationId: AnalysisService_GetGroupTotals
      tags:
        - hearth.v1.AnalysisService
      summary: GetGroupTotals
      description: Returns the total of each group of profiles, such as the CPU time of one function in
        each pod. For a gauge, it is the mean of all instances together, as in a chart with a single
        step. Recording rules are evaluated with this method.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.GetGroupTotalsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.GetGroupTotalsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/ListChanges:
    post:
      operationId: AnalysisService_ListChanges
      tags:
        - hearth.v1.AnalysisService
      summary: ListChanges
      description: Returns the level, anomalies, lasting changes and releases of every service.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListChangesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListChangesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/ListFindings:
    post:
      operationId: AnalysisService_ListFindings
      tags:
        - hearth.v1.AnalysisService
      summary: ListFindings
      description: Returns the slowdowns and leaks that `RefreshFindings` has stored. It reads no profiles.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListFindingsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListFindingsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/RefreshFindings:
    post:
      operationId: AnalysisService_RefreshFindings
      tags:
        - hearth.v1.AnalysisService
      summary: RefreshFindings
      description: Runs the checks that are due for the last six hours, and updates the stored findings.
        The monitor calls this method regularly.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.RefreshFindingsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.RefreshFindingsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/AcceptRelease:
    post:
      operationId: AnalysisService_AcceptRelease
      tags:
        - hearth.v1.AnalysisService
      summary: AcceptRelease
      description: Accepts what a release costs, which resolves its alerts and makes it the baseline for
        drift. Accepting it again replaces the note.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.AcceptReleaseRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.AcceptReleaseResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/UndoAcceptance:
    post:
      operationId: AnalysisService_UndoAcceptance
      tags:
        - hearth.v1.AnalysisService
      summary: UndoAcceptance
      description: Removes the acceptance of a release, if it has one.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.UndoAcceptanceRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.UndoAcceptanceResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.AnalysisService/ListAcceptances:
    post:
      operationId: AnalysisService_ListAcceptances
      tags:
        - hearth.v1.AnalysisService
      summary: ListAcceptances
      description: Returns the tenant's acceptances of the last 90 days. Older ones have expired.
      parameters:
        - $ref: "#/components/parameters/Tenant"
        - $ref: "#/components/parameters/Exact"
        - $ref: "#/components/parameters/AllowPartial"
        - $ref: "#/components/parameters/Explain"
        - $ref: "#/components/parameters/QueryId"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListAcceptancesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListAcceptancesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.BinariesService/ListUnsymbolizedBinaries:
    post:
      operationId: BinariesService_ListUnsymbolizedBinaries
      tags:
        - hearth.v1.BinariesService
      summary: ListUnsymbolizedBinaries
      description: Lists the binaries that have at least one unnamed frame in a service's profiles. The
        call takes exactly one tenant, and the limits of queries apply.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListUnsymbolizedBinariesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListUnsymbolizedBinariesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /capabilities.v1.FeatureFlagsService/GetFeatureFlags:
    post:
      operationId: FeatureFlagsService_GetFeatureFlags
      tags:
        - capabilities.v1.FeatureFlagsService
      summary: GetFeatureFlags
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/capabilities.v1.GetFeatureFlagsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/capabilities.v1.GetFeatureFlagsResponse"
            application/proto: {}
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /settings.v1.SettingsService/Get:
    post:
      operationId: SettingsService_Get
      tags:
        - settings.v1.SettingsService
      summary: Get
      description: Returns all settings, sorted by name.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/settings.v1.GetSettingsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/settings.v1.GetSettingsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /settings.v1.SettingsService/Set:
    post:
      operationId: SettingsService_Set
      tags:
        - settings.v1.SettingsService
      summary: Set
      description: Creates or replaces a setting. Fails with `already_exists` if the stored setting has a
        later modification time.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/settings.v1.SetSettingsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/settings.v1.SetSettingsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /settings.v1.SettingsService/Delete:
    post:
      operationId: SettingsService_Delete
      tags:
        - settings.v1.SettingsService
      summary: Delete
      description: Removes a setting. Succeeds even if the setting does not exist.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/settings.v1.DeleteSettingsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/settings.v1.DeleteSettingsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /settings.v1.RecordingRulesService/ListRecordingRules:
    post:
      operationId: RecordingRulesService_ListRecordingRules
      tags:
        - settings.v1.RecordingRulesService
      summary: ListRecordingRules
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/settings.v1.ListRecordingRulesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/settings.v1.ListRecordingRulesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /settings.v1.RecordingRulesService/GetRecordingRule:
    post:
      operationId: RecordingRulesService_GetRecordingRule
      tags:
        - settings.v1.RecordingRulesService
      summary: GetRecordingRule
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/settings.v1.GetRecordingRuleRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/settings.v1.GetRecordingRuleResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /settings.v1.RecordingRulesService/UpsertRecordingRule:
    post:
      operationId: RecordingRulesService_UpsertRecordingRule
      tags:
        - settings.v1.RecordingRulesService
      summary: UpsertRecordingRule
      description: Creates a rule, or replaces the existing rule that has the given ID and generation.
        Fails with `already_exists` if the given generation is out of date.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/settings.v1.UpsertRecordingRuleRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/settings.v1.UpsertRecordingRuleResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /settings.v1.RecordingRulesService/DeleteRecordingRule:
    post:
      operationId: RecordingRulesService_DeleteRecordingRule
      tags:
        - settings.v1.RecordingRulesService
      summary: DeleteRecordingRule
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/settings.v1.DeleteRecordingRuleRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/settings.v1.DeleteRecordingRuleResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.RulerService/ListRuleStatuses:
    post:
      operationId: RulerService_ListRuleStatuses
      tags:
        - hearth.v1.RulerService
      summary: ListRuleStatuses
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListRuleStatusesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListRuleStatusesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /adhocprofiles.v1.AdHocProfileService/Upload:
    post:
      operationId: AdHocProfileService_Upload
      tags:
        - adhocprofiles.v1.AdHocProfileService
      summary: Upload
      description: Stores a file and returns its flame graph.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesUploadRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesGetResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /adhocprofiles.v1.AdHocProfileService/Get:
    post:
      operationId: AdHocProfileService_Get
      tags:
        - adhocprofiles.v1.AdHocProfileService
      summary: Get
      description: Returns the flame graph of a stored file.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesGetRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesGetResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /adhocprofiles.v1.AdHocProfileService/List:
    post:
      operationId: AdHocProfileService_List
      tags:
        - adhocprofiles.v1.AdHocProfileService
      summary: List
      description: Lists the stored files, newest first.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesListRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesListResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /adhocprofiles.v1.AdHocProfileService/Diff:
    post:
      operationId: AdHocProfileService_Diff
      tags:
        - adhocprofiles.v1.AdHocProfileService
      summary: Diff
      description: Compares two stored files that have the same profile type.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesDiffRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesDiffResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /vcs.v1.VCSService/GithubApp:
    post:
      operationId: VCSService_GithubApp
      tags:
        - vcs.v1.VCSService
      summary: GithubApp
      description: Returns the GitHub application that the user needs to authorize.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/vcs.v1.GithubAppRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/vcs.v1.GithubAppResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /vcs.v1.VCSService/GithubLogin:
    post:
      operationId: VCSService_GithubLogin
      tags:
        - vcs.v1.VCSService
      summary: GithubLogin
      description: Creates a session from the authorization code that GitHub issued to the user.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/vcs.v1.GithubLoginRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/vcs.v1.GithubLoginResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /vcs.v1.VCSService/GithubRefresh:
    post:
      operationId: VCSService_GithubRefresh
      tags:
        - vcs.v1.VCSService
      summary: GithubRefresh
      description: Refreshes the GitHub session that is stored in the caller's cookie.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/vcs.v1.GithubRefreshRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/vcs.v1.GithubRefreshResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /vcs.v1.VCSService/GetFile:
    post:
      operationId: VCSService_GetFile
      tags:
        - vcs.v1.VCSService
      summary: GetFile
      description: Finds and returns a source file that a profile refers to.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/vcs.v1.GetFileRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/vcs.v1.GetFileResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /vcs.v1.VCSService/GetCommit:
    post:
      operationId: VCSService_GetCommit
      tags:
        - vcs.v1.VCSService
      summary: GetCommit
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/vcs.v1.GetCommitRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/vcs.v1.GetCommitResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /vcs.v1.VCSService/GetCommits:
    post:
      operationId: VCSService_GetCommits
      tags:
        - vcs.v1.VCSService
      summary: GetCommits
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/vcs.v1.GetCommitsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/vcs.v1.GetCommitsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /version.v1.Version/Version:
    post:
      operationId: Version_Version
      tags:
        - version.v1.Version
      summary: Version
      description: Returns the lowest API version among the cluster members that serve queries. The
        request does not need a tenant ID.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/version.v1.VersionRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/version.v1.VersionResponse"
            application/proto: {}
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.deletion.v1.ProfileDeletionService/DeleteProfiles:
    post:
      operationId: ProfileDeletionService_DeleteProfiles
      tags:
        - hearth.deletion.v1.ProfileDeletionService
        - Operators
      summary: DeleteProfiles
      description: Deletes the matching profiles. They are hidden from any query that starts after this
        call returns, and are removed from storage later. The tenant's settings and files are kept.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.deletion.v1.DeleteProfilesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.deletion.v1.DeleteProfilesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.deletion.v1.ProfileDeletionService/DeleteTenant:
    post:
      operationId: ProfileDeletionService_DeleteTenant
      tags:
        - hearth.deletion.v1.ProfileDeletionService
        - Operators
      summary: DeleteTenant
      description: Deletes everything that the tenant has stored so far, including its settings and files.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.deletion.v1.DeleteTenantRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.deletion.v1.DeleteProfilesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.deletion.v1.ProfileDeletionService/ListDeletions:
    post:
      operationId: ProfileDeletionService_ListDeletions
      tags:
        - hearth.deletion.v1.ProfileDeletionService
        - Operators
      summary: ListDeletions
      description: Lists the tenant's deletions, newest first.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.deletion.v1.ListDeletionsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.deletion.v1.ListDeletionsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.deletion.v1.ProfileDeletionService/GetDeletion:
    post:
      operationId: ProfileDeletionService_GetDeletion
      tags:
        - hearth.deletion.v1.ProfileDeletionService
        - Operators
      summary: GetDeletion
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.deletion.v1.GetDeletionRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.deletion.v1.GetDeletionResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.ArrivalsService/ListArrivals:
    post:
      operationId: ArrivalsService_ListArrivals
      tags:
        - hearth.v1.ArrivalsService
      summary: ListArrivals
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListArrivalsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListArrivalsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.ArrivalsService/WatchArrivals:
    post:
      operationId: ArrivalsService_WatchArrivals
      tags:
        - hearth.v1.ArrivalsService
      summary: WatchArrivals
      description: >-
        Sends the response of `ListArrivals` at once, and then an update every two seconds. In an
        update, `arrivals`, `minutes` and `services` contain only new and changed entries. The
        stream ends after five minutes, or when the server stops. Continue with the last cursor.


        The response is a Connect stream. In the request and in the response, each message follows a
        byte of flags and its length in four bytes, big-endian. The last message has the flag 2, and
        holds any error.
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/connect+json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListArrivalsRequest"
          application/connect+proto: {}
      responses:
        "200":
          description: The stream has begun.
          content:
            application/connect+json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListArrivalsResponse"
            application/connect+proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.LimitsService/GetLimits:
    post:
      operationId: LimitsService_GetLimits
      tags:
        - hearth.v1.LimitsService
      summary: GetLimits
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.GetLimitsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.GetLimitsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.ScrapeService/ListScrapeTargets:
    post:
      operationId: ScrapeService_ListScrapeTargets
      tags:
        - hearth.v1.ScrapeService
      summary: ListScrapeTargets
      parameters:
        - $ref: "#/components/parameters/Tenant"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListScrapeTargetsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListScrapeTargetsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.ClusterService/ListProcesses:
    post:
      operationId: ClusterService_ListProcesses
      tags:
        - hearth.v1.ClusterService
        - Operators
      summary: ListProcesses
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListProcessesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListProcessesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.ClusterService/GetMetricHistory:
    post:
      operationId: ClusterService_GetMetricHistory
      tags:
        - hearth.v1.ClusterService
        - Operators
      summary: GetMetricHistory
      description: Returns the key metrics of the past hour, for all tenants and all reachable processes
        together.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.GetMetricHistoryRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.GetMetricHistoryResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.ClusterService/ListRejectedPushes:
    post:
      operationId: ClusterService_ListRejectedPushes
      tags:
        - hearth.v1.ClusterService
        - Operators
      summary: ListRejectedPushes
      description: Lists whose pushes were rejected in the past hour for their credentials, at any
        reachable distributor.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListRejectedPushesRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListRejectedPushesResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /hearth.v1.ClusterService/ListChangedSettings:
    post:
      operationId: ClusterService_ListChangedSettings
      tags:
        - hearth.v1.ClusterService
        - Operators
      summary: ListChangedSettings
      description: Lists the settings of the responding process that differ from their defaults.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/hearth.v1.ListChangedSettingsRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/hearth.v1.ListChangedSettingsResponse"
            application/proto: {}
        "401":
          $ref: "#/components/responses/Unauthenticated"
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /grpc.health.v1.Health/Check:
    post:
      operationId: Health_Check
      tags:
        - grpc.health.v1.Health
      summary: Check
      description: Returns the current status. Fails with `not_found` if the service is unknown.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/grpc.health.v1.HealthCheckRequest"
          application/proto: {}
      responses:
        "200":
          description: The call succeeded.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/grpc.health.v1.HealthCheckResponse"
            application/proto: {}
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
  /grpc.health.v1.Health/Watch:
    post:
      operationId: Health_Watch
      tags:
        - grpc.health.v1.Health
      summary: Watch
      description: >-
        Sends the current status, and then streams every status change until the caller cancels. As
        long as the server does not know the service, the status is SERVICE_UNKNOWN.


        The response is a Connect stream. In the request and in the response, each message follows a
        byte of flags and its length in four bytes, big-endian. The last message has the flag 2, and
        holds any error.
      requestBody:
        required: true
        content:
          application/connect+json:
            schema:
              $ref: "#/components/schemas/grpc.health.v1.HealthCheckRequest"
          application/connect+proto: {}
      responses:
        "200":
          description: The stream has begun.
          content:
            application/connect+json:
              schema:
                $ref: "#/components/schemas/grpc.health.v1.HealthCheckResponse"
            application/connect+proto: {}
        "403":
          $ref: "#/components/responses/Forbidden"
        default:
          $ref: "#/components/responses/Error"
components:
  parameters:
    Tenant:
      name: X-Scope-OrgID
      in: header
      description: The tenant. It is required with `-auth.multitenancy-enabled`, unless the token has only
        one tenant, and ignored otherwise. Most queries accept several tenants, separated by `|`.
      schema:
        type: string
      example: acme
    Exact:
      name: X-Hearth-Exact
      in: header
      description: Rules out an estimate. The time limit is then `-query-frontend.exact-timeout`.
      schema:
        type: boolean
      example: true
    AllowPartial:
      name: X-Hearth-Allow-Partial
      in: header
      description: If a block cannot be read, returns the rest with a warning, instead of an error.
      schema:
        type: boolean
      example: true
    Explain:
      name: X-Hearth-Explain
      in: header
      description: Asks for the response header `X-Hearth-Explanation`.
      schema:
        type: boolean
      example: true
    QueryId:
      name: X-Hearth-Query-Id
      in: header
      description: An ID of your choice, under which `/api/v1/query-progress` reports on the query.
      schema:
        type: string
        maxLength: 64
      example: report-17
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: A token from `hearth token new`.
    basic:
      type: http
      scheme: basic
      description: The token is the password. The user name is ignored.
  headers:
    Warning:
      description: Why the result may be incomplete, which parameters were ignored, and the error of an
        estimate.
      schema:
        type: string
    Estimate:
      description: Present if the result is an estimate. A JSON object that docs/reference/query-api.md
        describes.
      schema:
        type: string
    Explanation:
      description: The JSON form of `hearth.v1.Explanation`, which says what was read, why, and how long
        it took.
      schema:
        type: string
  responses:
    Unauthenticated:
      description: The credentials are missing, unknown or expired, or the request names no valid tenant.
      headers:
        WWW-Authenticate:
          description: Asks for a bearer token, if the credentials are the problem.
          schema:
            type: string
      content:
        application/json:
          schema:
            $ref: "#/components/schemas/Error"
    Forbidden:
      description: The caller lacks the role that docs/reference/roles.md lists, in this tenant or at all.
        Changes from a page of another site are rejected too.
      content:
        application/json:
          schema:
            $ref: "#/components/schemas/Error"
    Error:
      description: The request failed. If its HTTP method is wrong (405), or an RPC has the wrong content
        type (415), the body is plain text.
      headers:
        Retry-After:
          description: The number of seconds to wait before a retry, if the server knows it.
          schema:
            type: integer
      content:
        application/json:
          schema:
            $ref: "#/components/schemas/Error"
        text/plain:
          schema:
            type: string
  schemas:
    Error:
      type: object
      required:
        - code
      properties:
        code:
          enum:
            - canceled
            - unknown
            - invalid_argument
            - deadline_exceeded
            - not_found
            - already_exists
            - permission_denied
            - resource_exhausted
            - failed_precondition
            - aborted
            - out_of_range
            - unimplemented
            - internal
            - unavailable
            - data_loss
            - unauthenticated
        message:
          type: string
        details:
          type: array
          items:
            type: object
            required:
              - type
              - value
            properties:
              type:
                type: string
                description: The full name of a protobuf message.
              value:
                type: string
                description: The binary message in base64 without padding.
              debug:
                description: The same message as JSON.
    OtlpStatus:
      type: object
      required:
        - code
      properties:
        code:
          type: integer
          description: A status code of gRPC.
        message:
          type: string
        details:
          type: array
          items:
            type: object
    Time:
      type: string
      description: "`now`, a relative time such as `now-1h30m`, RFC 3339, `YYYYMMDD`, or Unix time in
        seconds, milliseconds, microseconds or nanoseconds."
    Flamebearer:
      type: object
      required:
        - version
        - flamebearer
        - metadata
        - timeline
        - groups
        - heatmap
      properties:
        version:
          const: 1
        flamebearer:
          type: object
          required:
            - names
            - levels
            - numTicks
            - maxSelf
          properties:
            names:
              type: array
              items:
                type: string
            levels:
              description: "The rows of the graph, starting at the root. A bar has four numbers: its distance from
                the previous bar, its total, its own value and the index of its name. In a diff, the
                first three appear for the left side and again for the right side."
              type: array
              items:
                type: array
                items:
                  type: integer
            numTicks:
              type: integer
              description: The total of the graph.
            maxSelf:
              type: integer
        metadata:
          type: object
          required:
            - format
            - spyName
            - sampleRate
            - units
            - name
          properties:
            format:
              enum:
                - single
                - double
            spyName:
              type: string
            sampleRate:
              type: integer
            units:
              type: string
            name:
              type: string
              description: The sample type.
        timeline:
          anyOf:
            - $ref: "#/components/schemas/Timeline"
            - type: "null"
        groups:
          description: A timeline for each value of the label in `groupBy`.
          type:
            - object
            - "null"
          additionalProperties:
            $ref: "#/components/schemas/Timeline"
        heatmap:
          type: "null"
        leftTicks:
          type: integer
        rightTicks:
          type: integer
    Timeline:
      type: object
      required:
        - startTime
        - samples
        - durationDelta
        - watermarks
      properties:
        startTime:
          type: integer
          description: The time of the first value in Unix seconds.
        samples:
          type: array
          items:
            type: number
        durationDelta:
          type: integer
          description: The seconds between two values.
        watermarks:
          type: "null"
    Readiness:
      type: object
      required:
        - ready
        - checks
      properties:
        ready:
          type: boolean
        checks:
          type: array
          items:
            type: object
            required:
              - name
              - ready
            properties:
              name:
                type: string
              ready:
                type: boolean
              reason:
                type: string
    BuildInfo:
      type: object
      required:
        - status
        - data
      properties:
        status:
          const: success
        data:
          type: object
          properties:
            version:
              type: string
            revision:
              type: string
              description: The commit. It is empty if it is unknown.
            branch:
              type: string
            buildUser:
              type: string
            buildDate:
              type: string
            goVersion:
              type: string
              description: The version of Node.js.
    adhocprofiles.v1.AdHocProfilesDiffRequest:
      type: object
      properties:
        leftId:
          type: string
        rightId:
          type: string
        profileType:
          type: string
        maxNodes:
          type:
            - string
            - integer
          format: int64
    adhocprofiles.v1.AdHocProfilesDiffResponse:
      type: object
      properties:
        profileTypes:
          type: array
          items:
            type: string
        flamebearerProfile:
          type: string
          description: The diff flame graph, in the JSON format that `/pyroscope/render-diff` returns.
    adhocprofiles.v1.AdHocProfilesGetRequest:
      type: object
      properties:
        id:
          type: string
        profileType:
          type: string
          description: The profile type to show. Defaults to the first profile type in the file.
        maxNodes:
          type:
            - string
            - integer
          format: int64
    adhocprofiles.v1.AdHocProfilesGetResponse:
      type: object
      properties:
        id:
          type: string
        name:
          type: string
        uploadedAt:
          type:
            - string
            - integer
          format: int64
          description: The time of the upload, in Unix milliseconds.
        profileType:
          type: string
          description: The profile type that `flamebearer_profile` shows.
        profileTypes:
          type: array
          items:
            type: string
          description: All profile types in the file.
        flamebearerProfile:
          type: string
          description: The flame graph, in the JSON format that `/pyroscope/render` returns.
    adhocprofiles.v1.AdHocProfilesListRequest:
      type: object
      properties: {}
    adhocprofiles.v1.AdHocProfilesListResponse:
      type: object
      properties:
        profiles:
          type: array
          items:
            $ref: "#/components/schemas/adhocprofiles.v1.AdHocProfilesProfileMetadata"
    adhocprofiles.v1.AdHocProfilesProfileMetadata:
      type: object
      properties:
        id:
          type: string
        name:
          type: string
        uploadedAt:
          type:
            - string
            - integer
          format: int64
          description: The time of the upload, in Unix milliseconds.
    adhocprofiles.v1.AdHocProfilesUploadRequest:
      type: object
      properties:
        name:
          type: string
          description: File name. The format is detected from the content, not from the extension.
        profile:
          type: string
          description: The contents of the file, encoded as base64.
        maxNodes:
          type:
            - string
            - integer
          format: int64
    capabilities.v1.FeatureFlag:
      type: object
      properties:
        name:
          type: string
        enabled:
          type: boolean
        description:
          type: string
        documentationUrl:
          type: string
    capabilities.v1.GetFeatureFlagsRequest:
      type: object
      properties: {}
    capabilities.v1.GetFeatureFlagsResponse:
      type: object
      properties:
        featureFlags:
          type: array
          items:
            $ref: "#/components/schemas/capabilities.v1.FeatureFlag"
          description: The server's feature flags, sorted by name.
    debuginfo.v1alpha1.DeleteDebuginfoRequest:
      type: object
      properties:
        gnuBuildId:
          type: string
    debuginfo.v1alpha1.DeleteDebuginfoResponse:
      type: object
      properties: {}
    debuginfo.v1alpha1.FileMetadata:
      type: object
      properties:
        gnuBuildId:
          type: string
          description: The GNU build ID that identifies the file, as 2 to 40 hexadecimal digits.
        goBuildId:
          type: string
        otelFileId:
          type: string
          description: The file ID that the OpenTelemetry eBPF profiler computes.
        name:
          type: string
        type:
          $ref: "#/components/schemas/debuginfo.v1alpha1.FileMetadata.Type"
    debuginfo.v1alpha1.FileMetadata.Type:
      type: string
      description: "- `TYPE_EXECUTABLE_NO_TEXT`: An executable that has been reduced to its debug information."
      enum:
        - TYPE_UNSPECIFIED
        - TYPE_EXECUTABLE_FULL
        - TYPE_EXECUTABLE_NO_TEXT
    debuginfo.v1alpha1.ListDebuginfoRequest:
      type: object
      properties: {}
    debuginfo.v1alpha1.ListDebuginfoResponse:
      type: object
      properties:
        object:
          type: array
          items:
            $ref: "#/components/schemas/debuginfo.v1alpha1.ObjectMetadata"
    debuginfo.v1alpha1.ObjectMetadata:
      type: object
      properties:
        file:
          $ref: "#/components/schemas/debuginfo.v1alpha1.FileMetadata"
        state:
          $ref: "#/components/schemas/debuginfo.v1alpha1.ObjectMetadata.State"
        startedAt:
          type: string
          format: date-time
        finishedAt:
          type: string
          format: date-time
        sizeBytes:
          type:
            - string
            - integer
          format: int64
          description: The size of the file, or 0 if the upload has not finished yet.
    debuginfo.v1alpha1.ObjectMetadata.State:
      type: string
      enum:
        - STATE_UPLOADING
        - STATE_UPLOADED
    debuginfo.v1alpha1.ShouldInitiateUploadRequest:
      type: object
      properties:
        file:
          $ref: "#/components/schemas/debuginfo.v1alpha1.FileMetadata"
    debuginfo.v1alpha1.ShouldInitiateUploadResponse:
      type: object
      properties:
        shouldInitiateUpload:
          type: boolean
        reason:
          type: string
          description: A human-readable explanation of why the file is or is not needed.
    debuginfo.v1alpha1.UploadFinishedRequest:
      type: object
      properties:
        gnuBuildId:
          type: string
    debuginfo.v1alpha1.UploadFinishedResponse:
      type: object
      properties: {}
    google.v1.Function:
      type: object
      properties:
        id:
          type:
            - string
            - integer
          format: uint64
        name:
          type:
            - string
            - integer
          format: int64
        systemName:
          type:
            - string
            - integer
          format: int64
          description: The name that the compiler uses, which may be mangled.
        filename:
          type:
            - string
            - integer
          format: int64
        startLine:
          type:
            - string
            - integer
          format: int64
          description: 0 when unknown.
    google.v1.Label:
      type: object
      properties:
        key:
          type:
            - string
            - integer
          format: int64
        str:
          type:
            - string
            - integer
          format: int64
          description: Either this or `num` is set.
        num:
          type:
            - string
            - integer
          format: int64
        numUnit:
          type:
            - string
            - integer
          format: int64
    google.v1.Line:
      type: object
      properties:
        functionId:
          type:
            - string
            - integer
          format: uint64
        line:
          type:
            - string
            - integer
          format: int64
    google.v1.Location:
      type: object
      properties:
        id:
          type:
            - string
            - integer
          format: uint64
        mappingId:
          type:
            - string
            - integer
          format: uint64
        address:
          type:
            - string
            - integer
          format: uint64
          description: Instruction address in the process, 0 when unknown.
        line:
          type: array
          items:
            $ref: "#/components/schemas/google.v1.Line"
          description: "Inlined functions first: the last line is the function that has a frame of its own."
        isFolded:
          type: boolean
          description: Whether several functions share this address.
    google.v1.Mapping:
      type: object
      description: A range of the address space that is mapped from one file.
      properties:
        id:
          type:
            - string
            - integer
          format: uint64
        memoryStart:
          type:
            - string
            - integer
          format: uint64
        memoryLimit:
          type:
            - string
            - integer
          format: uint64
        fileOffset:
          type:
            - string
            - integer
          format: uint64
          description: Offset in the file that corresponds to `memory_start`, in bytes.
        filename:
          type:
            - string
            - integer
          format: int64
        buildId:
          type:
            - string
            - integer
          format: int64
          description: Identifies the build of the file, usually in hexadecimal.
        hasFunctions:
          type: boolean
          description: This flag and the next three say which symbol information the mapping's locations
            already have.
        hasFilenames:
          type: boolean
        hasLineNumbers:
          type: boolean
        hasInlineFrames:
          type: boolean
    google.v1.Profile:
      type: object
      properties:
        sampleType:
          type: array
          items:
            $ref: "#/components/schemas/google.v1.ValueType"
          description: Type and unit of each entry in `Sample.value`.
        sample:
          type: array
          items:
            $ref: "#/components/schemas/google.v1.Sample"
        mapping:
          type: array
          items:
            $ref: "#/components/schemas/google.v1.Mapping"
        location:
          type: array
          items:
            $ref: "#/components/schemas/google.v1.Location"
        function:
          type: array
          items:
            $ref: "#/components/schemas/google.v1.Function"
        stringTable:
          type: array
          items:
            type: string
          description: Entry 0 is empty.
        dropFrames:
          type:
            - string
            - integer
          format: int64
          description: Regular expression that matches frames to drop. Hearth does not apply it.
        keepFrames:
          type:
            - string
            - integer
          format: int64
          description: Regular expression that matches frames to keep despite `drop_frames`. Hearth does not
            apply it.
        timeNanos:
          type:
            - string
            - integer
          format: int64
          description: Start of collection, Unix nanoseconds; 0 means now.
        durationNanos:
          type:
            - string
            - integer
          format: int64
          description: Nanoseconds.
        periodType:
          $ref: "#/components/schemas/google.v1.ValueType"
          description: Type and unit of `period`, for example nanoseconds of CPU time.
        period:
          type:
            - string
            - integer
          format: int64
          description: Average interval between two samples.
        comment:
          type: array
          items:
            type:
              - string
              - integer
            format: int64
        defaultSampleType:
          type:
            - string
            - integer
          format: int64
          description: Type of the values to show first; an index into `string_table`.
    google.v1.Sample:
      type: object
      properties:
        locationId:
          type: array
          items:
            type:
              - string
              - integer
            format: uint64
          description: Leaf first.
        value:
          type: array
          items:
            type:
              - string
              - integer
            format: int64
          description: One value for each entry in `Profile.sample_type`.
        label:
          type: array
          items:
            $ref: "#/components/schemas/google.v1.Label"
          description: Series labels, or `span_id` (16 hexadecimal digits) and `trace_id` (32). Labels with
            numbers are not stored.
    google.v1.ValueType:
      type: object
      properties:
        type:
          type:
            - string
            - integer
          format: int64
        unit:
          type:
            - string
            - integer
          format: int64
    grpc.health.v1.HealthCheckRequest:
      type: object
      properties:
        service:
          type: string
          description: The full name of the service to check, or an empty string to check the server as a whole.
    grpc.health.v1.HealthCheckResponse:
      type: object
      properties:
        status:
          $ref: "#/components/schemas/grpc.health.v1.HealthCheckResponse.ServingStatus"
    grpc.health.v1.HealthCheckResponse.ServingStatus:
      type: string
      description: "- `SERVICE_UNKNOWN`: The server does not know the requested service. Only Watch
        returns this status."
      enum:
        - UNKNOWN
        - SERVING
        - NOT_SERVING
        - SERVICE_UNKNOWN
    hearth.deletion.v1.DeleteProfilesRequest:
      type: object
      properties:
        selector:
          type: string
          description: A label selector for the series to delete, such as `{service_name="shop",
            pod=~"web-.*"}`. Use `{}` to select all of the tenant's series.
        start:
          type:
            - string
            - integer
          format: int64
          description: The time range to delete, in Unix milliseconds. The start is inclusive and the end is
            exclusive. A start of 0 means no lower bound, and an end of 0 means now. The range never
            extends into the future.
        end:
          type:
            - string
            - integer
          format: int64
        reason:
          type: string
          description: The reason for the deletion. It is required, and is recorded for auditing.
        requestedBy:
          type: string
          description: The person who requested the deletion, recorded for audits.
        dryRun:
          type: boolean
          description: If set, nothing is deleted, and the response only estimates what would be affected.
        requestId:
          type: string
          contentEncoding: base64
          description: An optional 16-byte ID that identifies this request. A retry must use the same ID as
            the original request.
    hearth.deletion.v1.DeleteProfilesResponse:
      type: object
      properties:
        deletion:
          $ref: "#/components/schemas/hearth.deletion.v1.Deletion"
          description: The deletion that was recorded. It is not set for a dry run.
        reach:
          $ref: "#/components/schemas/hearth.deletion.v1.Reach"
        deletes:
          type: array
          items:
            type: string
          description: The kinds of data that the request deletes, and those that it keeps, in plain words.
        keeps:
          type: array
          items:
            type: string
    hearth.deletion.v1.DeleteTenantRequest:
      type: object
      properties:
        reason:
          type: string
        requestedBy:
          type: string
        requestId:
          type: string
          contentEncoding: base64
        dryRun:
          type: boolean
          description: If set, nothing is deleted, and the response only says what would be affected.
    hearth.deletion.v1.Deletion:
      type: object
      properties:
        number:
          type:
            - string
            - integer
          format: uint64
        selector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
          description: The time range being deleted, with an exclusive end. All times in this message are in
            Unix milliseconds.
        end:
          type:
            - string
            - integer
          format: int64
        reason:
          type: string
        requestedBy:
          type: string
        requested:
          type:
            - string
            - integer
          format: int64
        state:
          type: string
          description: "How far the deletion has progressed: `rewriting`, `removing`, `done` or `ended`."
        touchedBlocks:
          type:
            - string
            - integer
          format: uint64
          description: "`touched_blocks` is the number of blocks that may still contain deleted rows.
            `quarantined_blocks` is how many of those blocks cannot be rewritten because they are
            quarantined."
        quarantinedBlocks:
          type:
            - string
            - integer
          format: uint64
        pendingObjects:
          type:
            - string
            - integer
          format: uint64
          description: Number of objects that have yet to be removed.
        cleared:
          type:
            - string
            - integer
          format: int64
          description: >-
            The times at which the deletion reached each milestone, or 0 if it has not reached it
            yet:

            - `cleared`: the last matching profile was removed from the index.

            - `gone`: the last matching profile was removed from the bucket.

            - `ended`: the deletion stopped applying to late-arriving data.
        gone:
          type:
            - string
            - integer
          format: int64
        ended:
          type:
            - string
            - integer
          format: int64
        wholeTenant:
          type: boolean
          description: Whether the deletion was requested with `DeleteTenant`.
    hearth.deletion.v1.GetDeletionRequest:
      type: object
      properties:
        number:
          type:
            - string
            - integer
          format: uint64
    hearth.deletion.v1.GetDeletionResponse:
      type: object
      properties:
        deletion:
          $ref: "#/components/schemas/hearth.deletion.v1.Deletion"
    hearth.deletion.v1.ListDeletionsRequest:
      type: object
      properties: {}
    hearth.deletion.v1.ListDeletionsResponse:
      type: object
      properties:
        deletions:
          type: array
          items:
            $ref: "#/components/schemas/hearth.deletion.v1.Deletion"
    hearth.deletion.v1.Reach:
      type: object
      description: An estimate of the data that a deletion affects.
      properties:
        wholeBlocks:
          type:
            - string
            - integer
          format: uint64
          description: Number of blocks that are removed entirely.
        partialBlocks:
          type:
            - string
            - integer
          format: uint64
          description: Number of blocks that have to be rewritten.
        profiles:
          type:
            - string
            - integer
          format: uint64
          description: Upper bound on the number of deleted profiles.
        sizeBytes:
          type:
            - string
            - integer
          format: uint64
    hearth.metastore.v1.GetCompactionReportResponse:
      type: object
      description: The current state of compaction. All times are in Unix milliseconds.
      properties:
        logTimeMs:
          type:
            - string
            - integer
          format: int64
          description: The timestamp of the last applied command. The metastore treats this timestamp as the
            current time for all planning.
        levels:
          type: array
          items:
            $ref: "#/components/schemas/hearth.metastore.v1.LevelReport"
          description: One report for each compaction level that has any blocks, from the lowest level to the
            highest.
        jobs:
          type: array
          items:
            $ref: "#/components/schemas/hearth.metastore.v1.JobStatus"
          description: The current jobs, ordered by job number. Only the first 100 are listed.
        jobCount:
          type: integer
          minimum: 0
        quarantined:
          type: array
          items:
            $ref: "#/components/schemas/hearth.metastore.v1.QuarantinedBlock"
          description: The quarantined blocks, ordered by ID. Only the first 100 are listed.
        quarantinedCount:
          type: integer
          minimum: 0
        tombstones:
          $ref: "#/components/schemas/hearth.metastore.v1.TombstoneReport"
        tenants:
          type: array
          items:
            $ref: "#/components/schemas/hearth.metastore.v1.TenantReport"
          description: The tenants, ordered by name. Only the first 1,000 are listed.
        tenantCount:
          type: integer
          minimum: 0
    hearth.metastore.v1.JobClaim:
      type: object
      description: Identifies one assignment of a job to a worker. The token increases every time the job
        is assigned, and the metastore rejects any claim whose token is outdated.
      properties:
        job:
          type:
            - string
            - integer
          format: uint64
        token:
          type:
            - string
            - integer
          format: uint64
    hearth.metastore.v1.JobStatus:
      type: object
      properties:
        claim:
          $ref: "#/components/schemas/hearth.metastore.v1.JobClaim"
        isDeletion:
          type: boolean
          description: Whether the job removes objects instead of merging blocks.
        tenant:
          type: string
          description: The tenant whose blocks the job processes, or an empty string if the blocks are segments.
        shard:
          type: integer
          minimum: 0
        level:
          type: integer
          minimum: 0
        blockCount:
          type: integer
          minimum: 0
        sizeBytes:
          type:
            - string
            - integer
          format: uint64
        worker:
          type: string
          description: The worker that holds the job, or an empty string if the job is unassigned.
        leaseEndsMs:
          type:
            - string
            - integer
          format: int64
        failures:
          type: integer
          minimum: 0
        outputLevel:
          type: integer
          minimum: 0
          description: The level of the output (daily, downsampled or a rollup), or 0 for a merge or a rewrite.
        setAsideReason:
          type: string
          description: Why the job was last set aside, or an empty string if it never was.
        setAsideUntilMs:
          type:
            - string
            - integer
          format: int64
          description: The time from which a job that was set aside may run again.
    hearth.metastore.v1.LevelReport:
      type: object
      properties:
        level:
          type: integer
          minimum: 0
        blockCount:
          type: integer
          minimum: 0
          description: The number and total size of the blocks at this level, including blocks that are
            waiting to be compacted.
        sizeBytes:
          type:
            - string
            - integer
          format: uint64
        waitingBlockCount:
          type: integer
          minimum: 0
        waitingBytes:
          type:
            - string
            - integer
          format: uint64
        queueCount:
          type: integer
          minimum: 0
        readyJobCount:
          type: integer
          minimum: 0
          description: The number of jobs that are ready to start.
        oldestWaitingMs:
          type:
            - string
            - integer
          format: int64
          description: The creation time of the oldest block that is waiting to be compacted, or 0 if there is
            none. Blocks that have nothing to merge with are ignored.
    hearth.metastore.v1.ObjectRef:
      type: object
      properties:
        block:
          type: string
        tenant:
          type: string
          description: The tenant that owns the block, or an empty string if the block is a segment.
        shard:
          type: integer
          minimum: 0
        level:
          type: integer
          minimum: 0
        sizeBytes:
          type:
            - string
            - integer
          format: uint64
    hearth.metastore.v1.QuarantinedBlock:
      type: object
      properties:
        block:
          $ref: "#/components/schemas/hearth.metastore.v1.ObjectRef"
        reason:
          type: string
        sinceMs:
          type:
            - string
            - integer
          format: int64
    hearth.metastore.v1.ReleaseBlocksResponse:
      type: object
      properties:
        releasedCount:
          type: integer
          minimum: 0
        isPending:
          type: boolean
          description: Whether the blocks to discard are still being read. Repeat the call to learn the outcome.
    hearth.metastore.v1.TenantDownsampling:
      type: object
      description: Describes a tenant's downsampled data of one resolution.
      properties:
        level:
          type: integer
          minimum: 0
        afterMs:
          type:
            - string
            - integer
          format: int64
          description: The age at which a day's data is downsampled, or 0 if this resolution is disabled for
            the tenant.
        blockCount:
          type: integer
          minimum: 0
          description: The number and total size of the tenant's blocks of this resolution.
        sizeBytes:
          type:
            - string
            - integer
          format: uint64
    hearth.metastore.v1.TenantReport:
      type: object
      properties:
        tenant:
          type: string
        sizeBytes:
          type:
            - string
            - integer
          format: uint64
        blockCount:
          type: integer
          minimum: 0
        oldestProfileTimeMs:
          type:
            - string
            - integer
          format: int64
        newestProfileTimeMs:
          type:
            - string
            - integer
          format: int64
        retentionMs:
          type:
            - string
            - integer
          format: int64
          description: How long the tenant's data is kept. A value of 0 means forever.
        expiryBeginsMs:
          type:
            - string
            - integer
          format: int64
          description: The times at which the tenant's oldest and newest data will expire. Both are 0 if the
            data is kept forever.
        expiryEndsMs:
          type:
            - string
            - integer
          format: int64
        downsampling:
          type: array
          items:
            $ref: "#/components/schemas/hearth.metastore.v1.TenantDownsampling"
          description: The resolutions that are enabled for the tenant or still have some of its data, finest
            first.
        retentionBytes:
          type:
            - string
            - integer
          format: uint64
          description: How many bytes of blocks the tenant may keep. A value of 0 means any amount.
    hearth.metastore.v1.TombstoneReport:
      type: object
      properties:
        storedCount:
          type: integer
          minimum: 0
          description: The number and total size of the objects that are waiting to be removed from the
            bucket. `oldest_since_ms` is the time at which the longest-waiting object was dropped
            from the index.
        storedBytes:
          type:
            - string
            - integer
          format: uint64
        oldestSinceMs:
          type:
            - string
            - integer
          format: int64
        deletedCount:
          type: integer
          minimum: 0
          description: Number of tombstones whose objects have already been removed.
    hearth.v1.AcceptReleaseRequest:
      type: object
      properties:
        serviceName:
          type: string
        version:
          type: string
          description: The release need not have arrived yet. Leave this empty for a service without a version
            label.
        note:
          type: string
          description: Says why the cost is acceptable, in at most 500 characters. It is required.
    hearth.v1.AcceptReleaseResponse:
      type: object
      properties:
        acceptance:
          $ref: "#/components/schemas/hearth.v1.Acceptance"
    hearth.v1.Acceptance:
      type: object
      description: Says that what a release costs is intended. It covers the release's regressions in all
        profile types, and those without a release that began in this version before `accepted_ms`.
      properties:
        serviceName:
          type: string
        version:
          type: string
          description: Empty for a service without a version label.
        note:
          type: string
        acceptedBy:
          type: string
          description: The name of a user, or of a token as in "token:deploy". Empty without authentication.
        acceptedMs:
          type: number
          format: double
    hearth.v1.AnalysisGraph:
      type: object
      description: A call tree in columns, in depth-first order, with siblings sorted by name. Node 0 is
        the root.
      properties:
        names:
          type: array
          items:
            type: string
          description: Name 0 is "total", the root. Name 1 is "other", which stands for nodes beyond the node
            limit.
        owners:
          type: array
          items:
            type: string
          description: 'The owner of each name: "own", "library", "standard" or "runtime".'
        parent:
          type: array
          items:
            type: integer
            minimum: 0
          description: The remaining columns have one entry per node.
        name:
          type: array
          items:
            type: integer
            minimum: 0
        self:
          type: array
          items:
            type: number
            format: double
          description: In a comparison, `self` holds side A, and `self_b` holds side B before scaling.
        selfB:
          type: array
          items:
            type: number
            format: double
    hearth.v1.AnalysisOptions:
      type: object
      properties:
        maxNodes:
          type: integer
          format: int32
          description: The node limit of each graph. 0 selects the tenant's default.
        maxRows:
          type: integer
          format: int32
          description: The row limit of each list. 0 selects 2,000, and -1 returns all rows.
        search:
          type: string
          description: Restricts the lists to the function names that match, ignoring case. `|` separates
            terms. Each matches as text and, if it has other operators than dots, also as a regular
            expression (RE2).
        focus:
          type: array
          items:
            type: string
          description: Function names, root first. The graph holds only stacks that start with these names, so
            those stacks get the whole node limit. All other results still cover the whole
            selection.
        functionName:
          type: string
          description: The function whose callers and callees are returned.
        omitGraph:
          type: boolean
          description: Leaves out `graph`, for a client that already has it.
    hearth.v1.AnalyzeProfileRequest:
      type: object
      properties:
        profileTypeId:
          type: string
        labelSelector:
          type: string
          description: For example `{service_name="checkout"}`. An empty string selects everything.
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        options:
          $ref: "#/components/schemas/hearth.v1.AnalysisOptions"
        filter:
          $ref: "#/components/schemas/hearth.v1.SampleFilter"
    hearth.v1.AnalyzeProfileResponse:
      type: object
      properties:
        total:
          type: number
          format: double
        graph:
          $ref: "#/components/schemas/hearth.v1.AnalysisGraph"
        functions:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.FunctionTotal"
          description: Sorted by self value. A limited list holds the largest self values and the largest
            totals.
        functionCount:
          type: integer
          minimum: 0
          description: The number of functions that match the search, including those beyond the row limit.
        calls:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.CallPair"
          description: Sorted by value. The values of all call pairs add up to `total`.
        callCount:
          type: integer
          minimum: 0
        selfByOwner:
          $ref: "#/components/schemas/hearth.v1.OwnerTotals"
        matched:
          type: number
          format: double
          description: The value of all stacks with a function that matches the search. Each stack counts once.
        callers:
          $ref: "#/components/schemas/hearth.v1.AnalysisGraph"
          description: Set if the request names a function. The only child of each root is that function.
        callees:
          $ref: "#/components/schemas/hearth.v1.AnalysisGraph"
        ownCode:
          $ref: "#/components/schemas/hearth.v1.OwnCode"
        estimate:
          $ref: "#/components/schemas/hearth.v1.Estimate"
          description: Absent if the result is exact.
        libraries:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.LibraryTotal"
          description: Sorted by value. The values of all libraries add up to `total`. A search matches their
            names.
        libraryCount:
          type: integer
          minimum: 0
    hearth.v1.Arrival:
      type: object
      description: The profiles in a request that have the same service and outcome. When a service runs
        into the same problem repeatedly, a single arrival describes the latest occurrence.
      properties:
        id:
          type: string
          description: Identifies the arrival. A repeated problem is listed again with the same ID.
        timeMs:
          type:
            - string
            - integer
          format: int64
          description: When the response was sent. This is not the time at which the profile was recorded.
        outcome:
          $ref: "#/components/schemas/hearth.v1.ArrivalOutcome"
        sender:
          $ref: "#/components/schemas/hearth.v1.ArrivalSender"
        endpoint:
          type: string
          description: "`push`, `ingest`, `otlp-http` or `otlp-grpc`. It is `internal`, and there is no
            sender, if Hearth has scraped the profile, or has recorded it of itself."
        format:
          type: string
          description: The format, such as `pprof` or `otlp`. Like the next three fields, it is empty if the
            request was rejected before the value was known.
        serviceName:
          type: string
        labels:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.LabelPair"
          description: The labels of the first profile. Long lists and values are truncated.
        profileTypes:
          type: array
          items:
            type: string
          description: The IDs of the first 16 profile types.
        profileCount:
          type:
            - string
            - integer
          format: int64
          description: The number of profiles since `first_time_ms`. A request that was not read counts as one.
        firstTimeMs:
          type:
            - string
            - integer
          format: int64
          description: When a repeated problem first occurred. Otherwise it equals `time_ms`.
        reason:
          type: string
          description: Why the profiles were dropped or rejected, such as `rate_limited`.
        problem:
          type: string
          description: Describes the problem in plain words.
        setting:
          type: string
          description: "The setting that applies, if any: its flag, or its YAML key if it has no flag."
        remedy:
          type: string
          description: Explains how to fix the problem.
        warnings:
          type: array
          items:
            type: string
          description: Defects that did not prevent the profiles from being accepted.
    hearth.v1.ArrivalCount:
      type: object
      properties:
        outcome:
          $ref: "#/components/schemas/hearth.v1.ArrivalOutcome"
        reason:
          type: string
          description: The reason is empty for accepted profiles.
        profileCount:
          type:
            - string
            - integer
          format: int64
    hearth.v1.ArrivalMinute:
      type: object
      properties:
        startMs:
          type:
            - string
            - integer
          format: int64
        counts:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ArrivalCount"
    hearth.v1.ArrivalOutcome:
      type: string
      description: >-
        - `ARRIVAL_OUTCOME_ACCEPTED`: The profiles were stored, or queued for storage if the tenant
        uses `async_ingest`.

        - `ARRIVAL_OUTCOME_DROPPED`: The sender got no error, but nothing was stored.

        - `ARRIVAL_OUTCOME_REJECTED`: The sender got an error or disconnected.
      enum:
        - ARRIVAL_OUTCOME_UNSPECIFIED
        - ARRIVAL_OUTCOME_ACCEPTED
        - ARRIVAL_OUTCOME_DROPPED
        - ARRIVAL_OUTCOME_REJECTED
    hearth.v1.ArrivalSender:
      type: object
      properties:
        address:
          type: string
          description: The IP address at the other end of the connection, which may belong to a proxy.
        forwardedFor:
          type: string
          description: The first IP address in the `X-Forwarded-For` header. A sender can forge it.
        userAgent:
          type: string
    hearth.v1.CallDifference:
      type: object
      description: A `CallPair` with its level on each side.
      properties:
        caller:
          type: string
        callee:
          type: string
        owner:
          type: string
        a:
          type: number
          format: double
        b:
          type: number
          format: double
    hearth.v1.CallPair:
      type: object
      description: The last own function on a stack, and the function that it called.
      properties:
        caller:
          type: string
          description: Empty if the stack has no own code, apart from middleware that has passed the request on.
        callee:
          type: string
          description: Empty if the value was measured in the caller itself.
        owner:
          type: string
          description: The owner of the caller, or of the callee if there is no caller.
        value:
          type: number
          format: double
    hearth.v1.CallPath:
      type: object
      properties:
        frames:
          type: array
          items:
            type: string
          description: Up to four function names, the outermost first. Calls between them may be left out. The
            list is empty if no function stands out.
        change:
          type: number
          format: double
          description: The part of the difference that lies under the function of `ChangeExplanation.line`, if
            known.
        isEven:
          type: boolean
          description: True if the code was measured to have changed in proportion to the total.
    hearth.v1.Cause:
      type: object
      properties:
        functionName:
          type: string
        callee:
          type: string
          description: The function whose calls account for most of the change. Empty if most of it is in the
            function itself, or is spread over many callees.
        file:
          type: string
          description: Empty or 0 if the profiles don't say. The line is the one that changed most, and refers
            to the newer side.
        line:
          type: integer
          minimum: 0
        change:
          type: number
          format: double
          description: The function's part of the finding's `change`, and its 95% interval.
        changeLow:
          type: number
          format: double
        changeHigh:
          type: number
          format: double
        reachedFrom:
          $ref: "#/components/schemas/hearth.v1.SourceLine"
          description: The line of own code that leads to the function, if that is in a library or is new.
        library:
          $ref: "#/components/schemas/hearth.v1.Library"
          description: The library of the function, or else that of the callee.
        isCollector:
          type: boolean
          description: Whether the function is the garbage collector.
    hearth.v1.ChangeAmount:
      type: object
      properties:
        profileTypeId:
          type: string
        a:
          type: number
          format: double
        b:
          type: number
          format: double
        levelsAreTotals:
          type: boolean
          description: True if a side is a span or trace. The levels are then not divided by time.
        isAgainstPeers:
          type: boolean
          description: True if A consists of other instances, and is scaled to as many as B has.
    hearth.v1.ChangeEvent:
      type: object
      description: An anomaly, a smaller lasting change of a service's total, or a regression that the
        totals don't show. One incident is one event, even if several types or places show it.
      properties:
        type:
          type: string
          description: '"leak" for the growth of a gauge, "spike" for an anomaly that ended within 30 minutes
            or has not lasted 15 yet, and otherwise "step".'
        timeMs:
          type: number
          format: double
          description: The time at which the level began to move. For a rollout, this is the arrival of the
            release.
        totalChange:
          type: number
          format: double
          description: "`after.level / before.level - 1`, which includes any change in load. 0 if there was
            nothing before."
        before:
          $ref: "#/components/schemas/hearth.v1.MeasuredPeriod"
          description: The level of the place before the event. For a new instance, it is that of its peers.
        after:
          $ref: "#/components/schemas/hearth.v1.MeasuredPeriod"
          description: For an anomaly, this has the present level, or the highest one if the anomaly is over.
        release:
          $ref: "#/components/schemas/hearth.v1.Release"
          description: The release that is responsible, without its `finding`. Set only for the verdicts
            "slower" and "leak".
        isOver:
          type: boolean
          description: True if the level is back or the instance has stopped, and for a rollback that brought
            it back.
        finding:
          $ref: "#/components/schemas/hearth.v1.Finding"
          description: The verdict on the code. Unset until the event has been checked, and for most brief
            events.
        coincidingRelease:
          $ref: "#/components/schemas/hearth.v1.Release"
          description: A release with which the change began, but which is not known to be responsible.
        isAnomaly:
          type: boolean
          description: True if the level has clearly risen, by at least half.
        endMs:
          type: number
          format: double
          description: When it was over, if that is known.
        place:
          $ref: "#/components/schemas/hearth.v1.Place"
          description: Unset if the event concerns the whole service or workload.
        workload:
          type: string
          description: Names the part of the service, such as a namespace, if it has several.
        matchers:
          type: array
          items:
            type: string
          description: These select the workload and the place among the service's series, as in `pod="a"`.
        otherProfileTypeIds:
          type: array
          items:
            type: string
          description: The other profile types that rose at the same time, and in the same code.
    hearth.v1.ChangeExplanation:
      type: object
      description: "Explains how side B differs from side A in four fields: how much, where, the call
        path, and the line. All amounts are levels."
      properties:
        amount:
          $ref: "#/components/schemas/hearth.v1.ChangeAmount"
        place:
          $ref: "#/components/schemas/hearth.v1.ChangePlace"
        callPath:
          $ref: "#/components/schemas/hearth.v1.CallPath"
          description: Unset if no samples were read.
        line:
          $ref: "#/components/schemas/hearth.v1.SourceLine"
          description: The function to look at, which is one of the frames of `call_path`. Unset if none
            stands out.
    hearth.v1.ChangePlace:
      type: object
      properties:
        labelSelector:
          type: string
          description: The profiles that the question was about.
        labels:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.LabelChange"
          description: "The values that stand out among them: at most one label of processes and one of
            samples. Only the explanation of a peak looks for them."
    hearth.v1.ChangedSetting:
      type: object
      properties:
        name:
          type: string
          description: The setting's flag, or its YAML key if it has no flag.
        value:
          type: string
          description: Secrets are masked.
    hearth.v1.CompareProfilesRequest:
      type: object
      properties:
        profileTypeId:
          type: string
        a:
          $ref: "#/components/schemas/hearth.v1.ComparedSelection"
          description: The limits of queries apply to each side separately.
        b:
          $ref: "#/components/schemas/hearth.v1.ComparedSelection"
        options:
          $ref: "#/components/schemas/hearth.v1.AnalysisOptions"
        filter:
          $ref: "#/components/schemas/hearth.v1.SampleFilter"
          description: Applies to both sides.
        isOtherCode:
          type: boolean
          description: Asks for an evaluation of the code, even if no version label tells the sides apart.
        isAgainstPeers:
          type: boolean
          description: Scales the level of A to as many instances as B has. Two versions that ran side by side
            are always compared in this way.
    hearth.v1.CompareProfilesResponse:
      type: object
      properties:
        a:
          $ref: "#/components/schemas/hearth.v1.ComparedSide"
        b:
          $ref: "#/components/schemas/hearth.v1.ComparedSide"
        scales:
          $ref: "#/components/schemas/hearth.v1.ComparisonScales"
        totalChange:
          type: number
          format: double
          description: (1 + total_change) is about (1 + load_change) * (1 + same_work_change). The rest is due
            to the runtime and to noise. All are 0 if a side is empty. For a gauge, `load_change` is
            always 0.
        loadChange:
          type: number
          format: double
        sameWorkChange:
          type: number
          format: double
        unchangedShare:
          type: number
          format: double
          description: The share of A, without the runtime, that moved with the load. Below 1/3, the load is a
            guess.
        graph:
          $ref: "#/components/schemas/hearth.v1.AnalysisGraph"
        functions:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ComparedFunction"
          description: Both lists are sorted by the size of `same_work_change`. Values of B are not scaled.
        functionCount:
          type: integer
          minimum: 0
        calls:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ComparedCallPair"
        callCount:
          type: integer
          minimum: 0
        callers:
          $ref: "#/components/schemas/hearth.v1.AnalysisGraph"
        callees:
          $ref: "#/components/schemas/hearth.v1.AnalysisGraph"
        ownCode:
          $ref: "#/components/schemas/hearth.v1.OwnCode"
        finding:
          $ref: "#/components/schemas/hearth.v1.Finding"
          description: Unset if a side is empty. If the code was evaluated, and is no leak, `change` is
            `same_work_change`.
        estimate:
          $ref: "#/components/schemas/hearth.v1.Estimate"
          description: Absent if the result is exact.
        difference:
          $ref: "#/components/schemas/hearth.v1.Difference"
        levelsAreTotals:
          type: boolean
          description: True if a side is a span or trace. The levels of both sides are then not divided by time.
    hearth.v1.ComparedCallPair:
      type: object
      properties:
        caller:
          type: string
        callee:
          type: string
        owner:
          type: string
        a:
          type: number
          format: double
        b:
          type: number
          format: double
        sameWorkChange:
          type: number
          format: double
          description: The pair's contribution to the response's `same_work_change`.
        sameWorkChangeLow:
          type: number
          format: double
          description: The 95% interval of `same_work_change`.
        sameWorkChangeHigh:
          type: number
          format: double
        isSignificant:
          type: boolean
          description: Whether the change is too large to be noise.
    hearth.v1.ComparedFunction:
      type: object
      properties:
        name:
          type: string
        owner:
          type: string
        selfA:
          type: number
          format: double
        selfB:
          type: number
          format: double
        totalA:
          type: number
          format: double
        totalB:
          type: number
          format: double
        sameWorkChange:
          type: number
          format: double
          description: The change of the function's total for the same work, as a fraction of all of A.
        sameWorkChangeLow:
          type: number
          format: double
          description: The 95% interval of `same_work_change`.
        sameWorkChangeHigh:
          type: number
          format: double
        isSignificant:
          type: boolean
          description: Whether the change is too large to be noise.
    hearth.v1.ComparedSelection:
      type: object
      properties:
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
    hearth.v1.ComparedSide:
      type: object
      properties:
        total:
          type: number
          format: double
        level:
          type: number
          format: double
        profileCount:
          type: number
          format: double
        coveredMs:
          type: number
          format: double
          description: The part of the time range in which profiles were recorded.
        matched:
          type: number
          format: double
        selfByOwner:
          $ref: "#/components/schemas/hearth.v1.OwnerTotals"
    hearth.v1.ComparisonScales:
      type: object
      description: Multiply a value of B by one of these factors to compare it with a value of A.
      properties:
        work:
          type: number
          format: double
          description: As if B had done the same work as A.
        rate:
          type: number
          format: double
          description: As if B had run for the same time as A.
        share:
          type: number
          format: double
          description: As if B had the same total as A.
    hearth.v1.DebugInfoState:
      type: string
      description: >-
        - `DEBUG_INFO_STATE_UNSPECIFIED`: The state is unknown because the bucket could not be read.

        - `DEBUG_INFO_STATE_MISSING`: No upload has been finished for the build ID.

        - `DEBUG_INFO_STATE_NO_BUILD_ID`: Nothing can be uploaded, because the binary has no GNU
        build ID.
      enum:
        - DEBUG_INFO_STATE_UNSPECIFIED
        - DEBUG_INFO_STATE_MISSING
        - DEBUG_INFO_STATE_UPLOADED
        - DEBUG_INFO_STATE_NO_BUILD_ID
    hearth.v1.Difference:
      type: object
      description: Divides the difference of two levels among the code, without any correction for load.
      properties:
        a:
          type: number
          format: double
        b:
          type: number
          format: double
        calls:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.CallDifference"
          description: The 100 call pairs that differ most, the largest difference first. Each stack counts
            toward one pair, so the differences of all `call_count` pairs add up to `b - a`. An
            estimate leaves out the pairs that differ by less than its error.
        callCount:
          type: integer
          minimum: 0
        hotspot:
          $ref: "#/components/schemas/hearth.v1.Hotspot"
          description: Unset if no function stands out.
        isAgainstPeers:
          type: boolean
          description: True if A was scaled to as many instances as B has.
    hearth.v1.Drift:
      type: object
      properties:
        sinceVersion:
          type: string
          description: The versions of the sides `a` and `b`.
        version:
          type: string
        releaseCount:
          type: integer
          minimum: 0
          description: The number of releases after `since_version`, up to and including `version`.
    hearth.v1.Estimate:
      type: object
      description: "Says that a result comes from a part of the samples, because reading all would take
        too long. The request header `X-Hearth-Exact: true` prevents that."
      properties:
        samplingInterval:
          type: number
          format: double
          description: The most that one of the samples stands for, in the unit of the profile type. In at
            least 95% of cases, a value `v` is off by at most `2 * sqrt(v * sampling_interval)`, and
            a function that does not appear has less than `3 * sampling_interval`.
        total:
          type: number
          format: double
          description: The exact total of the selected profiles, before any filter by function. For a
            comparison, the two fields are those of the side whose error is larger in relation to
            its total.
        errorPercent:
          type: number
          format: double
          description: The error that `X-Hearth-Warning` states, in percent of the value. It is that of a
            value with 1% of the stacks that pass the filters, or of an average point in a chart's
            smallest series.
    hearth.v1.ExplainPeakRequest:
      type: object
      properties:
        profileTypeId:
          type: string
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
          description: The baseline is taken from this range, unless the request names one.
        end:
          type:
            - string
            - integer
          format: int64
        windowStart:
          type:
            - string
            - integer
          format: int64
          description: The part of the range to explain. By default, it is the highest peak. For a gauge, the
            highest point of the window is compared with the time at which the growth began.
        windowEnd:
          type:
            - string
            - integer
          format: int64
        baselineStart:
          type:
            - string
            - integer
          format: int64
          description: The time to compare the window with, instead of one that the server chooses. It may lie
            outside the range. The difference is then explained however small it is. Instances that
            did not run yet are compared with their peers during the window.
        baselineEnd:
          type:
            - string
            - integer
          format: int64
    hearth.v1.ExplainPeakResponse:
      type: object
      properties:
        outcome:
          type: string
          description: |-
            One of:
            - "explained": all fields are set.
            - "usual": the peak is within the usual variation.
            - "instances_changed": a gauge's mean has moved because instances have come or gone.
            - "no_samples": the window has no samples.
            - "no_baseline": the range has no time to compare with.
        explanation:
          $ref: "#/components/schemas/hearth.v1.ChangeExplanation"
          description: Unset for "no_samples" and "no_baseline".
        a:
          $ref: "#/components/schemas/hearth.v1.MeasuredPeriod"
          description: The baseline and the peak. Both are unset for "no_baseline".
        b:
          $ref: "#/components/schemas/hearth.v1.MeasuredPeriod"
        difference:
          $ref: "#/components/schemas/hearth.v1.Difference"
          description: The next three fields are set only for "explained". The difference covers the processes
            that stand out, and the samples that have the sample label that stands out.
        selectionA:
          $ref: "#/components/schemas/hearth.v1.ComparedSelection"
          description: "`CompareProfiles` returns the same difference for these, given its `is_against_peers`."
        selectionB:
          $ref: "#/components/schemas/hearth.v1.ComparedSelection"
        estimate:
          $ref: "#/components/schemas/hearth.v1.Estimate"
          description: Absent if the result is exact.
    hearth.v1.ExportProfileRequest:
      type: object
      properties:
        profileTypeId:
          type: string
          description: The first five fields select the same samples as in `AnalyzeProfileRequest`.
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        filter:
          $ref: "#/components/schemas/hearth.v1.SampleFilter"
        format:
          type: string
          description: '"pprof", the default, has all stacks. "dot" is a call graph of the largest functions.'
        caption:
          type: string
          description: Becomes the comment of a pprof file, or a part of a call graph's legend.
    hearth.v1.ExportProfileResponse:
      type: object
      properties:
        file:
          type: string
          contentEncoding: base64
          description: Uncompressed, and empty if no profile matches. A gauge's values add up to its mean per
            instance. For a rate, a pprof file's duration is the time that levels are divided by.
        caption:
          type: string
          description: The request's caption, with a further sentence if the result is an estimate or
            incomplete.
    hearth.v1.Finding:
      type: object
      description: The result of comparing two sets of profiles per function, with the load taken out. See
        docs/concepts/findings.md.
      properties:
        verdict:
          type: string
          description: >-
            One of:

            - "slower": the same work costs more, and `causes` says where.

            - "leak": the memory that a function holds keeps growing.

            - "faster": the same work costs less, and `causes` says where.

            - "unchanged": no function clearly changed, or cost has only moved between functions.

            - "uniform": the code and the instances changed in proportion, as they do with the
            traffic.

            - "changed": the amounts differ, but the code is not blamed. One part of the program may
            run
              more often, a heap may be larger without growing, or both sides may run the same version.
            - "unclear": the profiles cannot tell, and `headline` says why.

            - "too_early": there are not enough profiles yet.
        summary:
          type: string
          description: "The whole finding as one text, for scripts: the amounts, the function, `headline` and
            `detail`."
        headline:
          type: string
          description: The verdict in one sentence, and the sentences that support it. Function names are
            enclosed in backticks. `CompareProfiles` evaluates the code only if the sides run
            different versions, and otherwise leaves both empty.
        detail:
          type: string
        explanation:
          $ref: "#/components/schemas/hearth.v1.ChangeExplanation"
          description: The measured difference. It is set whenever samples were compared, whatever the verdict.
        change:
          type: number
          format: double
          description: "The headline number: the change in cost for the same work, as a fraction of the old
            total. For a leak, it is the growth as a fraction of the old heap. Without an
            evaluation, it is the change in total."
        changeLow:
          type: number
          format: double
          description: The 95% interval of `change`.
        changeHigh:
          type: number
          format: double
        loadChange:
          type: number
          format: double
          description: How much more work was done, as measured by the code that did not change.
        causes:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.Cause"
          description: The functions that the verdict is about, the most certain one first.
        relatedName:
          type: string
          description: For "changed", the function or endpoint under which everything grew, if there is one.
        smallestVisibleChange:
          type: number
          format: double
          description: The smallest change that the comparison would have found in a small function, and in
            the largest one, as fractions of the old total.
        smallestVisibleChangeInLargest:
          type: number
          format: double
        isSideBySide:
          type: boolean
          description: Whether both sides ran at the same time, as during a canary.
        a:
          $ref: "#/components/schemas/hearth.v1.ComparedSelection"
          description: The two sides. Given these selections, `CompareProfiles` returns the same numbers.
        b:
          $ref: "#/components/schemas/hearth.v1.ComparedSelection"
        isSampled:
          type: boolean
          description: Whether a side was so large that the finding comes from an even sample of its profiles.
            The intervals allow for that.
        commitsUrl:
          type: string
          description: The web page that lists the commits from A to B. Empty unless the labels of both sides
            name the same repository, and different revisions.
        acceptance:
          $ref: "#/components/schemas/hearth.v1.Acceptance"
          description: Set if somebody has accepted this regression. It then causes no alert.
            `CompareProfiles` sets neither this field nor `version`.
        version:
          type: string
          description: For a regression, the version that side B ran. This is the version to accept.
        otherProfileTypeIds:
          type: array
          items:
            type: string
          description: The other profile types that show the same cause. Their findings are not listed
            separately, unless the request names their type.
        drift:
          $ref: "#/components/schemas/hearth.v1.Drift"
          description: Set if the cost built up over several releases, none of which is responsible by itself.
        allocator:
          $ref: "#/components/schemas/hearth.v1.Cause"
          description: If the garbage collector is a cause, the function that allocates more, if one stands
            out. Its `change` is a fraction of the bytes that were allocated before.
        workload:
          type: string
          description: If the service's name covers several workloads, this says which one is meant, for
            example "namespace staging".
        mayBeTraffic:
          type: boolean
          description: Set if a handler changed as a whole, so that more or fewer requests for it would look
            the same.
    hearth.v1.FunctionHistory:
      type: object
      properties:
        name:
          type: string
        total:
          type: number
          format: double
          description: The sum over the whole range.
        points:
          type: array
          items:
            type: number
            format: double
          description: The level over time. -1 means that there are no profiles.
        errors:
          type: array
          items:
            type: number
            format: double
          description: For an estimate, how far each point may be off in either direction, in 95% of cases.
    hearth.v1.FunctionTotal:
      type: object
      properties:
        name:
          type: string
        owner:
          type: string
        self:
          type: number
          format: double
        total:
          type: number
          format: double
          description: The value of all stacks that contain the function. A recursive stack counts once.
    hearth.v1.GetFunctionHistoryRequest:
      type: object
      properties:
        profileTypeId:
          type: string
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        stepMs:
          type:
            - string
            - integer
          format: int64
          description: Steps start at multiples of their length. 0 selects about 100 steps of whole profile
            intervals.
        functionNames:
          type: array
          items:
            type: string
          description: The functions to follow. A function's value includes its callees. If the list is empty,
            the top functions are returned instead, and each stack counts toward its deepest own
            function.
        maxFunctions:
          type: integer
          minimum: 0
          description: The number of top functions. 0 selects 7.
        filter:
          $ref: "#/components/schemas/hearth.v1.SampleFilter"
    hearth.v1.GetFunctionHistoryResponse:
      type: object
      properties:
        startMs:
          type: number
          format: double
          description: Point `i` starts at `start_ms + i * step_ms`.
        stepMs:
          type: number
          format: double
        isGauge:
          type: boolean
        functions:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.FunctionHistory"
        totalPoints:
          type: array
          items:
            type: number
            format: double
          description: The level of all stacks that pass the filter. -1 means that there are no profiles.
        estimate:
          $ref: "#/components/schemas/hearth.v1.Estimate"
          description: Absent if the result is exact.
        levelsAreTotals:
          type: boolean
          description: True for a span or trace, whose points are not divided by time. What a profile has of
            it counts in the first step that the profile overlaps.
    hearth.v1.GetGroupTotalsRequest:
      type: object
      properties:
        profileTypeId:
          type: string
        labelSelectors:
          type: array
          items:
            type: string
          description: A profile must match all of these selectors.
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        groupBy:
          type: array
          items:
            type: string
          description: The labels whose values form the groups. Without any, all profiles are in one group.
        filter:
          $ref: "#/components/schemas/hearth.v1.SampleFilter"
          description: A group whose profiles have no samples that pass the filter has the total 0.
        maxGroups:
          type: integer
          minimum: 0
          description: 0 means that only the size of the response limits the number of groups.
    hearth.v1.GetGroupTotalsResponse:
      type: object
      properties:
        groups:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.GroupTotal"
          description: The largest first.
        isTruncated:
          type: boolean
          description: True if groups were left out, because of `max_groups` or because the label values of
            all groups exceed 512 KiB.
        isProvisional:
          type: boolean
          description: True if stored profiles may be missing because the metastore has yet to register them.
    hearth.v1.GetLabelTotalsRequest:
      type: object
      properties:
        profileTypeId:
          type: string
          description: The profile type to total. If empty, only `profile_types` is returned.
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        maxValues:
          type: integer
          minimum: 0
          description: The number of values to return per label, at most 10,000. 0 selects 100.
        includePoints:
          type: boolean
          description: Fills in the `points` of each profile type.
        includeIdle:
          type: boolean
          description: As in `SampleFilter`.
    hearth.v1.GetLabelTotalsResponse:
      type: object
      properties:
        profileTypes:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ProfileTypeUsage"
          description: Every profile type that matches the label selector, sorted by ID.
        labels:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.LabelTotals"
          description: Sorted by name. Labels that start with two underscores are left out.
        omitsEbpf:
          type: boolean
          description: True if eBPF profiles were left out because an SDK or the scraper recorded the same
            program.
        ratesFromMs:
          type: number
          format: double
          description: The start of the range, or the tenant's first profile if that is later. Levels leave
            out the time before it, and so should the first step of a chart.
        levelsAreTotals:
          type: boolean
          description: True for a span or trace, whose levels are not divided by time.
    hearth.v1.GetLimitsRequest:
      type: object
      properties: {}
    hearth.v1.GetLimitsResponse:
      type: object
      description: If the request names several tenants, the response has only their strictest query limits.
      properties:
        maxQueryLengthMs:
          type:
            - string
            - integer
          format: int64
          description: The longest time range of a query, or 0 if there is no limit.
        maxQueryLookbackMs:
          type:
            - string
            - integer
          format: int64
          description: How far back a query may reach, or 0 if there is no limit.
        limits:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.Limit"
          description: The limits that senders and queries can run into, formatted for display.
    hearth.v1.GetLineCostsRequest:
      type: object
      properties:
        profileTypeId:
          type: string
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        functionName:
          type: string
        filter:
          $ref: "#/components/schemas/hearth.v1.SampleFilter"
    hearth.v1.GetLineCostsResponse:
      type: object
      properties:
        versionLabel:
          type: string
          description: The label that holds the version. Empty if the profiles have none.
        versions:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.VersionLines"
          description: Line numbers differ between versions, so each version that ran the function has its own
            entry. The newest comes first, and there are at most 50.
        versionCount:
          type: integer
          minimum: 0
          description: The number of versions that ran the function, including those beyond the limit.
        estimate:
          $ref: "#/components/schemas/hearth.v1.Estimate"
          description: Absent if the result is exact.
    hearth.v1.GetMetricHistoryRequest:
      type: object
      properties: {}
    hearth.v1.GetMetricHistoryResponse:
      type: object
      properties:
        points:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.MetricPoint"
          description: One point per step, oldest first. The rates of a point cover the step that ends at its
            time.
        stepMs:
          type:
            - string
            - integer
          format: int64
        current:
          $ref: "#/components/schemas/hearth.v1.MetricPoint"
          description: The values right now. Rates cover about the last minute.
    hearth.v1.GroupTotal:
      type: object
      properties:
        labelValues:
          type: array
          items:
            type: string
          description: One value for each label in `group_by`. It is empty if the profiles lack the label.
        total:
          type: number
          format: double
          description: The sum of the samples in the profile type's unit, even for a gauge.
    hearth.v1.Hotspot:
      type: object
      description: The function whose share of a difference most exceeds its usual share.
      properties:
        functionName:
          type: string
        file:
          type: string
          description: The line that differs most. Empty or 0 if the profiles don't say.
        line:
          type: integer
          minimum: 0
        callee:
          type: string
          description: A function further down that holds most of this one's difference, if there is one.
        a:
          type: number
          format: double
          description: The function's level on each side, including its callees.
        b:
          type: number
          format: double
        callers:
          type: array
          items:
            type: string
          description: Up to two functions further up through which most of it passes, the outermost first.
    hearth.v1.IndexState:
      type: string
      description: >-
        - `INDEX_STATE_INDEXING`: The file waits for a compaction worker, or is being indexed.

        - `INDEX_STATE_NAMES_ONLY`: Functions have names, but most have no files, lines or inlined
        calls.
      enum:
        - INDEX_STATE_UNSPECIFIED
        - INDEX_STATE_INDEXING
        - INDEX_STATE_NAMES_ONLY
        - INDEX_STATE_FULL
        - INDEX_STATE_FAILED
    hearth.v1.LabelChange:
      type: object
      properties:
        name:
          type: string
        values:
          type: array
          items:
            type: string
          description: One to three values.
        change:
          type: number
          format: double
          description: Their part of the difference of the levels.
        isSampleLabel:
          type: boolean
          description: True for a label that differs within a profile, such as `endpoint`.
        isNew:
          type: boolean
          description: True if the baseline lacks these values.
    hearth.v1.LabelTotals:
      type: object
      properties:
        name:
          type: string
        values:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.LabelValueTotal"
          description: The largest values first. The empty value stands for profiles without the label.
        valueCount:
          type: integer
          minimum: 0
          description: The number of values, including those beyond `max_values`.
    hearth.v1.LabelValueTotal:
      type: object
      properties:
        value:
          type: string
        total:
          type: number
          format: double
        level:
          type: number
          format: double
          description: The value's part of the profile type's level. For a gauge, the mean of the value's
            instances.
        firstMs:
          type: number
          format: double
          description: The times of the first and last profile in the range.
        lastMs:
          type: number
          format: double
    hearth.v1.Library:
      type: object
      properties:
        name:
          type: string
        oldVersion:
          type: string
          description: The version on each side. Empty unless the paths of the source files reveal it.
        newVersion:
          type: string
    hearth.v1.LibraryTotal:
      type: object
      description: A library's cost includes its calls of the standard library and the runtime.
      properties:
        name:
          type: string
          description: A module or package, an idle frame, or a name in parentheses, such as "(your code)".
        owner:
          type: string
        value:
          type: number
          format: double
    hearth.v1.Limit:
      type: object
      properties:
        title:
          type: string
          description: A short description, such as `Ingestion rate`.
        setting:
          type: string
          description: The flag that sets the limit. `Arrival.setting` uses the same spelling.
        value:
          type: string
          description: The value with its unit, or `unlimited`.
    hearth.v1.LineCallee:
      type: object
      properties:
        name:
          type: string
        total:
          type: number
          format: double
    hearth.v1.LineCost:
      type: object
      properties:
        file:
          type: string
          description: Empty or 0 if the profiles don't say.
        line:
          type: integer
          minimum: 0
        self:
          type: number
          format: double
        total:
          type: number
          format: double
          description: Includes callees. A recursive stack counts once for each distinct line on it.
        callees:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.LineCallee"
          description: The largest first.
    hearth.v1.ListAcceptancesRequest:
      type: object
      properties: {}
    hearth.v1.ListAcceptancesResponse:
      type: object
      properties:
        acceptances:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.Acceptance"
          description: The newest come first.
    hearth.v1.ListArrivalsRequest:
      type: object
      description: The fields of the request select `arrivals`. The rest of the response covers the whole
        tenant.
      properties:
        cursor:
          type: string
          description: The cursor of an earlier response. If set, only arrivals since that response are listed.
        serviceName:
          type: string
          description: If set, only arrivals of this service are listed.
        outcome:
          $ref: "#/components/schemas/hearth.v1.ArrivalOutcome"
          description: If set, only arrivals with this outcome are listed.
        limit:
          type: integer
          minimum: 0
          description: If set, only this many of the newest arrivals are listed. The cursor skips the others.
    hearth.v1.ListArrivalsResponse:
      type: object
      properties:
        arrivals:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.Arrival"
          description: The latest arrivals, newest first.
        cursor:
          type: string
          description: An opaque value to send with the next request. Any process of the cluster accepts it.
        profilesPerMinute:
          type:
            - string
            - integer
          format: int64
          description: The number of profiles accepted in the last 60 seconds.
        counts:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ArrivalCount"
          description: The number of profiles in the last hour by outcome and reason, largest first.
        minutes:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ArrivalMinute"
          description: The same counts for each minute, oldest first. Minutes without arrivals are left out.
        services:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ServiceArrival"
          description: The last arrival of each service, sorted by name.
        missingDistributors:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.MissingDistributor"
          description: The distributors that did not respond. If there are any, the response is incomplete.
        nowMs:
          type:
            - string
            - integer
          format: int64
          description: The server's time, so that clients need not trust their own clock.
    hearth.v1.ListChangedSettingsRequest:
      type: object
      properties: {}
    hearth.v1.ListChangedSettingsResponse:
      type: object
      properties:
        settings:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ChangedSetting"
    hearth.v1.ListChangesRequest:
      type: object
      properties:
        profileTypeId:
          type: string
          description: By default, each service is listed once for its CPU time. It is listed again for each
            other type that has an anomaly or a regression, with only those events.
        labelSelector:
          type: string
          description: "Selects the fleet: the services that are analyzed together."
        start:
          type:
            - string
            - integer
          format: int64
          description: Defaults to the last three hours. The previous period has the same length and ends at
            `start`.
        end:
          type:
            - string
            - integer
          format: int64
        serviceName:
          type: string
          description: Returns only this service. Unlike a label selector, this filter does not affect any
            number.
        includePoints:
          type: boolean
          description: Fills in `points` and `previous_points`.
        maxServices:
          type: integer
          minimum: 0
          description: Returns only this many services, the most important ones. 0 returns all.
        skipChecks:
          type: boolean
          description: Uses the stored findings alone, without running the checks that are missing.
        skipLevels:
          type: boolean
          description: Saves a query, for callers that need only the events. Every `level` is then 0.
        skipPlaces:
          type: boolean
          description: Saves the queries for instances and endpoints, whose anomalies are then missing.
    hearth.v1.ListChangesResponse:
      type: object
      properties:
        services:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ServiceChanges"
          description: Services with regressions come first, then those with other events. The order is
            otherwise by total, or by level for a gauge.
        fleetChange:
          type: number
          format: double
          description: The median change of all services since the previous period. It needs at least five
            services.
        isGauge:
          type: boolean
        startMs:
          type: number
          format: double
          description: Point `i` starts at `start_ms + i * step_ms`.
        stepMs:
          type: number
          format: double
        pendingChecks:
          type: integer
          minimum: 0
          description: The number of checks that have not run yet or have failed. Their findings are missing
            or old.
        replacedEbpf:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ReplacedEbpf"
          description: The services of which some or all eBPF profiles were left out, so that nothing counts
            twice.
    hearth.v1.ListFindingsRequest:
      type: object
      properties: {}
    hearth.v1.ListFindingsResponse:
      type: object
      properties:
        findings:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ServiceFinding"
          description: The newest come first.
    hearth.v1.ListProcessesRequest:
      type: object
      properties: {}
    hearth.v1.ListProcessesResponse:
      type: object
      properties:
        processes:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.Process"
          description: The processes in the order in which a profile passes through their components.
        missingComponents:
          type: array
          items:
            type: string
          description: The components that no process runs, such as `compaction-worker`.
        notes:
          type: array
          items:
            type: string
          description: Reasons why the list may be incomplete.
    hearth.v1.ListProfilesRequest:
      type: object
      properties:
        profileTypeId:
          type: string
          description: May be empty if the filter has a span, trace or profile ID. All types are then searched.
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        filter:
          $ref: "#/components/schemas/hearth.v1.SampleFilter"
          description: Only profiles with a sample that passes the filter are listed.
        maxProfiles:
          type: integer
          minimum: 0
          description: 0 selects 50.
    hearth.v1.ListProfilesResponse:
      type: object
      properties:
        profiles:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ListedProfile"
          description: The largest first.
        profileCount:
          type: number
          format: double
          description: The number of matching profiles, including those beyond `max_profiles`.
    hearth.v1.ListRejectedPushesRequest:
      type: object
      properties: {}
    hearth.v1.ListRejectedPushesResponse:
      type: object
      properties:
        senders:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.RejectedSender"
          description: The 100 senders that were rejected last, the most recent one first.
        nowMs:
          type:
            - string
            - integer
          format: int64
          description: The server's time, in milliseconds since the Unix epoch.
    hearth.v1.ListRuleStatusesRequest:
      type: object
      properties: {}
    hearth.v1.ListRuleStatusesResponse:
      type: object
      description: Times are Unix milliseconds, and 0 means never.
      properties:
        rules:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.RuleStatus"
          description: Static rules come first.
        isEnabled:
          type: boolean
          description: False if the server only stores rules, because `-ruler.enabled` is not set.
        hasReceiver:
          type: boolean
          description: False if the samples are only offered for scraping.
        intervalMs:
          type: number
          format: double
          description: The length of a window, and the time from its end to its evaluation.
        delayMs:
          type: number
          format: double
        nowMs:
          type: number
          format: double
    hearth.v1.ListScrapeTargetsRequest:
      type: object
      properties: {}
    hearth.v1.ListScrapeTargetsResponse:
      type: object
      description: The response has only `now_ms` if no job scrapes for the tenant.
      properties:
        targets:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ScrapeTarget"
          description: At most 500 targets. Those that fail come first.
        targetCount:
          type: integer
          minimum: 0
          description: The number of all targets, including those that are not listed.
        failingCount:
          type: integer
          minimum: 0
        problems:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ScrapeProblem"
          description: Problems that affect more than one target, such as a failure of discovery.
        jobs:
          type: array
          items:
            type: string
          description: The names of the tenant's jobs.
        nowMs:
          type:
            - string
            - integer
          format: int64
    hearth.v1.ListTopFunctionsRequest:
      type: object
      properties:
        profileTypeId:
          type: string
          description: Defaults to every type of CPU time.
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        measure:
          type: string
          description: '"own" (the default) counts each stack toward its deepest own function, "self" toward
            its last function, and "total" toward every function on it. "library" lists libraries
            instead of functions, as `AnalyzeProfile` does.'
        maxFunctions:
          type: integer
          minimum: 0
          description: At most 10,000. 0 selects 100.
        search:
          type: string
          description: Restricts the list to the function names that match. See `AnalysisOptions.search`.
        functionNames:
          type: array
          items:
            type: string
          description: If there are any, restricts the list to these complete names.
        includeIdle:
          type: boolean
          description: Keeps the idle threads of a type that measures waiting.
    hearth.v1.ListTopFunctionsResponse:
      type: object
      properties:
        functions:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.TopFunction"
          description: The largest first.
        functionCount:
          type: integer
          minimum: 0
          description: The number of functions that match the search, including those beyond `max_functions`.
        unit:
          type: string
          description: "The unit of all amounts: \"cores\", \"bytes\" for a heap, or empty for the profile
            type's own unit (per second, unless it is a gauge). An amount is the mean over the
            range, summed over all instances."
        totalAmount:
          type: number
          format: double
        totalMonthlyCost:
          type: number
          format: double
          description: Costs are set only if the operator has set a price for the unit.
        currency:
          type: string
        omitsEbpf:
          type: boolean
          description: True if eBPF profiles were left out because an SDK or the scraper recorded the same
            program.
        estimate:
          $ref: "#/components/schemas/hearth.v1.Estimate"
          description: Absent if the result is exact.
        samplingAmount:
          type: number
          format: double
          description: The estimate's `sampling_interval` in the unit of the amounts, or 0 if the result is
            exact.
        coveredMs:
          type: number
          format: double
          description: "The time that amounts are averaged over: the part of the range between the tenant's
            first profile and now."
    hearth.v1.ListUnsymbolizedBinariesRequest:
      type: object
      properties:
        serviceName:
          type: string
          description: The value of the `service_name` label. It is required.
        start:
          type:
            - string
            - integer
          format: int64
          description: The time range in Unix milliseconds, with both ends inclusive. If both are 0, the range
            is the last hour.
        end:
          type:
            - string
            - integer
          format: int64
        profileTypeId:
          type: string
          description: Reads only this profile type, and reports each binary's share of it. By default, all
            are read.
        includeNamed:
          type: boolean
          description: Also lists the binaries whose frames have all been named with uploaded debug information.
    hearth.v1.ListUnsymbolizedBinariesResponse:
      type: object
      properties:
        binaries:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.UnsymbolizedBinary"
          description: The first 1,000 binaries, sorted by their self share, their file name and their build ID.
        totalCount:
          type: integer
          minimum: 0
          description: The number of binaries, including those beyond the first 1,000.
    hearth.v1.ListedProfile:
      type: object
      properties:
        profileId:
          type: string
        profileTypeId:
          type: string
        timeMs:
          type: number
          format: double
        value:
          type: number
          format: double
          description: The sum of the samples that pass the filter.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The labels that all of these samples share, apart from those that start with two
            underscores.
        summedCount:
          type: number
          format: double
          description: More than 1 if several profiles were stored as their sum, as after downsampling.
    hearth.v1.MeasuredPeriod:
      type: object
      properties:
        startMs:
          type: number
          format: double
        endMs:
          type: number
          format: double
        level:
          type: number
          format: double
    hearth.v1.MetricPoint:
      type: object
      properties:
        timeMs:
          type:
            - string
            - integer
          format: int64
          description: Unix milliseconds.
        acceptedProfilesPerSecond:
          type: number
          format: double
        rejectedProfilesPerSecond:
          type: number
          format: double
        receivedBytesPerSecond:
          type: number
          format: double
          description: The size of received profiles after decompression.
        writesPerSecond:
          type: number
          format: double
          description: The requests that segment writers have handled.
        writeSecondsPerSecond:
          type: number
          format: double
          description: The total duration of those requests. Divide by `writes_per_second` to get the mean
            latency.
        bufferedBytes:
          type: number
          format: double
          description: The size of the profiles that segment writers have yet to store.
        waitingSegments:
          type: number
          format: double
          description: The segments that are waiting for compaction, and the age of the oldest one.
        oldestWaitingSeconds:
          type: number
          format: double
        blocks:
          type: number
          format: double
          description: The blocks in the index, and how many of them are quarantined.
        quarantinedBlocks:
          type: number
          format: double
        dailyGrowthBytes:
          type: number
          format: double
          description: The size of a day's compacted profiles, before retention. It is 0 with too little
            history.
        diskFreeBytes:
          type: number
          format: double
          description: The free space for a bucket on a local disk. It is 0 for other buckets.
        diskFullSeconds:
          type: number
          format: double
          description: The expected time until that disk is full. It is 0 if unknown, or if retention prevents
            that.
        readsPerSecond:
          type: number
          format: double
          description: The reads of query backends. A query consists of one or more reads.
        rejectedReadsPerSecond:
          type: number
          format: double
        runningReads:
          type: number
          format: double
    hearth.v1.MissingDistributor:
      type: object
      properties:
        address:
          type: string
          description: The address is empty if the distributors could not be discovered.
        problem:
          type: string
    hearth.v1.OwnCode:
      type: object
      properties:
        prefixes:
          type: array
          items:
            type: string
          description: The tenant setting `hearth.own-code-prefixes`.
        inferredPrefixes:
          type: array
          items:
            type: string
          description: The guess, as up to 20 prefixes that the setting accepts. Empty if `rule` is "prefixes".
        rule:
          type: string
          description: 'The rule that decided: "prefixes", "files" (their paths) or "position" (in the
            stacks). Prefixes that start with `+` or `-` correct the result of each rule.'
    hearth.v1.OwnerTotals:
      type: object
      properties:
        own:
          type: number
          format: double
        library:
          type: number
          format: double
        standard:
          type: number
          format: double
        runtime:
          type: number
          format: double
    hearth.v1.Place:
      type: object
      description: Some instances of a service, or one of its endpoints. An event's levels are then the
        mean of these.
      properties:
        type:
          type: string
          description: '"instance", "new instance" or "endpoint".'
        label:
          type: string
        values:
          type: array
          items:
            type: string
        peerLevel:
          type: number
          format: double
          description: The level of the other instances at the same time, or that of the rest of the service.
        points:
          type: array
          items:
            type: number
            format: double
          description: The level of the first value over time, like `ServiceChanges.points`.
    hearth.v1.Process:
      type: object
      properties:
        name:
          type: string
          description: The host name and HTTP port. A process that has never responded is named by its address.
        components:
          type: array
          items:
            type: string
          description: The components that the process runs, spelled as in `-target`. The value `all` is
            expanded.
        state:
          $ref: "#/components/schemas/hearth.v1.ProcessState"
        problem:
          type: string
          description: Why the process is not ready or unreachable.
        version:
          type: string
        uptimeMs:
          type:
            - string
            - integer
          format: int64
        memoryBytes:
          type:
            - string
            - integer
          format: int64
          description: The resident set size.
        isMetastoreLeader:
          type: boolean
        corruptBlockCount:
          type: integer
          minimum: 0
          description: The number of blocks that queries through this process could not read in the past hour.
        timeMs:
          type:
            - string
            - integer
          format: int64
          description: The process read this time when it described itself, in Unix milliseconds. That may
            have been half a minute ago.
        indexProblem:
          type: string
          description: "Set by the metastore's leader while its index is behind the bucket: which profiles
            queries may lack, why, and how far the recovery is."
    hearth.v1.ProcessState:
      type: string
      description: "- `PROCESS_STATE_UNREACHABLE`: The process does not respond. Only its name, components
        and problem are set."
      enum:
        - PROCESS_STATE_UNSPECIFIED
        - PROCESS_STATE_READY
        - PROCESS_STATE_NOT_READY
        - PROCESS_STATE_UNREACHABLE
    hearth.v1.ProfileTypeUsage:
      type: object
      properties:
        profileTypeId:
          type: string
        isGauge:
          type: boolean
        total:
          type: number
          format: double
        level:
          type: number
          format: double
        profileCount:
          type: number
          format: double
        coveredMs:
          type: number
          format: double
        intervalMs:
          type: number
          format: double
          description: The usual time between two profiles of one series.
        firstMs:
          type: number
          format: double
          description: The time of the first profile in the range.
        points:
          type: array
          items:
            type: number
            format: double
          description: The levels in at most 60 equal steps of the range, for a small chart. A step is -1 if
            it has no profiles, or if some instances may be missing from it.
    hearth.v1.QueryProgress:
      type: object
      description: "The response of `GET /api/v1/query-progress?id=ID`, for a running query of the same
        tenant that has the request header `X-Hearth-Query-Id: ID`. Both counts are 0 if this query
        frontend runs no such query."
      properties:
        readCount:
          type: integer
          minimum: 0
          description: The calls to backends that are planned so far. The number grows if there is another
            round.
        finishedCount:
          type: integer
          minimum: 0
    hearth.v1.RecentRelease:
      type: object
      properties:
        release:
          $ref: "#/components/schemas/hearth.v1.Release"
          description: Its `finding` is that of the requested profile type, unless only another type has a
            regression.
        profileTypeId:
          type: string
          description: The profile type of the release's finding.
        acceptance:
          $ref: "#/components/schemas/hearth.v1.Acceptance"
          description: Set if the release is accepted, whatever its verdict.
    hearth.v1.RefreshFindingsRequest:
      type: object
      properties:
        profileTypeIds:
          type: array
          items:
            type: string
          description: Defaults to the same types as in `ListChanges`.
        maxAgeMs:
          type: integer
          minimum: 0
          description: Makes the call much cheaper by skipping services. A service is then examined once in
            this many milliseconds, or twice while it has a regression, and whenever its versions
            change or the verdict on its release is due. 0 examines all services.
    hearth.v1.RefreshFindingsResponse:
      type: object
      properties:
        completedChecks:
          type: integer
          minimum: 0
        pendingChecks:
          type: integer
          minimum: 0
          description: The number of due checks and services that did not fit into this call. Call again to
            run them.
        failedChecks:
          type: integer
          minimum: 0
          description: The number of checks that have failed. They are tried again after a few minutes.
    hearth.v1.RejectedSender:
      type: object
      description: The pushes that were rejected for one reason, from one sender and with one token.
      properties:
        reason:
          type: string
          description: "`no_credentials`, `invalid_token`, `expired_token`, `invalid_session`, `wrong_tenant`
            or `missing_role`."
        tokenName:
          type: string
          description: Empty if the token is unknown.
        address:
          type: string
        userAgent:
          type: string
        count:
          type:
            - string
            - integer
          format: int64
        lastTimeMs:
          type:
            - string
            - integer
          format: int64
          description: The time of the last rejection, in milliseconds since the Unix epoch.
        forwardedFor:
          type: string
          description: The header `X-Forwarded-For`, which a proxy or the sender itself has set.
    hearth.v1.Release:
      type: object
      properties:
        label:
          type: string
          description: The label that holds the version, such as "version" or "service_git_ref". It is empty
            if only new instances reveal the release. Its two versions are then the same.
        version:
          type: string
        previousVersion:
          type: string
          description: The version that it was compared with. Versions that ran too briefly are skipped.
        timeMs:
          type: number
          format: double
        finding:
          $ref: "#/components/schemas/hearth.v1.Finding"
          description: The comparison with the previous version. Unset if the release has not been checked yet.
    hearth.v1.ReplacedEbpf:
      type: object
      properties:
        serviceName:
          type: string
        preferredService:
          type: string
          description: The service under which an SDK or the scraper has stored the same program.
    hearth.v1.RuleStatus:
      type: object
      properties:
        rule:
          $ref: "#/components/schemas/settings.v1.RecordingRule"
        state:
          type: string
          description: '"ok", "failing" if the last attempt failed, "paused" if its queries keep being too
            expensive, "behind" if windows are overdue without an error, "waiting" before the first
            evaluation, or "off" if the server does not evaluate rules.'
        lastSuccessMs:
          type: number
          format: double
          description: The end of the last window that was evaluated and, if there is a receiver, delivered.
        seriesCount:
          type: integer
          minimum: 0
          description: The number of series in that window.
        lastError:
          type: string
          description: The last error stays here after the rule has recovered.
        lastErrorMs:
          type: number
          format: double
        warning:
          type: string
          description: Explains why samples of the last hour are too low, for example because profiles came
            late.
    hearth.v1.SampleFilter:
      type: object
      description: Selects a part of the samples. A sample must pass every field that is not empty.
        Functions are named as in the responses of `AnalysisService`, or as they were stored.
      properties:
        withFunctions:
          type: array
          items:
            type: string
          description: Keeps the stacks that contain all of these functions.
        withoutFunctions:
          type: array
          items:
            type: string
          description: Drops the stacks that contain any of these functions.
        profileIds:
          type: array
          items:
            type: string
          description: The IDs that `ListProfiles` returns.
        spanIds:
          type: array
          items:
            type: string
          description: 16 hexadecimal digits each.
        traceIds:
          type: array
          items:
            type: string
          description: 32 hexadecimal digits each.
        includeIdle:
          type: boolean
          description: For wall time, locks and blocking, the threads that wait for work are left out unless
            this is set. See docs/concepts/flame-graphs.md#idle-frames.
        addedProfileTypeIds:
          type: array
          items:
            type: string
          description: Adds the samples of up to 20 more profile types that measure the same, such as the CPU
            time of Node.js beside that of Go. All must be rates with the unit of the request's
            type.
    hearth.v1.ScrapeProblem:
      type: object
      properties:
        reason:
          type: string
          description: A fixed name such as `timeout`. docs/guides/scraping.md lists them.
        message:
          type: string
        remedy:
          type: string
    hearth.v1.ScrapeTarget:
      type: object
      description: A target is one profile of one program, so most programs have several.
      properties:
        job:
          type: string
        serviceName:
          type: string
        instance:
          type: string
          description: The label `instance`, which is the program's address unless relabeling has changed it.
        profile:
          type: string
          description: The name of the profile, such as `process_cpu` or `memory`.
        url:
          type: string
          description: The URL without its query, which may contain secrets.
        lastScrapeMs:
          type:
            - string
            - integer
          format: int64
          description: The Unix time in milliseconds at which the last scrape ended, or 0 before the first.
        problem:
          $ref: "#/components/schemas/hearth.v1.ScrapeProblem"
          description: It is absent if the last scrape succeeded.
    hearth.v1.ServiceAmount:
      type: object
      properties:
        serviceName:
          type: string
        profileTypeId:
          type: string
        amount:
          type: number
          format: double
    hearth.v1.ServiceArrival:
      type: object
      properties:
        serviceName:
          type: string
        timeMs:
          type:
            - string
            - integer
          format: int64
        outcome:
          $ref: "#/components/schemas/hearth.v1.ArrivalOutcome"
        reason:
          type: string
        acceptedTimeMs:
          type:
            - string
            - integer
          format: int64
          description: When a profile of this service was last accepted, or 0 if no such profile is known.
    hearth.v1.ServiceChanges:
      type: object
      properties:
        serviceName:
          type: string
        level:
          type: number
          format: double
          description: The level in the requested range, as in `GetLabelTotals`.
        previousLevel:
          type: number
          format: double
          description: These three fields compare the times in which the service ran. They are unset if there
            is too little earlier data.
        periodChange:
          type: number
          format: double
        changeAgainstFleet:
          type: number
          format: double
          description: "`period_change` with `fleet_change` factored out."
        events:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ChangeEvent"
          description: The most important event comes first.
        releases:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.Release"
          description: The releases of both periods, oldest first.
        points:
          type: array
          items:
            type: number
            format: double
          description: The level over time. -1 means that there are no profiles.
        previousPoints:
          type: array
          items:
            type: number
            format: double
        intervalMs:
          type: number
          format: double
        hasRecurringSpikes:
          type: boolean
          description: True if similar spikes repeat, as with a scheduled job. They are not listed in `events`.
        versionLabel:
          type: string
          description: The label that holds the service's version. Empty if it has none.
        profileTypeId:
          type: string
        recentReleases:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.RecentRelease"
          description: The last 20 releases, newest first, including earlier ones whose checks are still
            stored. Set only if the request has a `service_name`.
        activeMs:
          type: number
          format: double
          description: For how long the service sent profiles in this period.
        selectedVersions:
          type: array
          items:
            type: string
          description: The versions of the selected profiles. Set only if the selector narrows down the service.
    hearth.v1.ServiceFinding:
      type: object
      description: A stored finding with the verdict "slower" or "leak".
      properties:
        serviceName:
          type: string
        profileTypeId:
          type: string
        timeMs:
          type: number
          format: double
          description: When the change began.
        release:
          $ref: "#/components/schemas/hearth.v1.Release"
          description: The release that is responsible, without its `finding`. Unset if the version did not
            change.
        finding:
          $ref: "#/components/schemas/hearth.v1.Finding"
        endMs:
          type: number
          format: double
          description: When a rollback or a fix ended the change, or 0 if it still lasts.
    hearth.v1.SourceLine:
      type: object
      properties:
        functionName:
          type: string
        file:
          type: string
          description: Empty or 0 if the profiles don't say.
        line:
          type: integer
          minimum: 0
    hearth.v1.TopFunction:
      type: object
      properties:
        name:
          type: string
        owner:
          type: string
        amount:
          type: number
          format: double
        monthlyCost:
          type: number
          format: double
        services:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.ServiceAmount"
          description: The ten services that spend the most in the function, the largest first.
        serviceCount:
          type: integer
          minimum: 0
    hearth.v1.UndoAcceptanceRequest:
      type: object
      properties:
        serviceName:
          type: string
        version:
          type: string
    hearth.v1.UndoAcceptanceResponse:
      type: object
      properties:
        wasAccepted:
          type: boolean
          description: False if there was nothing to undo.
    hearth.v1.UnsymbolizedBinary:
      type: object
      properties:
        buildId:
          type: string
          description: The build ID that the profiler reported, or an empty string if it reported none.
        fileName:
          type: string
          description: The path of the binary. If it ran under several paths, this is the one that sorts first.
        debugInfo:
          $ref: "#/components/schemas/hearth.v1.DebugInfoState"
        index:
          $ref: "#/components/schemas/hearth.v1.IndexState"
          description: Tells how indexing the uploaded file went. It is only set if there is one.
        problem:
          type: string
          description: Why the file, or a part of it, could not be used.
        isNamed:
          type: boolean
          description: Whether all its frames have names. Such a binary is only listed with `include_named`.
        selfShare:
          type: number
          format: double
          description: The fraction of the profile's total whose stacks end in this binary, and whose stacks
            have any frame of it. Both are 0 without a `profile_type_id`.
        totalShare:
          type: number
          format: double
    hearth.v1.VersionLines:
      type: object
      properties:
        version:
          type: string
        repository:
          type: string
          description: The labels `service_repository`, `service_git_ref` and `service_root_path`, if set.
        gitRef:
          type: string
        rootPath:
          type: string
        functionTotal:
          type: number
          format: double
          description: The value of the stacks that contain the function, and of all of the version's stacks.
        profileTotal:
          type: number
          format: double
        lines:
          type: array
          items:
            $ref: "#/components/schemas/hearth.v1.LineCost"
          description: Sorted by file and line.
    opentelemetry.proto.collector.profiles.v1development.ExportProfilesPartialSuccess:
      type: object
      description: Reports rejected profiles. Senders must not retry a partially successful request.
      properties:
        rejectedProfiles:
          type:
            - string
            - integer
          format: int64
        errorMessage:
          type: string
          description: A human-readable reason for the first rejection.
    opentelemetry.proto.collector.profiles.v1development.ExportProfilesServiceRequest:
      type: object
      properties:
        resourceProfiles:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.ResourceProfiles"
        dictionary:
          $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.ProfilesDictionary"
          description: Lookup tables that all profiles in the request share.
    opentelemetry.proto.collector.profiles.v1development.ExportProfilesServiceResponse:
      type: object
      properties:
        partialSuccess:
          $ref: "#/components/schemas/opentelemetry.proto.collector.profiles.v1development.ExportProfilesPart\
            ialSuccess"
          description: Set when some profiles were not stored.
    opentelemetry.proto.common.v1.AnyValue:
      type: object
      description: >-
        A value of any type. If no field is set, the value is empty.


        At most one of these is set: `stringValue`, `boolValue`, `intValue`, `doubleValue`,
        `arrayValue`, `kvlistValue`, `bytesValue`, `stringValueStrindex`.
      properties:
        stringValue:
          type: string
        boolValue:
          type: boolean
        intValue:
          type:
            - string
            - integer
          format: int64
        doubleValue:
          type: number
          format: double
        arrayValue:
          $ref: "#/components/schemas/opentelemetry.proto.common.v1.ArrayValue"
        kvlistValue:
          $ref: "#/components/schemas/opentelemetry.proto.common.v1.KeyValueList"
        bytesValue:
          type: string
          contentEncoding: base64
        stringValueStrindex:
          type: integer
          format: int32
          description: Index into the string table of the profiles dictionary, instead of `string_value`. Only
            profiles use this field.
    opentelemetry.proto.common.v1.ArrayValue:
      type: object
      properties:
        values:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.common.v1.AnyValue"
    opentelemetry.proto.common.v1.EntityRef:
      type: object
      description: Lists the attributes of a resource that identify an entity.
      properties:
        schemaUrl:
          type: string
        type:
          type: string
        idKeys:
          type: array
          items:
            type: string
        descriptionKeys:
          type: array
          items:
            type: string
    opentelemetry.proto.common.v1.InstrumentationScope:
      type: object
      description: The library that recorded the data.
      properties:
        name:
          type: string
        version:
          type: string
        attributes:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.common.v1.KeyValue"
        droppedAttributesCount:
          type: integer
          minimum: 0
    opentelemetry.proto.common.v1.KeyValue:
      type: object
      properties:
        key:
          type: string
        value:
          $ref: "#/components/schemas/opentelemetry.proto.common.v1.AnyValue"
        keyStrindex:
          type: integer
          format: int32
          description: Index into the string table of the profiles dictionary, instead of `key`; 0 means
            unset. When both are set, `key` takes precedence. Only profiles use this field.
    opentelemetry.proto.common.v1.KeyValueList:
      type: object
      properties:
        values:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.common.v1.KeyValue"
    opentelemetry.proto.profiles.v1development.Function:
      type: object
      properties:
        nameStrindex:
          type: integer
          format: int32
        systemNameStrindex:
          type: integer
          format: int32
          description: The name that the compiler uses, which may be mangled.
        filenameStrindex:
          type: integer
          format: int32
        startLine:
          type:
            - string
            - integer
          format: int64
          description: Lines start at 1; 0 means unknown.
    opentelemetry.proto.profiles.v1development.KeyValueAndUnit:
      type: object
      description: An attribute, and the unit of its value.
      properties:
        keyStrindex:
          type: integer
          format: int32
        value:
          $ref: "#/components/schemas/opentelemetry.proto.common.v1.AnyValue"
        unitStrindex:
          type: integer
          format: int32
    opentelemetry.proto.profiles.v1development.Line:
      type: object
      properties:
        functionIndex:
          type: integer
          format: int32
        line:
          type:
            - string
            - integer
          format: int64
          description: Lines and columns start at 1; 0 means unknown.
        column:
          type:
            - string
            - integer
          format: int64
    opentelemetry.proto.profiles.v1development.Link:
      type: object
      properties:
        traceId:
          type: string
          contentEncoding: base64
          description: 16 bytes.
        spanId:
          type: string
          contentEncoding: base64
          description: 8 bytes.
    opentelemetry.proto.profiles.v1development.Location:
      type: object
      properties:
        mappingIndex:
          type: integer
          format: int32
          description: 0 means unknown.
        address:
          type:
            - string
            - integer
          format: uint64
        lines:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.Line"
          description: "Inlined functions first: the last line is the function that has a frame of its own.
            Empty when the address is not resolved."
        attributeIndices:
          type: array
          items:
            type: integer
            format: int32
    opentelemetry.proto.profiles.v1development.Mapping:
      type: object
      description: A range of the address space that is mapped from one file.
      properties:
        memoryStart:
          type:
            - string
            - integer
          format: uint64
        memoryLimit:
          type:
            - string
            - integer
          format: uint64
        fileOffset:
          type:
            - string
            - integer
          format: uint64
          description: Offset in the file that corresponds to `memory_start`, in bytes.
        filenameStrindex:
          type: integer
          format: int32
        attributeIndices:
          type: array
          items:
            type: integer
            format: int32
          description: "The attributes include the build ids: `process.executable.build_id.gnu`, `.go` or
            `.htlhash`."
    opentelemetry.proto.profiles.v1development.Profile:
      type: object
      description: Samples of one type.
      properties:
        sampleType:
          $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.ValueType"
        samples:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.Sample"
        timeUnixNano:
          type:
            - string
            - integer
          format: uint64
          description: Start of collection, Unix nanoseconds; 0 means unknown.
        durationNano:
          type:
            - string
            - integer
          format: uint64
          description: Nanoseconds.
        periodType:
          $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.ValueType"
          description: Type and unit of `period`, for example nanoseconds of CPU time.
        period:
          type:
            - string
            - integer
          format: int64
          description: Average interval between two samples; 0 means unknown.
        profileId:
          type: string
          contentEncoding: base64
          description: 16 bytes, or empty.
        droppedAttributesCount:
          type: integer
          minimum: 0
        originalPayloadFormat:
          type: string
          description: Names the format of `original_payload`, for example `pprof`.
        originalPayload:
          type: string
          contentEncoding: base64
          description: The data that the profile was converted from. Hearth does not store it.
        attributeIndices:
          type: array
          items:
            type: integer
            format: int32
    opentelemetry.proto.profiles.v1development.ProfilesDictionary:
      type: object
      description: Tables that all profiles of one message share. Entry 0 of each is the empty entry, so
        that index 0 means none.
      properties:
        mappingTable:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.Mapping"
        locationTable:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.Location"
        functionTable:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.Function"
        linkTable:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.Link"
        stringTable:
          type: array
          items:
            type: string
        attributeTable:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.KeyValueAndUnit"
        stackTable:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.Stack"
          description: Distinct stacks.
    opentelemetry.proto.profiles.v1development.ResourceProfiles:
      type: object
      description: Profiles of one resource.
      properties:
        resource:
          $ref: "#/components/schemas/opentelemetry.proto.resource.v1.Resource"
        scopeProfiles:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.ScopeProfiles"
        schemaUrl:
          type: string
    opentelemetry.proto.profiles.v1development.Sample:
      type: object
      description: One stack with its values. `values`, `timestamps_unix_nano` or both must be set. If
        both are, they have one entry each per observation.
      properties:
        stackIndex:
          type: integer
          format: int32
        attributeIndices:
          type: array
          items:
            type: integer
            format: int32
        linkIndex:
          type: integer
          format: int32
          description: The span during which the sample was taken; 0 means none.
        values:
          type: array
          items:
            type:
              - string
              - integer
            format: int64
          description: In the unit of the sample type. When empty, each timestamp counts as 1.
        timestampsUnixNano:
          type: array
          items:
            type:
              - string
              - integer
            format: uint64
          description: Unix nanoseconds of each observation.
    opentelemetry.proto.profiles.v1development.ScopeProfiles:
      type: object
      description: Profiles recorded by one library.
      properties:
        scope:
          $ref: "#/components/schemas/opentelemetry.proto.common.v1.InstrumentationScope"
        profiles:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.profiles.v1development.Profile"
        schemaUrl:
          type: string
    opentelemetry.proto.profiles.v1development.Stack:
      type: object
      properties:
        locationIndices:
          type: array
          items:
            type: integer
            format: int32
          description: Leaf first.
    opentelemetry.proto.profiles.v1development.ValueType:
      type: object
      properties:
        typeStrindex:
          type: integer
          format: int32
          description: For example `cpu` or `alloc_space`.
        unitStrindex:
          type: integer
          format: int32
          description: For example `nanoseconds` or `bytes`.
    opentelemetry.proto.resource.v1.Resource:
      type: object
      properties:
        attributes:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.common.v1.KeyValue"
          description: Keys are distinct.
        droppedAttributesCount:
          type: integer
          minimum: 0
        entityRefs:
          type: array
          items:
            $ref: "#/components/schemas/opentelemetry.proto.common.v1.EntityRef"
    push.v1.PushRequest:
      type: object
      properties:
        series:
          type: array
          items:
            $ref: "#/components/schemas/push.v1.RawProfileSeries"
    push.v1.PushResponse:
      type: object
      properties: {}
    push.v1.RawProfileSeries:
      type: object
      description: Profiles that share a label set.
      properties:
        labels:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.LabelPair"
          description: The labels of the series. `__name__` is required, and `service_name` defaults to
            `unknown_service`.
        samples:
          type: array
          items:
            $ref: "#/components/schemas/push.v1.RawSample"
        annotations:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.ProfileAnnotation"
          description: The server ignores any annotations that a client sends.
    push.v1.RawSample:
      type: object
      properties:
        rawProfile:
          type: string
          contentEncoding: base64
          description: A pprof profile, optionally gzipped. By default, its uncompressed size is limited to 4
            MiB.
        ID:
          type: string
          description: An optional UUID for this upload. A retry must reuse the same ID, because profiles with
            different IDs are not deduplicated even if their content is identical. If the ID starts
            with `slot:`, profiles with the same labels, time and ID count once even if their
            content differs.
    querier.v1.AnalyzeQueryRequest:
      type: object
      properties:
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        query:
          type: string
          description: The query to analyze, in the form `<profile type id>{<matchers>}`.
    querier.v1.AnalyzeQueryResponse:
      type: object
      properties:
        queryScopes:
          type: array
          items:
            $ref: "#/components/schemas/querier.v1.QueryScope"
        queryImpact:
          $ref: "#/components/schemas/querier.v1.QueryImpact"
    querier.v1.AsyncQueryRequest:
      type: object
      properties:
        requestId:
          type: string
          description: The ID of the query to poll, as returned when the query was submitted. Leave it empty
            to submit a new query.
        type:
          $ref: "#/components/schemas/querier.v1.AsyncQueryType"
    querier.v1.AsyncQueryResponse:
      type: object
      properties:
        requestId:
          type: string
        status:
          $ref: "#/components/schemas/querier.v1.AsyncQueryStatus"
        errorMessage:
          type: string
          description: The reason why the query failed. It is set when the status is FAILURE.
    querier.v1.AsyncQueryStatus:
      type: string
      enum:
        - ASYNC_QUERY_STATUS_UNKNOWN
        - ASYNC_QUERY_STATUS_IN_PROGRESS
        - ASYNC_QUERY_STATUS_SUCCESS
        - ASYNC_QUERY_STATUS_FAILURE
    querier.v1.AsyncQueryType:
      type: string
      description: "- `ASYNC_QUERY_TYPE_DISABLED`: The result is returned in the same call."
      enum:
        - ASYNC_QUERY_TYPE_DISABLED
        - ASYNC_QUERY_TYPE_FORCE
    querier.v1.DiffRequest:
      type: object
      properties:
        left:
          $ref: "#/components/schemas/querier.v1.SelectMergeStacktracesRequest"
          description: The two selections to compare, with `left` as the baseline. Their `format` fields are
            ignored.
        right:
          $ref: "#/components/schemas/querier.v1.SelectMergeStacktracesRequest"
    querier.v1.DiffResponse:
      type: object
      properties:
        flamegraph:
          $ref: "#/components/schemas/querier.v1.FlameGraphDiff"
    querier.v1.FlameGraph:
      type: object
      description: The bars of a flame graph, level by level from the root.
      properties:
        names:
          type: array
          items:
            type: string
          description: The names that the bars refer to by index. The first name is always `total`.
        levels:
          type: array
          items:
            $ref: "#/components/schemas/querier.v1.Level"
          description: The rows of the flame graph. Level 0 has a single bar, which represents the overall
            total.
        total:
          type:
            - string
            - integer
          format: int64
          description: The flame graph's total value, and the largest self value of any bar. Both are measured
            in the profile type's unit.
        maxSelf:
          type:
            - string
            - integer
          format: int64
    querier.v1.FlameGraphDiff:
      type: object
      properties:
        names:
          type: array
          items:
            type: string
        levels:
          type: array
          items:
            $ref: "#/components/schemas/querier.v1.Level"
        total:
          type:
            - string
            - integer
          format: int64
          description: The combined total of the left and right sides.
        maxSelf:
          type:
            - string
            - integer
          format: int64
        leftTicks:
          type:
            - string
            - integer
          format: int64
          description: The total value on the left side of the diff.
        rightTicks:
          type:
            - string
            - integer
          format: int64
          description: The total value of the right side of the diff.
    querier.v1.HeatmapQueryType:
      type: string
      description: |-
        Selects what each point of the heatmap represents. Every request must specify a type.

        - `HEATMAP_QUERY_TYPE_INDIVIDUAL`: Each point is the total of one profile.
        - `HEATMAP_QUERY_TYPE_SPAN`: Each point is the sum of the samples in one span.
      enum:
        - HEATMAP_QUERY_TYPE_UNSPECIFIED
        - HEATMAP_QUERY_TYPE_INDIVIDUAL
        - HEATMAP_QUERY_TYPE_SPAN
    querier.v1.Level:
      type: object
      description: One row of bars, left to right.
      properties:
        values:
          type: array
          items:
            type:
              - string
              - integer
            format: int64
          description: "The bars, flattened into a single list. Each bar takes four values: its distance from
            the end of the previous bar, its total, its self value and an index into `names`. In a
            diff, each bar takes seven values: the distance, total and self value for the left side,
            the same three for the right side, and the name index."
    querier.v1.PprofProfile:
      type: object
      properties:
        profile:
          $ref: "#/components/schemas/google.v1.Profile"
    querier.v1.ProfileFormat:
      type: string
      description: >-
        - `PROFILE_FORMAT_UNSPECIFIED`: An unspecified format is treated as FLAMEGRAPH.

        - `PROFILE_FORMAT_TREE`: The tree in a binary format. Nodes appear in pre-order, and each
        node consists of its name length, name, self value and child count. All numbers are varints.

        - `PROFILE_FORMAT_DOT`: A graph in the Graphviz DOT language.
      enum:
        - PROFILE_FORMAT_UNSPECIFIED
        - PROFILE_FORMAT_FLAMEGRAPH
        - PROFILE_FORMAT_TREE
        - PROFILE_FORMAT_DOT
        - PROFILE_FORMAT_PPROF
    querier.v1.ProfileTypesRequest:
      type: object
      properties:
        start:
          type:
            - string
            - integer
          format: int64
          description: The time range to query, in Unix milliseconds. If `start` and `end` are both 0, the
            range defaults to the last hour.
        end:
          type:
            - string
            - integer
          format: int64
    querier.v1.ProfileTypesResponse:
      type: object
      properties:
        profileTypes:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.ProfileType"
    querier.v1.QueryAnomaliesRequest:
      type: object
      description: The fields of these two messages are not declared, because the method is not implemented.
      properties: {}
    querier.v1.QueryAnomaliesResponse:
      type: object
      properties: {}
    querier.v1.QueryImpact:
      type: object
      properties:
        totalBytesInTimeRange:
          type:
            - string
            - integer
          format: uint64
        totalQueriedSeries:
          type:
            - string
            - integer
          format: uint64
        deduplicationNeeded:
          type: boolean
          description: Whether the query may have to filter out duplicate profiles.
    querier.v1.QueryScope:
      type: object
      description: The amount of data that one kind of component would read.
      properties:
        componentType:
          type: string
        componentCount:
          type:
            - string
            - integer
          format: uint64
        blockCount:
          type:
            - string
            - integer
          format: uint64
        seriesCount:
          type:
            - string
            - integer
          format: uint64
        profileCount:
          type:
            - string
            - integer
          format: uint64
        sampleCount:
          type:
            - string
            - integer
          format: uint64
        indexBytes:
          type:
            - string
            - integer
          format: uint64
        profileBytes:
          type:
            - string
            - integer
          format: uint64
        symbolBytes:
          type:
            - string
            - integer
          format: uint64
    querier.v1.SelectHeatmapRequest:
      type: object
      properties:
        profileTypeID:
          type: string
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        step:
          type: number
          format: double
          description: The width of each time slot (one column of the heatmap) in seconds, at least 0.001.
        groupBy:
          type: array
          items:
            type: string
        queryType:
          $ref: "#/components/schemas/querier.v1.HeatmapQueryType"
        exemplarType:
          $ref: "#/components/schemas/types.v1.ExemplarType"
          description: The kind of exemplars to return. It must either be NONE or match `query_type`.
        limit:
          type:
            - string
            - integer
          format: int64
          description: The maximum number of series to return. The series with the most points are kept. If
            this is unset or 0, there is no limit.
    querier.v1.SelectHeatmapResponse:
      type: object
      properties:
        series:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.HeatmapSeries"
    querier.v1.SelectMergeProfileRequest:
      type: object
      properties:
        profileTypeID:
          type: string
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        maxNodes:
          type:
            - string
            - integer
          format: int64
          description: The maximum number of nodes in the result. If this is unset or 0, all nodes are kept.
        stackTraceSelector:
          $ref: "#/components/schemas/types.v1.StackTraceSelector"
        profileIdSelector:
          type: array
          items:
            type: string
          description: The UUIDs of the profiles to include. An empty list includes all profiles.
        traceIdSelector:
          type: array
          items:
            type: string
          description: The trace IDs to filter by, each as 32 hexadecimal digits.
    querier.v1.SelectMergeSpanProfileRequest:
      type: object
      properties:
        profileTypeID:
          type: string
        labelSelector:
          type: string
        spanSelector:
          type: array
          items:
            type: string
          description: The span IDs to filter by, each as 16 hexadecimal digits. An empty list selects all
            samples.
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        maxNodes:
          type:
            - string
            - integer
          format: int64
          description: The maximum number of nodes in the result. See `SelectMergeStacktracesRequest.max_nodes`.
        format:
          $ref: "#/components/schemas/querier.v1.ProfileFormat"
    querier.v1.SelectMergeSpanProfileResponse:
      type: object
      properties:
        flamegraph:
          $ref: "#/components/schemas/querier.v1.FlameGraph"
        tree:
          type: string
          contentEncoding: base64
    querier.v1.SelectMergeStacktracesRequest:
      type: object
      properties:
        profileTypeID:
          type: string
          description: The profile type to query (required). See `types.v1.ProfileType.ID` for the format.
        labelSelector:
          type: string
          description: A label selector that chooses which series to query. Use `{}` to select every series.
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        maxNodes:
          type:
            - string
            - integer
          format: int64
          description: The maximum number of nodes in the result. The largest nodes are kept, and the rest are
            summed under the name `other`. If this is unset or 0, the tenant's default applies.
        format:
          $ref: "#/components/schemas/querier.v1.ProfileFormat"
        stackTraceSelector:
          $ref: "#/components/schemas/types.v1.StackTraceSelector"
        profileIdSelector:
          type: array
          items:
            type: string
          description: The UUIDs of the profiles to include. An empty list includes all profiles.
        async:
          $ref: "#/components/schemas/querier.v1.AsyncQueryRequest"
          description: Asks the server to run the query in the background, so that the client can poll for the
            result by request ID. A poll ignores all other fields.
        traceIdSelector:
          type: array
          items:
            type: string
          description: The trace IDs to filter by, each as 32 hexadecimal digits. This field cannot be
            combined with `span_selector`.
        spanSelector:
          type: array
          items:
            type: string
          description: The span IDs to filter by, each as 16 hexadecimal digits.
    querier.v1.SelectMergeStacktracesResponse:
      type: object
      description: The result of the query. Exactly one field is set, depending on the requested format.
      properties:
        flamegraph:
          $ref: "#/components/schemas/querier.v1.FlameGraph"
        tree:
          type: string
          contentEncoding: base64
        dot:
          type: string
        async:
          $ref: "#/components/schemas/querier.v1.AsyncQueryResponse"
        pprof:
          $ref: "#/components/schemas/querier.v1.PprofProfile"
    querier.v1.SelectSeriesRequest:
      type: object
      properties:
        profileTypeID:
          type: string
        labelSelector:
          type: string
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
        groupBy:
          type: array
          items:
            type: string
          description: The labels to group by. The result has one series for each combination of label values,
            or a single series if this list is empty.
        step:
          type: number
          format: double
          description: The width of each time bucket in seconds. It must be at least 0.001. Buckets end at
            `start`, `start + step`, and so on.
        aggregation:
          $ref: "#/components/schemas/types.v1.TimeSeriesAggregationType"
          description: If this is unset, a rate is spread over its duration, and a gauge is the mean of each
            instance added up, unless the tenant has `series_as_pyroscope`.
        stackTraceSelector:
          $ref: "#/components/schemas/types.v1.StackTraceSelector"
        limit:
          type:
            - string
            - integer
          format: int64
          description: The maximum number of series to return. The series with the largest sums are kept. If
            this is unset or 0, there is no limit.
        exemplarType:
          $ref: "#/components/schemas/types.v1.ExemplarType"
    querier.v1.SelectSeriesResponse:
      type: object
      properties:
        series:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.Series"
          description: The time series, sorted by the sum of their values, largest first.
    querier.v1.SeriesRequest:
      type: object
      properties:
        matchers:
          type: array
          items:
            type: string
          description: A series must match all of these selectors. An empty list matches every series.
        labelNames:
          type: array
          items:
            type: string
          description: The names of the labels to return. If the list is empty, all labels are returned.
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
    querier.v1.SeriesResponse:
      type: object
      properties:
        labelsSet:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.Labels"
    settings.v1.DeleteRecordingRuleRequest:
      type: object
      properties:
        id:
          type: string
    settings.v1.DeleteRecordingRuleResponse:
      type: object
      properties: {}
    settings.v1.DeleteSettingsRequest:
      type: object
      properties:
        name:
          type: string
    settings.v1.DeleteSettingsResponse:
      type: object
      properties: {}
    settings.v1.GetRecordingRuleRequest:
      type: object
      properties:
        id:
          type: string
    settings.v1.GetRecordingRuleResponse:
      type: object
      properties:
        rule:
          $ref: "#/components/schemas/settings.v1.RecordingRule"
    settings.v1.GetSettingsRequest:
      type: object
      properties: {}
    settings.v1.GetSettingsResponse:
      type: object
      properties:
        settings:
          type: array
          items:
            $ref: "#/components/schemas/settings.v1.Setting"
    settings.v1.ListRecordingRulesRequest:
      type: object
      properties: {}
    settings.v1.ListRecordingRulesResponse:
      type: object
      properties:
        rules:
          type: array
          items:
            $ref: "#/components/schemas/settings.v1.RecordingRule"
    settings.v1.MetricType:
      type: string
      description: "- `TOTAL`: The function's total value, which includes its callees."
      enum:
        - TOTAL
    settings.v1.RecordingRule:
      type: object
      properties:
        id:
          type: string
          description: The rule's ID, which may contain only letters.
        metricName:
          type: string
          description: The name of the Prometheus metric to record. It must begin with `profiles_recorded_`.
        profileType:
          type: string
        matchers:
          type: array
          items:
            type: string
          description: The label selectors that choose the profiles. Exactly one selector must have an
            equality matcher (`=`) for `__profile_type__`.
        groupBy:
          type: array
          items:
            type: string
          description: The profile labels that are carried over to the metric.
        externalLabels:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.LabelPair"
          description: Labels added to the metric.
        generation:
          type:
            - string
            - integer
          format: int64
          description: The rule's version number, which increases by one with each change.
        stacktraceFilter:
          $ref: "#/components/schemas/settings.v1.StacktraceFilter"
          description: Restricts the metric to samples whose stack trace contains a given function. If unset,
            all samples are summed.
        provisioned:
          type: boolean
          description: True if the rule comes from the server's configuration, in which case it cannot be
            changed through this API.
    settings.v1.SetSettingsRequest:
      type: object
      properties:
        setting:
          $ref: "#/components/schemas/settings.v1.Setting"
    settings.v1.SetSettingsResponse:
      type: object
      properties:
        setting:
          $ref: "#/components/schemas/settings.v1.Setting"
    settings.v1.Setting:
      type: object
      properties:
        name:
          type: string
        value:
          type: string
          description: The value of the setting. It can be any text, but is usually JSON.
        modifiedAt:
          type:
            - string
            - integer
          format: int64
          description: The modification time, in Unix milliseconds. If a request passes 0, the server uses the
            current time.
    settings.v1.StacktraceFilter:
      type: object
      properties:
        functionName:
          $ref: "#/components/schemas/settings.v1.StacktraceFilterFunctionName"
    settings.v1.StacktraceFilterFunctionName:
      type: object
      properties:
        functionName:
          type: string
        metricType:
          $ref: "#/components/schemas/settings.v1.MetricType"
    settings.v1.UpsertRecordingRuleRequest:
      type: object
      properties:
        id:
          type: string
          description: The ID of the rule to replace. Leave it empty to create a new rule with a
            server-assigned ID.
        metricName:
          type: string
        matchers:
          type: array
          items:
            type: string
        groupBy:
          type: array
          items:
            type: string
        externalLabels:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.LabelPair"
        generation:
          type:
            - string
            - integer
          format: int64
          description: The rule's generation at the time the client last read it. This value is used to detect
            conflicting changes.
        stacktraceFilter:
          $ref: "#/components/schemas/settings.v1.StacktraceFilter"
    settings.v1.UpsertRecordingRuleResponse:
      type: object
      properties:
        rule:
          $ref: "#/components/schemas/settings.v1.RecordingRule"
    types.v1.Exemplar:
      type: object
      description: A stored profile or span that serves as an example. It shows some of the data behind a
        point in a time series or a cell in a heatmap.
      properties:
        timestamp:
          type:
            - string
            - integer
          format: int64
          description: The timestamp of the profile, in Unix milliseconds.
        profileId:
          type: string
          description: The UUID of the profile, or an empty string if the exemplar is a span.
        spanId:
          type: string
          description: The span ID as 16 hexadecimal digits, or an empty string if there is none.
        value:
          type:
            - string
            - integer
          format: int64
          description: The value of the profile or span, in the unit of the profile type.
        labels:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.LabelPair"
          description: The labels of the exemplar's series, excluding the labels in the request's `group_by`.
        traceId:
          type: string
          description: The trace ID as 32 hexadecimal digits, or an empty string if there is none.
    types.v1.ExemplarType:
      type: string
      description: |-
        - `EXEMPLAR_TYPE_UNSPECIFIED`: An unspecified type is treated as NONE.
        - `EXEMPLAR_TYPE_INDIVIDUAL`: Each exemplar is an individual profile.
        - `EXEMPLAR_TYPE_SPAN`: Each exemplar is a trace span.
      enum:
        - EXEMPLAR_TYPE_UNSPECIFIED
        - EXEMPLAR_TYPE_NONE
        - EXEMPLAR_TYPE_INDIVIDUAL
        - EXEMPLAR_TYPE_SPAN
    types.v1.GetProfileStatsRequest:
      type: object
      properties: {}
    types.v1.GetProfileStatsResponse:
      type: object
      properties:
        dataIngested:
          type: boolean
          description: Whether the tenant has any profiles.
        oldestProfileTime:
          type:
            - string
            - integer
          format: int64
          description: The time of the oldest profile in Unix milliseconds, or 0 if the tenant has no data.
        newestProfileTime:
          type:
            - string
            - integer
          format: int64
          description: The time of the newest profile in Unix milliseconds, or 0 if the tenant has no data.
    types.v1.GoPGO:
      type: object
      description: Options for preparing a profile for the Go compiler's profile-guided optimization (PGO).
      properties:
        keepLocations:
          type: integer
          minimum: 0
          description: The number of locations to keep in each stack trace, starting from the leaf frame. A
            value of 0 keeps all locations.
        aggregateCallees:
          type: boolean
          description: If true, the line number of each stack trace's innermost frame is ignored, so samples
            that differ only in that line number are summed.
    types.v1.HeatmapSeries:
      type: object
      properties:
        labels:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.LabelPair"
        slots:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.HeatmapSlot"
          description: The columns of the heatmap, sorted by time. Slots without data are omitted.
    types.v1.HeatmapSlot:
      type: object
      description: One column of a heatmap.
      properties:
        timestamp:
          type:
            - string
            - integer
          format: int64
          description: The end of the slot's time range, in Unix milliseconds.
        yMin:
          type: array
          items:
            type: number
            format: double
          description: The lower bounds of the 20 value buckets. All slots use the same bounds.
        counts:
          type: array
          items:
            type: integer
            format: int32
          description: The number of points in each value bucket.
        exemplars:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.Exemplar"
          description: The exemplars of this slot, sorted by value bucket. Each bucket has at most one exemplar.
    types.v1.LabelNamesRequest:
      type: object
      properties:
        matchers:
          type: array
          items:
            type: string
          description: A series must match all of these selectors. An empty list matches every series.
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
    types.v1.LabelNamesResponse:
      type: object
      properties:
        names:
          type: array
          items:
            type: string
          description: The label names, sorted and without duplicates.
    types.v1.LabelPair:
      type: object
      description: One label of a series. Label names are unique within a series.
      properties:
        name:
          type: string
        value:
          type: string
    types.v1.LabelValuesRequest:
      type: object
      properties:
        name:
          type: string
          description: The name of the label whose values are requested. This field is required.
        matchers:
          type: array
          items:
            type: string
          description: A series must match all of these selectors. An empty list matches every series.
        start:
          type:
            - string
            - integer
          format: int64
        end:
          type:
            - string
            - integer
          format: int64
    types.v1.LabelValuesResponse:
      type: object
      properties:
        names:
          type: array
          items:
            type: string
          description: The label values, sorted and without duplicates. The list is empty if the label is
            unknown.
    types.v1.Labels:
      type: object
      description: The labels of one series, sorted by name.
      properties:
        labels:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.LabelPair"
    types.v1.Location:
      type: object
      properties:
        name:
          type: string
          description: Name of a function.
    types.v1.Point:
      type: object
      properties:
        value:
          type: number
          format: double
          description: The value of the time bucket, in the unit of the profile type. It is not converted to a
            rate.
        timestamp:
          type:
            - string
            - integer
          format: int64
          description: The end of the time bucket, in Unix milliseconds.
        annotations:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.ProfileAnnotation"
        exemplars:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.Exemplar"
    types.v1.ProfileAnnotation:
      type: object
      description: A note that the server attached to profiles, for example to record that a limit caused
        some profiles to be dropped.
      properties:
        key:
          type: string
        value:
          type: string
          description: The content of the annotation, as JSON.
    types.v1.ProfileType:
      type: object
      description: Name, unit and period of one kind of sample.
      properties:
        ID:
          type: string
          description: The ID of the profile type, in the form `<name>:<sample type>:<sample unit>:<period
            type>:<period unit>`. The last two parts are empty if the profiles have no period.
        name:
          type: string
        sampleType:
          type: string
        sampleUnit:
          type: string
        periodType:
          type: string
        periodUnit:
          type: string
    types.v1.Series:
      type: object
      description: The time series for one label set.
      properties:
        labels:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.LabelPair"
          description: The labels that identify the series, in the same order as the request's `group_by`. The
            list is empty if no grouping was requested.
        points:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.Point"
          description: The points of the series, sorted by time. Time buckets without data are omitted.
    types.v1.StackFrameFilter:
      type: object
      description: A stack trace must pass all four lists. Inlined functions count, and a stack trace
        without frames fails any filter that is not empty. Regular expressions have RE2's syntax,
        and are not anchored.
      properties:
        includeFunctionNames:
          type: array
          items:
            type: string
          description: All of these names must occur.
        excludeFunctionNames:
          type: array
          items:
            type: string
          description: None of these names may occur.
        includeFunctionNameRegexes:
          type: array
          items:
            type: string
          description: Each of these expressions must match some function's name.
        excludeFunctionNameRegexes:
          type: array
          items:
            type: string
          description: None of these expressions may match any function's name.
    types.v1.StackTraceSelector:
      type: object
      description: Restricts a query result to a subset of the stack traces.
      properties:
        callSite:
          type: array
          items:
            $ref: "#/components/schemas/types.v1.Location"
          description: A sequence of function names, root first. Only stack traces that equal or start with
            this sequence are selected. An empty list selects all stack traces.
        goPgo:
          $ref: "#/components/schemas/types.v1.GoPGO"
          description: Options for Go's profile-guided optimization, which apply only to pprof output. If this
            field is set, `call_site` is ignored.
        frameFilter:
          $ref: "#/components/schemas/types.v1.StackFrameFilter"
          description: Selects stack traces by the functions anywhere in them. It applies in addition to the
            others.
    types.v1.TimeSeriesAggregationType:
      type: string
      description: Determines how the values in one time bucket are combined.
      enum:
        - TIME_SERIES_AGGREGATION_TYPE_SUM
        - TIME_SERIES_AGGREGATION_TYPE_AVERAGE
    vcs.v1.CommitAuthor:
      type: object
      properties:
        login:
          type: string
        avatarURL:
          type: string
    vcs.v1.CommitInfo:
      type: object
      properties:
        message:
          type: string
        author:
          $ref: "#/components/schemas/vcs.v1.CommitAuthor"
        date:
          type: string
        sha:
          type: string
        URL:
          type: string
    vcs.v1.GetCommitRequest:
      type: object
      properties:
        repositoryURL:
          type: string
        ref:
          type: string
    vcs.v1.GetCommitResponse:
      type: object
      properties:
        message:
          type: string
        author:
          $ref: "#/components/schemas/vcs.v1.CommitAuthor"
        date:
          type: string
        sha:
          type: string
        URL:
          type: string
    vcs.v1.GetCommitsRequest:
      type: object
      properties:
        repositoryUrl:
          type: string
        refs:
          type: array
          items:
            type: string
    vcs.v1.GetCommitsResponse:
      type: object
      properties:
        commits:
          type: array
          items:
            $ref: "#/components/schemas/vcs.v1.CommitInfo"
    vcs.v1.GetFileRequest:
      type: object
      properties:
        repositoryURL:
          type: string
          description: The URL of the repository, as given by the `service_repository` label.
        ref:
          type: string
          description: The branch, tag or commit to read from. If this is empty, the default branch is used.
        localPath:
          type: string
          description: The file name as it appears in the profile.
        rootPath:
          type: string
          description: The path of the service's root directory within the repository.
        functionName:
          type: string
          description: The name of the function being viewed, which helps to locate standard library files.
    vcs.v1.GetFileResponse:
      type: object
      properties:
        content:
          type: string
          description: The contents of the file, base64-encoded.
        URL:
          type: string
          description: The address at which the file can be viewed in a browser.
    vcs.v1.GithubAppRequest:
      type: object
      properties: {}
    vcs.v1.GithubAppResponse:
      type: object
      properties:
        clientID:
          type: string
        callbackURL:
          type: string
    vcs.v1.GithubLoginRequest:
      type: object
      properties:
        authorizationCode:
          type: string
    vcs.v1.GithubLoginResponse:
      type: object
      properties:
        cookie:
          type: string
          description: The complete `Set-Cookie` header value for the session. This field is kept for backward
            compatibility.
        token:
          type: string
          description: The session token, which the client must send back in the session cookie.
        tokenExpiresAt:
          type:
            - string
            - integer
          format: int64
          description: The time at which the token expires, in Unix milliseconds.
        refreshTokenExpiresAt:
          type:
            - string
            - integer
          format: int64
          description: The time at which the refresh token expires, in Unix milliseconds.
    vcs.v1.GithubRefreshRequest:
      type: object
      properties: {}
    vcs.v1.GithubRefreshResponse:
      type: object
      properties:
        cookie:
          type: string
        token:
          type: string
        tokenExpiresAt:
          type:
            - string
            - integer
          format: int64
          description: The time at which the token expires, in Unix milliseconds.
        refreshTokenExpiresAt:
          type:
            - string
            - integer
          format: int64
          description: The time at which the refresh token expires, in Unix milliseconds.
    version.v1.VersionRequest:
      type: object
      properties: {}
    version.v1.VersionResponse:
      type: object
      properties:
        QuerierAPI:
          type:
            - string
            - integer
          format: uint64
          description: The version of the query API, currently 1.
