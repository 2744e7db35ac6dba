version: v2
modules:
  - path: proto
lint:
  use:
    - MINIMAL
# test/conformance/compatibility checks these rules against every release. For proto/hearth, it
# only checks that the messages stay readable.
breaking:
  use:
    - PACKAGE
  ignore:
    # OpenTelemetry still changes its protocol for profiles, and we follow it.
    - proto/opentelemetry
    # The log has a version of its own, and `recorded-log.test.ts` guards its meaning.
    - proto/hearth/metastore/v1/command.proto
