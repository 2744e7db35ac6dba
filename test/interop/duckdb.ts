/** DuckDB is too large to install for everybody, so the suites that need it install it. */
export const DUCKDB_PACKAGE = "@duckdb/node-api@2.0.0-r.1";
